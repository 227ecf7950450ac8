package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestBuiltinPostgresAvoidsUnfitReplicas(t *testing.T) {
	tier.Release(t)
	library := labtest.PostgresPrograms + "/lib/citext.so"
	d := newDatabase(t, threeHosts, "read_address = \"10.77.1.101/24\"\nmax_lag = \"4s\"")
	primary := d.settle()
	bad := d.replicaOf(primary)
	good := d.replicaOf(bad)
	if d.run(good, "ha is db-read-address started --on "+good) == nil {
		bad, good = good, bad
	}
	d.awaitStatus(primary, "db-read-address .*"+bad)

	d.types(bad, `su postgres -c 'cd /; psql -c "select pg_wal_replay_pause()"'`)
	d.awaitStatus(primary, "^! db on "+bad+": .*paused")
	d.awaitStatus(primary, "db-read-address .*"+good)
	d.types(bad, `su postgres -c 'cd /; psql -c "select pg_wal_replay_resume()"'`)
	d.settle()

	d.types(bad, "nft 'add table inet wall; add chain inet wall in { type filter hook input priority 0; }; add rule inet wall in iif != lo tcp dport 5432 drop'")
	d.awaitStatus(primary, "^! .*cannot connect to port 5432 on "+bad)
	d.types(bad, "nft delete table inet wall")
	d.settle()

	d.types(bad, "mount -t tmpfs -o mode=755,uid=$(id -u postgres) late /var/lib/postgresql")
	d.awaitStatus(primary, "^! db on "+bad+": .*vanished")
	d.types(bad, "ha postgres rebuild db "+bad+" --yes")
	d.awaitStatus(primary, "^  "+bad+" +streaming +yes")
	d.types(bad, "ha resource cleanup db")

	d.types(bad, "mv "+library+" /root")
	d.must(d.onPrimary(primary, "create extension citext"))
	d.awaitStatus(primary, "^! db on "+bad+": .*citext")
	d.refused(primary, "ha ready", "citext")
	d.refused(primary, "ha resource move db "+bad, "citext", "--force")
	d.must(d.killPostmaster(primary))
	d.awaitStatus(good, "^  "+good+" +primary")
	d.awaitStatus(good, "^  "+bad+" +streaming +yes")
	d.types(good, "ha resource move db "+bad+" --force")
	d.awaitStatus(good, "^  "+bad+" +primary")
	d.types(bad, "mv /root/citext.so "+library)
	d.settle()
	d.checkCopies()
}

func TestBuiltinPostgresEndsSessionsThatTheReadAddressLeaves(t *testing.T) {
	tier.Release(t)
	d := newDatabase(t, twoHosts, `read_address = "10.77.1.101/24"`)
	primary := d.settle()
	replica := d.replicaOf(primary)
	d.types(primary, "ha node standby "+replica)
	d.awaitStatus(primary, "db-read-address .*"+primary)

	// On each address, one session is idle, one is busy, and one waits for its client to read.
	d.types(replica, `for a in 100 101; do
		export PGHOST=10.77.1.$a PGAPPNAME=via$a
		setsid sh -c 'sleep 600 | "$@" &
			"$@" -c "select pg_sleep(600)" &
			"$@" -c "copy (select generate_series(1, 100000000)) to stdout" | sleep 600' sh `+postgresBin+`psql '`+login+`' &
	done </dev/null >/dev/null 2>&1`)
	const sessions = `ha postgres psql db -- -Atc "select array_agg(application_name order by application_name) from pg_stat_activity where application_name like 'via%'"`
	d.sees(sessions, "{via100,via100,via100,via101,via101,via101}")
	d.types(primary, "ha node unstandby "+replica)
	d.sees(sessions, "{via100,via100,via100}")
}
