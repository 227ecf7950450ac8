package sim

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// TestARequestDuringAMigration never restarts the guest: the migration is completed first.
func TestARequestDuringAMigration(t *testing.T) {
	for _, action := range []string{"migrate_to", "migrate_from"} {
		for _, request := range []string{"move back", "move on", "standby of the target", "refresh"} {
			t.Run(action+", "+request, func(t *testing.T) {
				x := guestWorld(3)
				x.Clone = true
				play(t, x, func(s *stage) { s.requestDuring(action, request) })
			})
		}
	}
}

func (s *stage) requestDuring(action, request string) {
	s.configure(func(c *cluster.Config) {
		c.Orders = append(c.Orders, cluster.Order{ID: "storage-first", First: "c", Then: "r1"})
		c.Colocations = append(c.Colocations, cluster.Colocation{ID: "with-storage", Resource: "r1", With: "c", Score: "INFINITY"})
	})
	s.pass(5)
	source := s.runs("r1")
	target := s.next(source)
	third := s.next(target)
	busy := s.host(map[string]int{"migrate_to": source, "migrate_from": target}[action])
	s.holdNext(action, busy)
	s.wish(s.leader(), moveTo(s.host(target).name))
	s.await(10, "it migrates", func() bool { return busy.running(action) != nil })
	s.onOperation = func(h *Host, op *event.Operation) {
		// ha:vm's probe removes a guest that has not fully arrived.
		probesArrival := op.Action == "monitor" && h == s.host(target) && s.host(source).running("migrate_to") != nil
		if op.Name == "r1" && (probesArrival || op.Action == "start" || op.Action == "stop" && h.agents.active["r1"] != nil) {
			s.t.Errorf("%v: %s of r1 on %s", s, op.Action, h.name)
		}
	}
	tt := map[string]struct {
		event.Request
		want []int
	}{
		"move back":             {moveTo(s.host(source).name), []int{source}},
		"move on":               {moveTo(s.host(third).name), []int{third}},
		"standby of the target": {standby(s.host(target).name), []int{source, third}},
		"refresh":               {event.Request{Refresh: &cluster.HistoryForget{Resource: "r1"}}, []int{target}},
	}[request]
	s.wish(s.leader(), tt.Request)
	s.pass(8)
	s.release(busy, action)
	s.pass(15)
	if s.onOperation = nil; !slices.Contains(tt.want, s.runs("r1")) {
		s.t.Errorf("%v: r1 runs on host %d, want one of %v", s, s.runs("r1"), tt.want)
	}
	s.wish(s.leader(), online(s.host(target).name))
}

// heldMigration begins a migration that lasts until it is released.
func (s *stage) heldMigration() (source, target int) {
	source = s.runs("r1")
	target = s.next(source)
	s.holdNext("migrate_to", s.host(source))
	s.wish(s.leader(), moveTo(s.host(target).name))
	s.await(10, "it migrates", func() bool { return s.host(source).running("migrate_to") != nil })
	return source, target
}

func TestAMigratingResourceIsNotRemoved(t *testing.T) {
	play(t, guestWorld(3), func(s *stage) {
		s.pass(5)
		source, _ := s.heldMigration()
		c := s.agreedState().Config
		c.Resources = slices.DeleteFunc(slices.Clone(c.Resources), func(r cluster.Resource) bool { return r.ID == "r1" })
		s.refused(s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: c}}}}), cluster.RefusedConflict, "the removal")
		s.release(s.host(source), "migrate_to")
	})
}

// TestTheSourceOfAMigrationWinsASplit, although the target holds the grant too and has the first name.
func TestTheSourceOfAMigrationWinsASplit(t *testing.T) {
	play(t, guestWorld(2), func(s *stage) {
		s.wish(s.leader(), moveTo("n2"))
		s.pass(8)
		source, target := s.heldMigration()
		since := s.boots()
		s.isolate(target)
		s.await(15, "the source continues alone", func() bool { return s.alone(source) })
		s.noShots(since, source)
		s.heal(target)
	})
}

// TestNothingDrivesAGuestFromItsTarget: r2, which the guest must avoid, comes to prefer the target.
func TestNothingDrivesAGuestFromItsTarget(t *testing.T) {
	x := guestWorld(3)
	x.Resources = 2
	play(t, x, func(s *stage) {
		place := func(host int) {
			s.configure(func(c *cluster.Config) {
				c.Colocations = []cluster.Colocation{{ID: "apart", Resource: "r1", With: "r2", Score: "-INFINITY"}}
				c.Locations = []cluster.Location{{ID: "home", Resource: "r2", Node: s.host(host).name, Score: "5000"}}
			})
			s.pass(5)
		}
		place(s.next(s.next(s.runs("r1"))))
		source, target := s.heldMigration()
		s.onOperation = func(h *Host, op *event.Operation) {
			if op.Name == "r1" && op.Action == "start" {
				s.t.Errorf("%v: r1 is restarted on %s", s, h.name)
			}
		}
		place(target)
		s.release(s.host(source), "migrate_to")
		s.pass(15)
		s.onOperation = nil
	})
}

// TestARestartEndsALostMigration: otherwise the guest would be shown as starting indefinitely.
func TestARestartEndsALostMigration(t *testing.T) {
	play(t, guestWorld(2), func(s *stage) {
		s.pass(5)
		source, target := s.heldMigration()
		s.crash(source)
		s.await(30, "it runs on the target, and nothing arrives there", func() bool {
			return s.alone(target) && s.owns(target) && !s.member(target).MayReceive("r1")
		})
		s.boot(source)
	})
}
