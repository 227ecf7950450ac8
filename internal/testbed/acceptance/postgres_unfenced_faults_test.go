package acceptance

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
)

var threePlainHosts = lab.Spec{Nodes: 3, Links: 2, NoFenceDevice: true}

// unfencedOn prepares hosts for a database that fails over without fencing.
func unfencedOn(t *testing.T, spec lab.Spec, promoteAfter string) *database {
	d := databaseOn(t, spec)
	d.promoteAfter, d.writesDirectly = promoteAfter, true
	d.dropDebiansCluster()
	return d
}

func newUnfenced(t *testing.T, spec lab.Spec, promoteAfter string) *database {
	d := unfencedOn(t, spec, promoteAfter)
	d.create("")
	return d
}

// separate cuts a host off from the other nodes and the tie-breaker, but not from the client.
func (d *database) separate(host string, direction lab.Direction) (err error) {
	if d.lab.Spec.Tiebreaker != "" {
		err = d.lab.Cut(lab.Cut{Host: host, Direction: lab.Both, Tiebreaker: true})
	}
	for _, peer := range d.lab.Nodes() {
		if peer != host {
			err = errors.Join(err, d.lab.Cut(lab.Cut{Host: host, Peer: peer, Direction: direction}))
		}
	}
	return err
}

// awaitSuccessor returns another host whose server has become a primary.
func (d *database) awaitSuccessor(gone ...string) (successor string) {
	d.t.Helper()
	d.await("another host has a primary", func() error {
		for _, successor = range d.copies {
			if slices.Contains(gone, successor) {
				continue
			}
			if recovers, _ := d.query(addressOf(successor), "select pg_is_in_recovery()"); recovers == "f" {
				return nil
			}
		}
		return errors.New("none has")
	})
	return successor
}

// awaitGate waits until a host's port drops requests, also from the host itself. A stopped server
// would refuse them instead.
func (d *database) awaitGate(host string) {
	d.t.Helper()
	const dropped = `timeout 1 bash -c '</dev/tcp/%s/5432' || status=$?; [ "$status" = 124 ]`
	d.await("the port of "+host+" is silent", func() error { return d.run(lab.Client, fmt.Sprintf(dropped, addressOf(host))) })
	if !d.lab.Spec.HasWatchdogs() { // or the host may be off by now
		d.refused(host, postgresBin+"pg_isready -t 2 -h 127.0.0.1", "no response")
	}
}

// ensureDaemon starts the daemon, unless a reset has done that.
func ensureDaemon(d *database, host, _ string) error {
	return d.run(host, lab.SignalDaemon("CONT")+" || { setsid ha daemon </dev/null >>/var/log/ha.log 2>&1 & }")
}

func partition(direction lab.Direction) mishap {
	return mishap{"the primary is cut off (" + string(direction) + ")", func(d *database, primary, _ string) error { return d.separate(primary, direction) }, heal, true}
}

func daemonGets(signal string) mishap {
	return mishap{"the primary's daemon gets SIG" + signal, func(d *database, primary, _ string) error {
		return d.run(primary, lab.SignalDaemon(signal))
	}, ensureDaemon, true}
}

var primaryPauses = mishap{"the primary's host is paused", func(d *database, primary, _ string) error { return d.lab.Pause(primary) },
	func(d *database, primary, _ string) error { return d.lab.Resume(primary) }, true}

// survivable are the faults that leave the primary's server running.
var survivable = []mishap{partition(lab.Both), partition(lab.In), partition(lab.Out), daemonGets("STOP"), daemonGets("KILL"), primaryPauses}

// lasting keeps a fault until the former primary is replaced and silent.
func lasting(m mishap) mishap {
	return mishap{m.name, func(d *database, primary, replica string) error {
		d.must(m.inject(d, primary, replica))
		d.awaitSuccessor(primary)
		d.awaitGate(primary)
		return nil
	}, m.repair, true}
}

// brief ends a fault after a time, at whatever step the failover is then.
func brief(m mishap, length time.Duration) mishap {
	return mishap{name: fmt.Sprintf("%s for %v", m.name, length), inject: func(d *database, primary, replica string) error {
		d.must(m.inject(d, primary, replica))
		time.Sleep(length)
		return m.repair(d, primary, replica)
	}}
}

// onReplica directs a fault at a replica instead.
func onReplica(m mishap) mishap {
	return mishap{name: strings.Replace(m.name, "the primary", "a replica", 1), inject: func(d *database, primary, replica string) error {
		return m.inject(d, replica, primary)
	}}
}

// keepsSessions fails the test if a session that is open before a change does not work after it.
func (d *database) keepsSessions(name string, change func(primary, replica string)) {
	d.t.Helper()
	d.survive(mishap{name: name, inject: func(d *database, primary, replica string) error {
		d.types(lab.Client, "rm -f /run/opened /run/changed")
		ended := make(chan error, 1)
		go func() {
			ended <- d.run(lab.Client, postgresBin+"psql -X 'host="+writeAddress+" "+login+`' -v ON_ERROR_STOP=1 \
				-c '\! touch /run/opened; until [ -e /run/changed ]; do sleep 0.1; done' -c 'select txid_current()'`)
		}()
		d.await("a session is open", func() error { return d.run(lab.Client, "test -e /run/opened") })
		change(primary, replica)
		d.settle()
		d.types(lab.Client, "touch /run/changed")
		return <-ended
	}})
}
