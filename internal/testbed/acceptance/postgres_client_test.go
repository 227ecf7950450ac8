package acceptance

import (
	"bufio"
	"context"
	"encoding/json"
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
	clientVariable = "HA_TEST_POSTGRES_CLIENT" // a clientTask in JSON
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

// clientTask lists addresses.
type clientTask struct {
	WriteTo []string // two writers try these in turn
	Direct  []string // each has a writer of its own
	Watch   []string // at most one may be a primary
}

// runClient prints "NUMBER BEGIN END DIRECT" for each acknowledged commit, until its input ends.
func runClient(text string) {
	var task clientTask
	if err := json.Unmarshal([]byte(text), &task); err != nil {
		panic(err)
	}
	var last atomic.Int64
	write := func(targets []string, direct bool) {
		var s session
		for failures := 0; ; time.Sleep(20 * time.Millisecond) {
			s.address = targets[failures%len(targets)]
			if direct { // a refused write would cost a new connection
				if recovers, _ := s.ask("select pg_is_in_recovery()"); recovers != "f" {
					time.Sleep(50 * time.Millisecond)
					continue
				}
			}
			number, begin := last.Add(1), time.Now()
			if _, err := s.ask(fmt.Sprintf("insert into numbers values (%d)", number)); err == nil {
				fmt.Println(number, begin.UnixNano(), time.Now().UnixNano(), direct)
			} else {
				failures++
			}
		}
	}
	for range 2 {
		go write(task.WriteTo, false)
	}
	for _, address := range task.Direct {
		go write([]string{address}, true)
	}
	go reportTwoPrimaries(task.Watch)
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
	task := clientTask{WriteTo: d.writeTo}
	if d.writesDirectly {
		task.Direct = d.addresses()
	}
	if d.promoteAfter != "sealing" { // that lets a former primary answer reads for a moment
		task.Watch = d.addresses()
	}
	text, _ := json.Marshal(task)
	command := lab.Command{
		Host: lab.Client, Args: []string{labtest.Share(t, d.lab, self)}, Env: []string{clientVariable + "=" + string(text)},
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
			var direct bool
			if _, err := fmt.Sscan(scanner.Text(), &number, &begin, &end, &direct); err != nil {
				t.Errorf("at %s the client reports: %s", time.Now().Format(time.StampMilli), scanner.Text())
				continue
			}
			list := &d.writes
			if direct {
				list = &d.direct
			}
			list.add(write{span{time.Unix(0, begin), time.Unix(0, end)}, number, true})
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
