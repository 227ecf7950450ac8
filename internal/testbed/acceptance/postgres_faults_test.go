package acceptance

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

var dataDirectory = labtest.PostgresClusters + "/ha-db"

func (d *database) run(host, commands string) error {
	_, err := shell(d.t.Context(), d.lab, host, commands)
	return err
}

func (d *database) killPostmaster(host string) error {
	return d.run(host, "kill -KILL $(head -1 "+dataDirectory+"/postmaster.pid)")
}

// powerOn starts the hosts that are off. The fence device may have started some already.
func powerOn(d *database, _, _ string) error {
	for _, node := range d.lab.Nodes() {
		if s, err := d.lab.HostStatus(node); err != nil {
			return err
		} else if s.State == "off" {
			_ = d.lab.Start(node) // it fails only if the device was faster
		}
	}
	return nil
}

func heal(d *database, _, _ string) error { return d.lab.Heal("") }

var (
	primaryCrashes = mishap{"the primary's host crashes", func(d *database, primary, _ string) error { return d.lab.Crash(primary) }, powerOn, false}
	primaryKilled  = mishap{"the primary is killed", func(d *database, primary, _ string) error { return d.killPostmaster(primary) }, nil, false}
	replicaCrashes = mishap{"a replica's host crashes", func(d *database, _, replica string) error { return d.lab.Crash(replica) }, powerOn, false}
	primaryFenced  = mishap{"the primary is cut off from its peers", func(d *database, primary, _ string) error { return d.cutOff(primary) }, heal, false}
	powerFails     = mishap{"all hosts lose power", blackout, nil, false}
	switchover     = mishap{"switchover", func(d *database, primary, replica string) error {
		return d.run(primary, "ha resource move db "+replica+"; ha resource clear db")
	}, nil, true}

	mishaps = []mishap{
		primaryCrashes, primaryKilled, switchover, replicaCrashes, powerFails,
		{"a replica is killed", func(d *database, _, replica string) error { return d.killPostmaster(replica) }, nil, false},
		primaryFenced,
		{"the primary's host is drained", func(d *database, primary, _ string) error {
			return d.run(primary, "ha node standby "+primary)
		}, func(d *database, primary, _ string) error { return d.run(primary, "ha node online "+primary) }, true},
		{"a backend crashes", func(d *database, primary, _ string) error {
			return d.run(primary, "kill -KILL $(ha postgres psql db -- -Atc \"select pid from pg_stat_activity where backend_type = 'walwriter'\")")
		}, nil, false},
		{"rolling restart", func(d *database, primary, _ string) error {
			return d.run(primary, "ha resource restart db")
		}, nil, true},
		{"rebuild", func(d *database, primary, replica string) error {
			return d.run(primary, "ha postgres rebuild --yes db "+replica)
		}, nil, false},
		{"a replica's disk is emptied", func(d *database, _, replica string) error {
			return d.offline(replica, "rm -r "+dataDirectory)
		}, nil, false},
	}
)

// blackout cuts the power of all hosts, and restores it in a random order.
func blackout(d *database, _, _ string) (err error) {
	nodes := d.lab.Nodes()
	for _, node := range nodes {
		err = errors.Join(err, d.lab.Crash(node))
	}
	d.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	d.t.Logf("power returns to %v", nodes)
	for _, node := range nodes {
		_ = d.lab.Start(node) // a fencing that was under way may have done that
	}
	return err
}

// TestBuiltinPostgres follows the recipe, and is the part that every run has time for.
func TestBuiltinPostgres(t *testing.T) {
	tier.Quick(t)
	t.Parallel()
	d := databaseOn(t, twoHosts)
	d.selectVersion()
	Follow(t, d.lab, "postgresql-two-hosts.md")
	d.use()
	for _, m := range []mishap{switchover, primaryCrashes} {
		d.survive(m)
	}
	d.checkIntegrity()
}

var layouts = []struct {
	name string
	spec lab.Spec
}{
	{"2 hosts", twoHosts},
	{"2 hosts and a witness", lab.Spec{Nodes: 3, Links: 2, Witness: true}},
	{"3 hosts", threeHosts},
	{"3 hosts and a slow fence device", lab.Spec{Nodes: 3, Links: 2, FenceTime: 5 * time.Second}},
	{"5 hosts", lab.Spec{Nodes: 5, Links: 2}},
}

func TestBuiltinPostgresMatrix(t *testing.T) {
	tier.Release(t)
	for _, layout := range layouts {
		t.Run(layout.name, func(t *testing.T) {
			d := newDatabase(t, layout.spec, "")
			d.measure(mishaps)
			d.checkIntegrity()
		})
	}
}

// TestBuiltinPostgresRandomFaults injects 20 faults a round. Half of them are followed by the next
// as soon as commits resume, while copies are still rejoining.
func TestBuiltinPostgresRandomFaults(t *testing.T) {
	tier.Release(t)
	newDatabase(t, threeHosts, "").surviveAtRandom(mishaps)
}

func (d *database) surviveAtRandom(choice []mishap) {
	t := d.t
	for left := setting(t, faultsVariable, 20*rounds(t)); left > 0; left-- {
		m := choice[d.random.IntN(len(choice))]
		if left > 1 && d.random.IntN(2) == 0 {
			m, left = d.followedByAnother(m), left-1
		}
		d.survive(m)
	}
	d.checkIntegrity()
	t.Logf("%d commits acknowledged, none lost", len(d.writes.confirmed())+len(d.direct.confirmed()))
}

// followedByAnother adds a crash or a kill on any host, right after the first fault is repaired.
func (d *database) followedByAnother(first mishap) mishap {
	host, crash := d.copies[d.random.IntN(len(d.copies))], d.random.IntN(2) == 0
	name := first.name + ", then the server on " + host + " is killed"
	if crash {
		name = first.name + ", then " + host + " crashes"
	}
	return mishap{name, first.inject, func(d *database, primary, replica string) (err error) {
		if first.repair != nil {
			err = first.repair(d, primary, replica)
		}
		// Either fails if the first fault has left nothing to break there.
		if crash {
			_ = d.lab.Crash(host)
		} else {
			_ = d.killPostmaster(host)
		}
		return errors.Join(err, powerOn(d, primary, replica))
	}, false}
}

// measure takes the database through each fault several times, and logs a table of the gaps.
func (d *database) measure(faults []mishap) {
	var table strings.Builder
	for _, m := range faults {
		whole := d.t
		whole.Run(m.name, func(t *testing.T) { // so that -run can select a fault
			d.t = t
			defer func() { d.t = whole }()
			var gaps []float64
			for range rounds(t) {
				gaps = append(gaps, d.survive(m).Seconds())
			}
			fmt.Fprintf(&table, "| %s | %.2f s | %.2f s |\n", m.name, median(gaps), slices.Max(gaps))
		})
		if whole.Failed() {
			whole.FailNow()
		}
	}
	d.t.Logf("%d commits acknowledged, none lost; load %s| fault | median gap | longest gap |\n|---|---|---|\n%s",
		len(d.writes.confirmed()), d.types(lab.Client, "cat /proc/loadavg"), &table)
}
