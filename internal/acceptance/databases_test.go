package acceptance

import (
	"strconv"
	"testing"

	"linuxha/internal/lab"
	"linuxha/internal/lab/labtest"
)

var twoHosts = lab.Spec{Nodes: 2, Links: 2}

func TestPostgreSQL(t *testing.T) {
	Need(t, "postgresql-15", "resource-agents")
	t.Parallel()
	const (
		psql   = "/usr/lib/postgresql/15/bin/psql -XqtA "
		remote = psql + "'host=10.77.1.100 user=app password=APP-PASSWORD sslmode=disable' -c "
		local  = "setpriv --reuid postgres " + psql + "-c "
	)
	Run(t, labtest.Up(t, twoHosts), Service{
		Page:      "postgresql.md",
		Logs:      []string{"/var/log/postgresql/ha.log"},
		Prepare:   remote + `"create table if not exists numbers (n int)"`,
		Write:     remote + `"insert into numbers values ($1)"`,
		Read:      remote + `"select n from numbers"`,
		IsPrimary: local + `"select pg_is_in_recovery()" | grep -x f`,
		Redundant: `replica=$(` + local + `"select application_name from pg_stat_replication where sync_state = 'sync'")
			/run/ha/sbin/crm_attribute -l reboot -N "$replica" -n pg-status -Gq | grep -x HS:sync`,
		Kill: `kill -KILL $(head -1 /var/lib/postgresql/ha/data/postmaster.pid)`,
		Move: `ha resource move db`,
	})
}

func TestRedis(t *testing.T) {
	Need(t, "redis-server", "resource-agents")
	t.Parallel()
	const (
		local  = "REDISCLI_AUTH=PASSWORD redis-cli "
		remote = local + "-h 10.77.1.100 "
	)
	Run(t, labtest.Up(t, twoHosts), Service{
		Page:    "redis.md",
		Logs:    []string{"/var/log/redis/redis-server.log"},
		Prepare: remote + `ping | grep PONG`,
		// The client's id shows that redis-cli has not connected anew before the WAIT.
		Write: `set -- $(printf 'client id\nsadd numbers %s\nwait 1 100\nclient id\n' $1 | ` + remote + `)
			[ "$2" = 1 ]
			[ "$3 $4" = "1 $1" ] || exit ` + strconv.Itoa(Unconfirmed),
		Read:      remote + `-e smembers numbers`,
		IsPrimary: local + `role | grep -x master`,
		Redundant: local + `info replication | grep state=online
			/run/ha/sbin/crm_mon -1 | grep Unpromoted:`,
		Kill: `kill -KILL $(cat /run/redis/redis-server.pid)`,
		Move: `ha resource move db`,
	})
}

func TestMariaDB(t *testing.T) {
	Long(t)
	Need(t, "mariadb-server", "bc", "resource-agents")
	t.Parallel()
	const remote = "mariadb -h 10.77.1.100 -u app -pAPP-PASSWORD app -Ne "
	Run(t, labtest.Up(t, twoHosts), Service{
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
	})
}
