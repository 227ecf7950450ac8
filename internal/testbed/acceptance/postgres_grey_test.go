package acceptance

import (
	"fmt"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// useAllConnections connects clients until one is refused, and keeps them for 15 s: their input ends
// with the shell. They connect one at a time, because a hundred logins at once starve other labs.
var useAllConnections = `exec 3< <(tail --pid $$ -f /dev/null)
client() { ` + postgresBin + `psql 'host=` + writeAddress + ` ` + login + `' -Atc "select 'connected'" -f - <&3 2>&1; }
while read -r answer < <(client) && [ "$answer" = connected ]; do :; done
echo "$answer"
[[ $answer = *'too many clients'* ]]
sleep 15`

// onPrimary runs SQL as the superuser.
func (d *database) onPrimary(primary, sql string) error {
	_, err := shell(d.t.Context(), d.lab, primary, `ha postgres psql db -- -v ON_ERROR_STOP=1 -c "$1"`, sql)
	return err
}

// awaitStatus waits until 'ha status' on a host has a line that matches.
func (d *database) awaitStatus(host, pattern string) {
	d.t.Helper()
	d.await("the status has "+pattern, func() error {
		_, err := shell(d.t.Context(), d.lab, host, `ha status | tee /dev/stderr | grep -E "$1"`, pattern)
		return err
	})
}

// offline runs commands on a host while its copy is stopped.
func (d *database) offline(host, commands string) error {
	return d.run(host, fmt.Sprintf("ha node standby %s; %s; ha node online %[1]s", host, commands))
}

const killDaemon = `for p in /proc/[0-9]*; do if [ "$(cat $p/comm)" = ha ] && grep -q daemon $p/cmdline; then kill -KILL ${p#/proc/}; fi; done 2>/dev/null
	setsid ha daemon >>/var/log/ha.log 2>&1 </dev/null &`

// greyMishaps leave hosts running, or damage data.
var greyMishaps = []mishap{
	{name: "a replica's port is cut", repair: heal, inject: func(d *database, primary, replica string) error {
		err := d.lab.Inject(replica, lab.Fault{Kind: lab.BlockedTCP, Number: 5432})
		d.awaitStatus(primary, replica+" +(connecting|streaming +no)")
		return err
	}},
	{name: "the primary's port is cut", inject: func(d *database, primary, _ string) error {
		d.must(d.lab.Inject(primary, lab.Fault{Kind: lab.BlockedTCP, Number: 5432}))
		d.awaitStatus(primary, "^! .*db")
		return d.lab.Heal("")
	}},
	{name: "a replica's host is paused", repair: powerOn, inject: func(d *database, primary, replica string) error {
		err := d.lab.Pause(replica)
		d.awaitStatus(primary, "^"+replica+" +(offline|pending)")
		return err
	}},
	{name: "a replica's server is frozen", inject: func(d *database, primary, replica string) error {
		err := d.run(replica, "kill -STOP $(pidof postgres)")
		d.awaitStatus(primary, "^! .*"+replica)
		return err
	}, repair: func(d *database, _, replica string) error {
		return d.run(replica, "kill -CONT $(pidof postgres) || true")
	}},
	{name: "the primary's server is frozen", moves: true, inject: func(d *database, primary, _ string) error {
		return d.run(primary, "kill -STOP $(pidof postgres)")
	}},
	{name: "the primary's host is paused", moves: true, repair: powerOn, inject: func(d *database, primary, _ string) error { return d.lab.Pause(primary) }},
	{name: "the fence device fails at first", moves: true, repair: powerOn, inject: func(d *database, primary, replica string) error {
		d.must(d.lab.FailFence(primary))
		d.must(d.lab.Crash(primary))
		d.awaitStatus(replica, "fencing "+primary+" failed|failed to fence") // one of two nodes cannot log an event
		return d.lab.Heal("")
	}},
	{name: "the primary's daemon is killed", inject: func(d *database, primary, _ string) error { return d.run(primary, killDaemon) }},
	{name: "two failovers in a row", inject: func(d *database, primary, replica string) error {
		d.must(d.killPostmaster(primary))
		d.awaitWrites()
		return d.run(replica, `ha postgres psql db -- -c "copy (select) to program 'kill -KILL \$(head -1 postmaster.pid)'" || true`)
	}},
	{name: "all connections are in use", inject: func(d *database, primary, _ string) error {
		d.must(d.run(lab.Client, useAllConnections))
		if now := d.settle(); now != primary {
			return fmt.Errorf("the primary has moved to %s", now)
		}
		return nil
	}},
	{name: "the WAL for an absent replica is gone", inject: func(d *database, primary, replica string) error {
		d.types(replica, "ha node standby "+replica)
		for range 8 {
			d.must(d.onPrimary(primary, "select pg_drop_replication_slot(slot_name) from pg_replication_slots; select pg_logical_emit_message(true, 'a', 'b'), pg_switch_wal()"))
			d.must(d.onPrimary(primary, "checkpoint"))
		}
		return d.run(replica, "ha node online "+replica)
	}},
	{name: "a replica's disk is set back", inject: func(d *database, primary, replica string) error {
		d.must(d.offline(replica, "cp -a "+dataDirectory+" /root/snapshot"))
		d.settle()
		d.checkCopies()
		return d.offline(replica, fmt.Sprintf("rm -r %s; mv /root/snapshot %[1]s", dataDirectory))
	}},
	{name: "postgresql.auto.conf turns confirmations off", inject: func(d *database, primary, _ string) error {
		d.types(primary, `echo "synchronous_standby_names = ''" >>`+dataDirectory+"/postgresql.auto.conf")
		d.must(d.onPrimary(primary, "select pg_reload_conf()"))
		d.await("the setting is removed", func() error { return d.run(primary, "! grep ^synchronous "+dataDirectory+"/postgresql.auto.conf") })
		return nil
	}},
}

func TestBuiltinPostgresGreyFailures(t *testing.T) {
	tier.Release(t)
	for _, layout := range layouts {
		if layout.spec.FenceTime == 0 {
			t.Run(layout.name, func(t *testing.T) {
				d := newDatabase(t, layout.spec, "")
				d.measure(greyMishaps)
				d.checkIntegrity()
			})
		}
	}
}
