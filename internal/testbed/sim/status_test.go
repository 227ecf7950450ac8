package sim

import (
	"strings"
	"testing"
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
