package acceptance

import (
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

var twoHosts = lab.Spec{Nodes: 2, Links: 2}

func TestPostgreSQL(t *testing.T) {
	tier.Release(t)
	survives(t, postgreSQL(t))
}

func TestRedis(t *testing.T) {
	tier.Release(t)
	survives(t, redis(t))
}

func TestMariaDB(t *testing.T) {
	tier.Release(t)
	survives(t, mariaDB(t))
}

func survives(t *testing.T, s Service) {
	t.Parallel()
	Run(t, labtest.Up(t, twoHosts), s)
}

// A database keeps its data over a stop of the whole cluster and over a blackout, and ends
// when it is taken out of the configuration.
func TestDatabasesStopAndReturn(t *testing.T) {
	tier.Release(t)
	for process, service := range map[string]func(*testing.T) Service{"postgres": postgreSQL, "redis-server": redis, "mariadbd": mariaDB} {
		t.Run(process, func(t *testing.T) {
			a := &admin{trial{Service: service(t), t: t, lab: labtest.Up(t, twoHosts)}}
			defer a.explainFailure()
			client := func(commands string) {
				a.await(commands, func() error {
					_, err := shell(t.Context(), a.lab, lab.Client, commands)
					return err
				})
			}
			Follow(t, a.lab, a.Page, a.Sections...)
			a.awaitRedundancy()
			client(a.Prepare)
			for number, orderly := range []bool{true, false} {
				// The blackout follows the write at once, before a background flush can save it.
				client(fmt.Sprintf("set -- %d; %s", number, a.Write))
				a.writes.answered(number, time.Now(), true)
				if orderly {
					a.types("host1", "ha cluster stop --yes")
				}
				if err := errors.Join(a.lab.Crash("host1"), a.lab.Crash("host2"), a.lab.Start("host1"), a.lab.Start("host2")); err != nil {
					t.Fatal(err)
				}
				a.awaitRedundancy()
				a.checkWrites()
			}
			a.types("host1", "sed '/^resource/,$d' /root/cluster.hcl >/tmp/empty.hcl; ha apply --yes --allow-removal /tmp/empty.hcl")
			for _, node := range a.lab.Nodes() {
				a.await(process+" has ended on "+node, func() error {
					_, err := shell(t.Context(), a.lab, node, "! pidof "+process)
					return err
				})
			}
		})
	}
}

func postgreSQL(t *testing.T) Service {
	Need(t, labtest.PostgresPackage, "resource-agents")
	var (
		psql   = labtest.PostgresPrograms + "/bin/psql -XqtA "
		remote = psql + "'host=10.77.1.100 user=app password=APP-PASSWORD sslmode=disable' -c "
		local  = "setpriv --reuid postgres " + psql + "-c "
	)
	return Service{
		Page:      "postgresql-ocf.md",
		Sections:  []string{"The database", "With the `pgsql` agent"},
		Logs:      []string{"/var/log/postgresql/ha.log"},
		Prepare:   remote + `"create table if not exists numbers (n int)"`,
		Write:     remote + `"insert into numbers values ($1)"`,
		Read:      remote + `"select n from numbers"`,
		IsPrimary: local + `"select pg_is_in_recovery()" | grep -x f`,
		Redundant: `replica=$(` + local + `"select application_name from pg_stat_replication where sync_state = 'sync'")
			/run/ha/sbin/crm_attribute -l reboot -N "$replica" -n pg-status -Gq | grep -x HS:sync`,
		Kill: `kill -KILL $(head -1 /var/lib/postgresql/ha/data/postmaster.pid)`,
		Move: `ha resource move db`,
	}
}

func redis(t *testing.T) Service {
	Need(t, "redis-server", "resource-agents")
	const (
		local  = "REDISCLI_AUTH=PASSWORD redis-cli "
		remote = local + "-h 10.77.1.100 "
	)
	return Service{
		Page:    "redis.md",
		Logs:    []string{"/var/log/redis/redis-server.log"},
		Prepare: remote + `ping | grep PONG`,
		// The client's id shows that redis-cli has not connected anew before the WAIT.
		Write: `set -- $(printf 'client id\nrpush numbers %s\nwait 1 100\nclient id\n' $1 | ` + remote + `)
			[ "$2" -gt 0 ]
			[ "$3 $4" = "1 $1" ] || exit ` + strconv.Itoa(Unconfirmed),
		Read:      remote + `-e lrange numbers 0 -1`,
		IsPrimary: local + `role | grep -x master`,
		Redundant: local + `info replication | grep state=online
			/run/ha/sbin/crm_mon -1 | grep Unpromoted:`,
		Kill: `kill -KILL $(cat /run/redis/redis-server.pid)`,
		Move: `ha resource move db`,
	}
}

func mariaDB(t *testing.T) Service {
	Need(t, "mariadb-server", "bc", "resource-agents")
	const remote = "mariadb -h 10.77.1.100 -u app -pAPP-PASSWORD app -Ne "
	return Service{
		Page:      "mariadb.md",
		Logs:      []string{"/var/log/mariadb.log"},
		Prepare:   remote + `"create table if not exists numbers (n int primary key)"`,
		Write:     remote + `"insert into numbers values ($1)"`,
		Read:      remote + `"select n from numbers"`,
		IsPrimary: `mariadb -Ne "select @@read_only" | grep -x 0`,
		Redundant: `mariadb -Ne "show status like 'rpl_semi_sync_master_status'" | grep -w ON
			mariadb -Ne "show status like 'rpl_semi_sync_master_clients'" | grep -w 1
			/run/ha/sbin/crm_mon -1 | grep Unpromoted:`,
		Kill: `kill -KILL $(cat /run/mysqld/mysqld.pid)`,
		Move: `ha node standby $1; ha node online $1`,
	}
}
