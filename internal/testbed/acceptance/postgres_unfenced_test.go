package acceptance

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The former primary falls silent, and rejoins without a reboot or a command.
func TestUnfencedPartition(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	d := newUnfenced(t, threePlainHosts, "sealing")
	former := d.settle()
	d.types(former, "touch /run/same-boot")
	d.survive(lasting(partition(lab.Both)))
	d.types(former, "test -e /run/same-boot")
	d.checkNoAlarm()
}

func (d *database) checkNoAlarm() {
	d.t.Helper()
	if events := d.types("host1", "ha events --json --last 1000"); strings.Contains(events, `"alarm"`) {
		d.t.Errorf("an alarm was raised:\n%s", events)
	}
}

func TestUnfencedMatrix(t *testing.T) {
	tier.Release(t)
	crash := primaryCrashes
	crash.moves = true
	few := []mishap{crash, lasting(partition(lab.Both))}
	all := append(slices.Clone(few), lasting(partition(lab.In)), lasting(partition(lab.Out)), lasting(daemonGets("STOP")), lasting(daemonGets("KILL")), primaryPauses)
	deadDevice := mishap{"the host and its fence device lose power", func(d *database, primary, _ string) error { return d.lab.Blackout(primary) }, powerOn, true}
	for _, row := range []struct {
		name, promoteAfter string
		spec               lab.Spec
		faults             []mishap
	}{
		{"sealing", "sealing", threePlainHosts, all},
		{"lease", "lease", threePlainHosts, all},
		{"witness", "sealing", lab.Spec{Nodes: 3, Links: 2, Witness: true, NoFenceDevice: true}, all},
		{"tie-breaker", "sealing", lab.Spec{Nodes: 2, Links: 2, Tiebreaker: lab.DiskStore}, few},
		{"slow fence device", "sealing", lab.Spec{Nodes: 3, Links: 2, FenceTime: 5 * time.Second}, []mishap{crash, deadDevice, few[1]}},
		{"IPv6", "sealing", threePlainHosts, []mishap{few[1], lasting(daemonGets("STOP")), crash}},
	} {
		t.Run(row.name, func(t *testing.T) {
			if store := row.spec.Tiebreaker; store != "" && store.Check() != nil {
				t.Skip(store.Check())
			}
			t.Parallel()
			d := unfencedOn(t, row.spec, row.promoteAfter)
			if row.name == "IPv6" {
				d.virtualIP, d.writeTo = netip.PrefixFrom(lab.ServiceAddress6, 64), []string{lab.ServiceAddress6.String()}
			}
			d.create("")
			d.measure(row.faults)
			d.checkNoAlarm()
			d.checkIntegrity()
		})
	}
}

// Another service on the primary's host waits for the fencing, and the database does not wait for it.
func TestUnfencedBesideAnotherService(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	d := newUnfenced(t, threePlainHosts, "sealing")
	d.base += `resource "other" { agent = "ocf:pacemaker:Dummy" }` + "\n"
	d.configure("")
	d.survive(mishap{"the primary's host crashes", func(d *database, primary, _ string) error {
		d.types(primary, "ha is other started --on "+primary+" || { ha resource move other "+primary+"; }")
		return d.lab.Crash(primary)
	}, func(d *database, primary, replica string) error {
		started := func() (n int) {
			for _, node := range d.copies {
				if node != primary && d.run(node, "find /run -name 'Dummy-other*' | grep .") == nil {
					n++
				}
			}
			return n
		}
		d.awaitStatus(replica, "ha fence confirm "+primary)
		if started() > 0 {
			t.Error("the other service has started without a fencing")
		}
		d.types(replica, "ha fence confirm --yes "+primary)
		labtest.Eventually(t, patience, "the other service starts", func() bool { return started() == 1 })
		return d.lab.Start(primary)
	}, true})
}

func TestUnfencedKeepsSessions(t *testing.T) {
	tier.Release(t)
	d := newUnfenced(t, threePlainHosts, "sealing")
	pause := func(length time.Duration) func(string, string) {
		return func(primary, replica string) { d.must(brief(primaryPauses, length).inject(d, primary, replica)) }
	}
	change := func(value string) {
		d.keepsSessions("promote_after = "+value, func(_, _ string) {
			d.promoteAfter = value
			d.configure("")
		})
	}
	d.keepsSessions("a pause of 0.5 s", pause(500*time.Millisecond))
	d.keepsSessions("a reload of the daemon", func(primary, _ string) { d.types(primary, lab.SignalDaemon("HUP")+"; sleep 6") })
	d.keepsSessions("maintenance without the daemon", func(primary, replica string) {
		d.types(primary, "ha maintenance on; "+lab.SignalDaemon("TERM")+"; sleep 8") // two leases
		d.awaitWrites()
		d.must(ensureDaemon(d, primary, ""))
		d.awaitStatus(primary, "^"+primary+" +(online|maintenance)")
		d.types(replica, "ha maintenance off")
	})
	change("fencing")
	change("lease")
	d.keepsSessions("a pause of 3 s with lease", pause(3*time.Second))
	change("sealing")
	d.keepsSessions("a pause of 3 s without a replica", func(primary, replica string) {
		others := replica + " " + d.replicaOf(replica)
		d.types(primary, "for node in "+others+"; do ha node standby $node; done")
		d.awaitWrites()
		pause(3*time.Second)(primary, replica)
		d.await("the replicas are online", func() error { return d.run(replica, "for node in "+others+"; do ha node online $node; done") })
	})
	d.survive(primaryPauses)
	d.keepsSessions("a pause of 3 s after a needless failover", pause(3*time.Second))

	const gated = "tc filter show dev link1 ingress | grep -q bpf"
	d.types("host1", gated)
	d.must(d.lab.Apply(t.Context(), d.base))
	for _, node := range d.copies {
		d.await("the gate is removed", func() error { return d.run(node, "! "+gated) })
	}
}

// A primary that returns just as it is declared lost keeps its role.
func TestUnfencedShortPauses(t *testing.T) {
	tier.Release(t)
	d := newUnfenced(t, threePlainHosts, "lease")
	for length := time.Second; length < 1600*time.Millisecond; length += 25 * time.Millisecond {
		m := brief(primaryPauses, length)
		d.keepsSessions(m.name, func(primary, replica string) { d.must(m.inject(d, primary, replica)) })
		if d.random.IntN(3) == 0 { // so that the primary's node is the leader at times
			d.survive(switchover)
		}
	}
}

// The database can be operated while its former primary is neither off nor back.
func TestUnfencedWhileANodeStaysLost(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	d := newUnfenced(t, threePlainHosts, "sealing")
	lost := d.settle()
	d.must(d.separate(lost, lab.Both))
	d.lose(lost)
	for _, m := range []mishap{primaryKilled, switchover, {name: "rolling restart", inject: func(d *database, primary, _ string) error {
		return d.run(primary, "ha resource restart db")
	}}, {name: "cold start", inject: func(d *database, primary, replica string) error {
		return errors.Join(d.lab.Crash(primary), d.lab.Crash(replica), d.lab.Start(replica), d.lab.Start(primary))
	}}} {
		d.survive(m)
	}
	d.must(d.lab.Heal(""))
	d.regain()
}

func TestUnfencedLosesTwoOfFive(t *testing.T) {
	tier.Release(t)
	d := newUnfenced(t, lab.Spec{Nodes: 5, Links: 2, NoFenceDevice: true}, "sealing")
	for range 2 {
		primary := d.settle()
		d.must(d.lab.Crash(primary))
		d.lose(primary)
		d.checkCopies()
	}
	d.must(powerOn(d, "", ""))
	d.regain()
}

// lose has the checks expect nothing of a node, until regain.
func (d *database) lose(node string) {
	d.copies = slices.DeleteFunc(d.copies, func(name string) bool { return name == node })
	d.incomplete = true
	d.awaitSuccessor()
}

func (d *database) regain() {
	d.copies, d.incomplete = d.lab.Nodes(), false
	d.settle()
	d.checkIntegrity()
}

func TestUnfencedRandomFaults(t *testing.T) {
	tier.Release(t)
	d := newUnfenced(t, threePlainHosts, "sealing")
	choice := slices.DeleteFunc(slices.Clone(mishaps), func(m mishap) bool { return m.name == primaryFenced.name })
	upTo := func(milliseconds int) time.Duration {
		return time.Duration(d.random.IntN(milliseconds)) * time.Millisecond
	}
	for _, m := range survivable {
		choice = append(choice, brief(m, time.Second+upTo(1000)), brief(m, 4*time.Second+upTo(2000)), brief(m, 6*time.Second+upTo(2000)), onReplica(brief(m, upTo(6000))))
	}
	outages := slices.Concat(twoOfThree, shutdowns)
	d.surviveAtRandom(slices.Concat(choice, outages, outages)) // a quarter of all
}
