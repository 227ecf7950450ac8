package acceptance

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// fromRecipe follows a page on three hosts without a fence device. Clients are to connect to entry.
func fromRecipe(t *testing.T, page, entry string) *database {
	d := databaseOn(t, lab.Spec{Nodes: 3, Links: 1, NoFenceDevice: true})
	Follow(t, d.lab, page)
	d.promoteAfter, d.writeTo = "sealing", []string{entry}
	d.healthy = func() (string, error) {
		if err := d.run("host1", "ha "+labtest.Check+"; ha ready"); err != nil {
			return "", err
		}
		s, err := d.lab.ClusterStatus(t.Context())
		if err != nil {
			return "", err
		}
		return s.Databases[0].Primary, nil
	}
	return d
}

// releasing extends a fault by clients without timeouts, which wait for an answer when it strikes.
// Each must get an error, and then reach the new primary, before the fault is repaired.
func releasing(m mishap, entries ...string) mishap {
	inject := m.inject
	m.moves, m.inject = true, func(d *database, primary, replica string) error {
		released := make(chan error, len(entries))
		for _, entry := range entries {
			go func() { released <- d.waitOnPrimary(entry) }()
		}
		// The other nodes learn of a connection to a virtual IP only after a second.
		d.reaches(addressOf(primary), "select count(*) from pg_stat_activity where wait_event = 'PgSleep' and query_start < now() - interval '3s'", fmt.Sprint(len(entries)))
		begin := time.Now()
		if err := inject(d, primary, replica); err != nil {
			return err
		}
		for range entries {
			if err := <-released; err == nil || !strings.Contains(err.Error(), "connection to server was lost") {
				return errors.Join(errors.New("a waiting client was not released"), err)
			}
			d.t.Logf("a waiting client was released after %.1f s", time.Since(begin).Seconds())
		}
		for _, entry := range entries {
			d.reaches(entry, "select pg_is_in_recovery()", "f")
		}
		d.await("the lost node is only a warning", func() error {
			return d.run(replica, "ha "+labtest.Check+" || [ $? = 1 ]; ha status | grep 'ha fence confirm "+primary+"'")
		})
		return d.run(replica, "ha wait")
	}
	return m
}

// waitOnPrimary runs a query that never ends. A slow balancer may still offer a replica at first.
func (d *database) waitOnPrimary(entry string) error {
	for ; ; time.Sleep(pause) {
		err := d.run(lab.Client, postgresBin+"psql -X 'target_session_attrs=read-write host="+entry+" "+login+"' -c 'select pg_sleep(3600)'")
		if err == nil || !strings.Contains(err.Error(), "connection to server at") {
			return err
		}
	}
}

// reaches repeats a query until it has a result.
func (d *database) reaches(entry, sql, want string) {
	d.t.Helper()
	d.await(entry+" answers "+want+" to "+sql, func() error {
		got, err := d.query(entry, sql)
		if err == nil && got != want {
			return fmt.Errorf("it answers %q", got)
		}
		return err
	})
}

func TestRecipeOfThreeVMsWithPgBouncer(t *testing.T) {
	tier.Release(t)
	Need(t, "pgbouncer")
	const pool = "127.0.0.1 port=6432"
	d := fromRecipe(t, "postgresql.md", pool)
	Follow(t, d.lab, "pgbouncer.md")
	labtest.Serve(t, d.lab, lab.Client, "/usr/sbin/pgbouncer", "--quiet", "--user", "postgres", "/etc/pgbouncer/pgbouncer.ini")
	d.use()
	d.survive(releasing(primaryCrashes, writeAddress, pool))
	d.survive(releasing(partition(lab.Both), writeAddress, pool))
	d.survive(switchover)
}

// patronisHAProxy has the checks and times that are usual in front of Patroni.
const patronisHAProxy = `defaults
    mode tcp
    retries 2
    timeout connect 4s
    timeout check 5s
    timeout client 30m
    timeout server 30m
listen plain
    bind *:6000
    option httpchk` + patronisServers + `listen master
    bind *:6001
    option httpchk OPTIONS /master` + patronisServers + `listen replicas
    bind *:6002
    option httpchk OPTIONS/replica` + patronisServers

const patronisServers = `
    http-check expect status 200
    default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
    server host1 10.77.1.1:5432 maxconn 100 check port 8008
    server host2 10.77.1.2:5432 maxconn 100 check port 8008
    server host3 10.77.1.3:5432 maxconn 100 check port 8008
`

func TestRecipeOfPostgresBehindHAProxy(t *testing.T) {
	tier.Release(t)
	Need(t, "haproxy")
	const proxy = "127.0.0.1 port="
	d := fromRecipe(t, "postgresql-haproxy.md", proxy+"5000")
	d.must(d.lab.WriteFile(t.Context(), lab.Client, "/etc/haproxy/patroni.cfg", patronisHAProxy))
	for _, file := range []string{"haproxy.cfg", "patroni.cfg"} {
		labtest.Serve(t, d.lab, lab.Client, "/usr/sbin/haproxy", "-q", "-f", "/etc/haproxy/"+file)
	}
	d.use()
	d.sees("ha status", "jdbc:postgresql://host1:5432,host2:5432,host3:5432/")
	d.survive(releasing(primaryCrashes, proxy+"5000"))
	d.survive(releasing(partition(lab.Both), proxy+"5000", proxy+"6000", proxy+"6001"))
	for _, port := range []string{"5001", "6002"} {
		d.reaches(proxy+port, "select pg_is_in_recovery()", "t")
	}
}
