package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Each case changes the world behind the cluster's back, which makes a true status false.
func TestAFalseStatusIsSeen(t *testing.T) {
	world := shape(3)
	world.Seed, world.Promotable, world.Many = 1000, true, 1 // m1 has no monitor
	for want, change := range map[string]func(s *stage){
		"m1 is started on":     func(s *stage) { s.byName[s.truth.Owners("m1")[0]].agents.deactivate("m1") },
		"service m1 is up":     func(s *stage) { s.byName[s.truth.Owners("m1")[0]].agents.deactivate("m1") },
		"but p does not serve": demoteAll,
		"promoted: false":      demoteAll,
		"service p is up":      demoteAll,
		"is online, but its":   silentSpare,
		"n3 is online, but ":   func(s *stage) { s.crash(3) },
	} {
		s := newStage(t, world)
		if !s.form() {
			t.Fatal(s.truth.Breaches)
		}
		s.pass(5)
		if s.checkStatus(); len(s.truth.Breaches) > 0 {
			t.Fatalf("before any change: %v", s.truth.Breaches)
		}
		change(s)
		if s.checkStatus(); !reported(s, want) {
			t.Errorf("no %q in %v", want, s.truth.Breaches)
		}
	}
}

// Status is checked during a fault too, and on the node without quorum.
func TestStatusIsCheckedOnceTheWorldHasSettled(t *testing.T) {
	world := noFencing(shape(3))
	world.Seed, world.Many = 1000, 1
	s := newStage(t, world)
	if !s.form() {
		t.Fatal(s.truth.Breaches)
	}
	owner := s.byName[s.truth.Owners("m1")[0]]
	s.isolate((owner.index+1)%3 + 1)
	s.await(120, "a node without quorum is checked", func() bool { return s.stats["status checked without quorum"] > 0 })
	if len(s.truth.Breaches) > 0 {
		t.Fatal(s.truth.Breaches)
	}
	owner.agents.deactivate("m1")
	s.crash((owner.index+1)%3 + 1)
	if s.pass(60); !reported(s, "m1 is started on") {
		t.Errorf("breaches: %v", s.truth.Breaches)
	}
}

// Each case is a true status that the check must accept.
func TestATrueStatusIsAccepted(t *testing.T) {
	world := shape(3)
	world.Seed, world.Clone, world.Promotable, world.Many = 1000, true, true, 1
	for name, change := range map[string]func(s *stage){
		"all resources are being probed again": func(s *stage) {
			leader := s.host(s.leader())
			leader.request(event.Request{Refresh: &cluster.HistoryForget{}}, func(event.Reply) {})
			if !s.until(time.Second, 100*time.Microsecond, func() bool { return len(leader.daemon.state.Members[0].Unsure) > 0 }) {
				t.Fatal("no history was erased")
			}
		},
		"a service without a monitor has died": func(s *stage) {
			s.byName[s.truth.Owners("m1")[0]].agents.die("m1")
			s.pass(20)
		},
		"a node without quorum has lost its records": func(s *stage) {
			h := s.byName[s.truth.Owners("m1")[0]]
			s.crash((h.index+1)%3+1, (h.index+2)%3+1)
			h.kill()
			clear(h.agents.record)
			h.agents.lost = true
			h.start()
			s.pass(20)
		},
	} {
		s := newStage(t, world)
		if !s.form() {
			t.Fatal(s.truth.Breaches)
		}
		s.pass(5)
		change(s)
		if s.checkStatus(); len(s.truth.Breaches) > 0 {
			t.Errorf("%s: %v", name, s.truth.Breaches)
		}
	}
}

// silentSpare leaves a node online in the state of the others, although they no longer reach it.
func silentSpare(s *stage) {
	follower, victim := s.host(s.leader()%3+1), (s.leader()+1)%3+1
	s.crash(victim)
	s.pass(1.5)
	for _, h := range []*Host{follower, s.host(s.leader())} {
		stale := *h.daemon.state
		stale.Members = slices.Clone(stale.Members)
		stale.Members[victim-1].State = cluster.NodeOnline
		h.daemon.state = &stale
	}
}

func demoteAll(s *stage) {
	for _, h := range s.hosts {
		s.truth.Demote(h.name, "database")
	}
}

func reported(s *stage, text string) bool {
	for _, b := range s.truth.Breaches {
		if b.Rule == "status" && strings.Contains(b.Text, text) {
			return true
		}
	}
	return false
}
