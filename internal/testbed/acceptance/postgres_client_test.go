package acceptance

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// The test binary is also the database's client, on the lab's client host. A psql for each write
// would be too slow to measure gaps of 0.1 s, or to have commits in flight when a fault strikes.

const (
	clientVariable = "HA_TEST_POSTGRES_CLIENT" // "ADDRESSES to write to/ADDRESSES of the hosts"
	login          = "user=app password=APP-PASSWORD dbname=app sslmode=disable"
	writeAddress   = "10.77.1.100"
	twoPrimaries   = "two primaries: "
)

// session is a connection that is replaced after any error.
type session struct {
	address string
	conn    *pgconn.PgConn
}

// ask runs a statement and returns its first value. It gives up early, so that a gap is the
// cluster's and not the client's.
func (s *session) ask(sql string) (string, error) {
	if s.conn == nil {
		config, err := pgconn.ParseConfig("host=" + s.address + " connect_timeout=2 " + login)
		if err != nil {
			return "", err
		}
		config.DialFunc = (&net.Dialer{Timeout: 100 * time.Millisecond}).DialContext
		if s.conn, err = pgconn.ConnectConfig(context.Background(), config); err != nil {
			return "", err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	results, err := s.conn.Exec(ctx, sql).ReadAll()
	if err != nil {
		s.conn.Conn().Close()
		s.conn = nil
		return "", err
	}
	if rows := results[0].Rows; len(rows) > 0 {
		return string(rows[0][0]), nil
	}
	return "", nil
}

// runClient prints "NUMBER BEGIN END" for each acknowledged commit, until its input ends.
func runClient(addresses string) {
	writeTo, hosts, _ := strings.Cut(addresses, "/")
	targets := strings.Fields(writeTo)
	var last atomic.Int64
	for range 2 {
		go func() {
			var s session
			for failures := 0; ; time.Sleep(20 * time.Millisecond) {
				number, begin := last.Add(1), time.Now()
				s.address = targets[failures%len(targets)]
				if _, err := s.ask(fmt.Sprintf("insert into numbers values (%d)", number)); err == nil {
					fmt.Println(number, begin.UnixNano(), time.Now().UnixNano())
				} else {
					failures++
				}
			}
		}()
	}
	go reportTwoPrimaries(strings.Fields(hosts))
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// reportTwoPrimaries asks the hosts one after the other, and then the first primary again: the
// role may have changed hands meanwhile.
func reportTwoPrimaries(hosts []string) {
	sessions := make([]session, len(hosts))
	for i := range sessions {
		sessions[i].address = hosts[i]
	}
	isPrimary := func(s *session) bool {
		recovers, _ := s.ask("select pg_is_in_recovery()") // a server that does not answer is none
		return recovers == "f"
	}
	for ; ; time.Sleep(100 * time.Millisecond) {
		var first *session
		for i := range sessions {
			switch s := &sessions[i]; {
			case !isPrimary(s):
			case first != nil && isPrimary(first):
				fmt.Println(twoPrimaries + first.address + " and " + s.address)
			default:
				first = s
			}
		}
	}
}

// startClient has the client write until the test ends.
func (d *database) startClient() {
	t := d.t
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	input, keep, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	lines, output, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	command := lab.Command{
		Host: lab.Client, Args: []string{labtest.Share(t, d.lab, self)}, Env: []string{clientVariable + "=" + strings.Join(d.writeTo, " ") + "/" + strings.Join(d.addresses(), " ")},
		Stdin: input, Stdout: output,
	}
	go func() {
		defer output.Close()
		defer input.Close()
		_ = d.lab.Run(t.Context(), command) // if it ends early, no write is acknowledged
	}()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer lines.Close()
		for scanner := bufio.NewScanner(lines); scanner.Scan(); {
			var number int
			var begin, end int64
			if _, err := fmt.Sscan(scanner.Text(), &number, &begin, &end); err != nil {
				t.Errorf("at %s the client reports: %s", time.Now().Format(time.StampMilli), scanner.Text())
				continue
			}
			d.writes.add(write{span{time.Unix(0, begin), time.Unix(0, end)}, number, true})
		}
	}()
	t.Cleanup(func() {
		keep.Close()
		<-ended
	})
}

func addressOf(node string) string {
	n, _ := strconv.Atoi(strings.TrimPrefix(node, "host")) // all nodes of a lab are named so
	return lab.Address(n, 1).String()
}

func (d *database) addresses() (all []string) {
	for _, node := range d.copies {
		all = append(all, addressOf(node))
	}
	return all
}
