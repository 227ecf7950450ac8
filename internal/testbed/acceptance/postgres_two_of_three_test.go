package acceptance

import (
	"errors"
	"slices"

	"linuxha/internal/testbed/lab"
)

// twoOfThree are faults of three hosts, one of which stays off until the others serve.
var twoOfThree = []mishap{
	{"all lose power, and a replica stays off", func(d *database, _, replica string) error { return d.blackoutWithout(replica) }, powerOn, false},
	{"all lose power, and the primary stays off", func(d *database, primary, _ string) error { return d.blackoutWithout(primary) }, powerOn, true},
	{"a replica is shut down, and returns after the primary has crashed", func(d *database, primary, replica string) error {
		d.shutDown(replica)
		return errors.Join(d.lab.Crash(primary), d.lab.Start(replica))
	}, powerOn, true},
}

// shutdowns are further faults of three hosts that begin with a clean shutdown.
var shutdowns = []mishap{
	{"the primary is shut down", func(d *database, primary, _ string) error {
		d.shutDown(primary)
		return nil
	}, powerOn, true},
	{"both replicas are shut down", func(d *database, _, replica string) error {
		d.shutDown(replica)
		d.shutDown(d.replicaOf(replica))
		return nil
	}, powerOn, false},
	{"a replica is shut down, all lose power, and the primary stays off", func(d *database, primary, replica string) error {
		d.shutDown(replica)
		return d.blackoutWithout(primary, replica)
	}, powerOn, true},
}

// shutDown switches a host off once it has left the cluster.
func (d *database) shutDown(host string) {
	d.t.Helper()
	d.must(d.run(host, lab.SignalDaemon("TERM")))
	d.await("the daemon of "+host+" has ended", func() error { return d.run(host, "! { "+lab.SignalDaemon("0")+"; }") })
	d.must(d.lab.Crash(host))
	d.awaitWrites()
}

// blackoutWithout cuts the power of the hosts that are not off already, and restores it to all but one.
func (d *database) blackoutWithout(absent string, off ...string) (err error) {
	for _, node := range d.lab.Nodes() {
		if !slices.Contains(off, node) {
			err = errors.Join(err, d.lab.Crash(node))
		}
	}
	for _, node := range d.lab.Nodes() {
		if node != absent {
			err = errors.Join(err, d.lab.Start(node))
		}
	}
	return err
}
