package sim

import (
	"flag"
	"slices"
	"testing"
	"time"

	"linuxha/internal/core/event"
)

var (
	manyHosts = flag.Int("hosts", 48, "how many hosts TestFlatInSize compares with three")
	crashes   = flag.Int("crashes", 3, "how many crashes of each kind TestFlatInSize measures")
)

// TestFlatInSize: a failover among many hosts takes at most a fifth longer than among
// three. Simulated time counts time-outs, messages and syncs, and no work of a processor.
func TestFlatInSize(t *testing.T) {
	few, many := failoverTimes(t, 3), failoverTimes(t, *manyHosts)
	for i, who := range []string{"another host", "the leader"} {
		t.Logf("%s crashes: %v among 3 hosts, %v among %d", who, few[i], many[i], *manyHosts)
		if many[i] > few[i]+few[i]/5 {
			t.Error("that is more than a fifth longer")
		}
	}
}

// failoverTimes returns the medians for the crash of a host that does not lead, and of the leader.
func failoverTimes(t *testing.T, hosts int) (medians [2]time.Duration) {
	world := shape(hosts)
	world.Seed, world.Resources, world.Group, world.FenceTime = 1000, 1, 0, 20*time.Millisecond
	world.Admitted = hosts > 48 // A thousand joins are thousands of entries, for each of a thousand cores.
	s := newStage(t, world)
	s.form()
	s.pass(3) // Nobody is fenced who has just asked to be let in.
	for i, ofLeader := range []bool{false, true} {
		var times []time.Duration
		for range max(1, *crashes) {
			times = append(times, s.timeFailover(ofLeader))
		}
		slices.Sort(times)
		medians[i] = times[len(times)/2].Round(time.Millisecond)
	}
	return medians
}

// timeFailover measures from the crash of the service's host until its agent is called
// to start it on another. What the agent then takes is left to chance, whatever the size.
func (s *stage) timeFailover(ofLeader bool) time.Duration {
	must := func(what string, ok func() bool) {
		if !s.until(time.Minute, 50*time.Millisecond, ok) || len(s.truth.Breaches) > 0 {
			s.t.Fatalf("%v: not so: %s (%s) %v", s, what, s.well(), s.truth.Breaches)
		}
	}
	must("all is well", func() bool { return s.well() == "" })
	victim := s.leader()
	if !ofLeader {
		if victim = len(s.hosts); victim == s.leader() {
			victim--
		}
	}
	s.wish(s.leader(), moveTo(s.host(victim).name))
	must("the service has moved", func() bool { return s.owns(victim) && !s.changing() })
	s.pass(0.2 + s.rng.Float64()/10) // to any moment between two heartbeats

	crashed, took := s.now, time.Duration(0)
	s.onOperation = func(_ *Host, op *event.Operation) {
		if op.Action == "start" && took == 0 {
			took = s.now - crashed
		}
	}
	s.crash(victim)
	must("another host runs the service", func() bool { return took > 0 && s.served() })
	s.boot(victim)
	return took
}
