package acceptance

import (
	"errors"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// Ordinary lab hosts keep unsynced writes over a crash. These do not.
func TestBuiltinPostgresPowerCuts(t *testing.T) {
	tier.Release(t)
	t.Run("fencing", powerCutsWithFencing)
	t.Run("sealing", powerCutsWithSealing)
}

func powerCutsWithSealing(t *testing.T) {
	spec := threePlainHosts
	spec.Kernel = labtest.Kernel(t)
	d := newUnfenced(t, spec, "sealing")
	d.measure(append([]mishap{primaryCrashes, powerFails}, twoOfThree...))
	d.checkIntegrity()
}

func powerCutsWithFencing(t *testing.T) {
	d := newDatabase(t, lab.Spec{Nodes: 2, Links: 2, Kernel: labtest.Kernel(t)}, "")
	d.measure([]mishap{
		primaryCrashes, replicaCrashes, powerFails,
		{name: "all lose power, and the primary returns first", inject: (*database).blackoutInOrder},
		{name: "all lose power, and the replica returns first", inject: func(d *database, primary, replica string) error {
			return d.blackoutInOrder(replica, primary)
		}},
		{name: "power fails during a rewind", inject: (*database).interruptRewind, moves: true},
	})
	d.checkIntegrity()
}

// blackoutInOrder cuts the power of two hosts. The second gets it back once the first has a daemon.
func (d *database) blackoutInOrder(first, second string) error {
	d.must(errors.Join(d.lab.Crash(first), d.lab.Crash(second)))
	_ = d.lab.Start(first) // a fencing that was under way may have done that
	d.awaitStatus(first, "^"+second)
	return powerOn(d, "", "")
}

// interruptRewind has the primary fail with WAL that no replica has, and cuts its power again while
// pg_rewind overwrites its files.
func (d *database) interruptRewind(primary, replica string) error {
	d.configure("synchronous_min = 1") // or the primary would continue alone, and could not be replaced
	d.settle()
	d.must(d.onPrimary(primary, "drop table if exists tail; create table tail as select repeat('x', 1000) t from generate_series(1, 20000)"))
	d.types(primary, `kill -STOP $(ha postgres psql db -- -Atc 'select pid from pg_stat_replication')
		ha postgres psql db -- -c 'set synchronous_commit = local' -c 'delete from tail' -c checkpoint`)
	d.must(d.lab.Crash(primary))
	d.await("the replica is promoted", func() error { return d.run(replica, "ha is db promoted --on "+replica) })
	d.types(replica, "ha node standby "+primary)
	d.must(powerOn(d, "", ""))
	d.await(primary+" is back", func() error { return d.run(primary, "ha is "+primary+" online") })
	d.must(d.run(primary, "ha node online "+primary+` >/dev/null 2>&1 &
		until grep -qs 'need to copy' /run/ha/postgres/db-server.log; do sleep 0.01; done; kill -STOP $(pidof pg_rewind)`))
	d.must(d.lab.Crash(primary))
	d.must(powerOn(d, "", ""))
	d.settle()
	d.configure("")
	return nil
}
