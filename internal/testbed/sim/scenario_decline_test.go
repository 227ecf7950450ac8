package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// guestWorld has one resource that migrates, with an agent that declines.
func guestWorld(nodes int) Shape {
	x := oneService(nodes)
	x.Migrate, x.Declines = true, true
	return x
}

// declineMigrations makes migrations from a host fail until the returned function is called.
func (s *stage) declineMigrations(source *Host) (end func()) {
	trouble := agentTrouble{host: source.index, action: "migrate_to", fault: agentFails, until: s.now + time.Hour}
	s.agent = append(s.agent, slices.Repeat([]agentTrouble{trouble}, 100)...)
	return func() { s.agent = nil }
}

func (s *stage) declines(n int) func() bool {
	return func() bool { return s.stats["migration declined"] == n }
}

// guestDiesOn checks that the guest's death is noticed.
func (s *stage) guestDiesOn(h *Host) {
	s.t.Helper()
	h.agents.dieSilently("r1")
	s.await(12, "it is recovered", func() bool { return len(s.truth.Owners("r1")) == 1 })
}

func TestADeclinedMoveChangesNothing(t *testing.T) {
	play(t, guestWorld(3), func(s *stage) {
		source := s.host(s.runs("r1"))
		target := s.host(s.next(source.index + 1))
		end := s.declineMigrations(source)
		s.undisturbed(func() {
			s.wish(s.leader(), moveTo(target.name))
			s.pass(60)
		})
		state := s.agreedState()
		if g := state.GrantFor("r1", source.name); g == nil || len(g.Holders) != 1 || len(state.Moves) > 0 || !s.declines(1)() {
			s.t.Fatalf("%v: grant %v, moves %v, after %d attempts", s, g, state.Moves, s.stats["migration declined"])
		}
		if d := state.Member(source.name).Declined; len(d) != 1 || d[0].Target != target.name || d[0].Reason != "cannot migrate" {
			s.t.Errorf("%v: on record: %v", s, d)
		}

		end()
		s.wish(s.leader(), moveTo(target.name))
		s.await(10, "a second move is tried at once", func() bool { return s.runs("r1") == target.index+1 })
	})
}

func TestAGuestIsMonitoredAfterADeclinedMove(t *testing.T) {
	play(t, guestWorld(3), func(s *stage) {
		source := s.host(s.runs("r1"))
		s.declineMigrations(source)
		s.wish(s.leader(), moveTo(s.host(s.next(source.index+1)).name))
		s.await(10, "it is declined", s.declines(1))
		s.pass(2)
		s.guestDiesOn(source)
	})
}

func TestAStandbyTriesTheOtherTarget(t *testing.T) {
	play(t, guestWorld(3), func(s *stage) {
		source := s.host(s.runs("r1"))
		end := s.declineMigrations(source)
		s.wish(s.leader(), standby(source.name))
		s.await(10, "it is declined", s.declines(1))
		end()
		s.await(10, "it migrates", func() bool { return s.stats["migrated"] == 1 })
	})
}

// TestAStandbyWaitsForItsGuest: with no other target, the guest and the storage below it keep
// running, and the migration is tried again at growing intervals.
func TestAStandbyWaitsForItsGuest(t *testing.T) {
	x := guestWorld(2)
	x.Clone = true
	play(t, x, func(s *stage) {
		s.configure(func(c *cluster.Config) {
			c.Orders = append(c.Orders, cluster.Order{ID: "storage-first", First: "c", Then: "r1"})
		})
		s.pass(5)
		source := s.host(s.runs("r1"))
		end := s.declineMigrations(source)
		s.wish(s.leader(), standby(source.name))
		s.never(100, "one of them stops", func() bool { return len(source.agents.running()) < 2 })
		if !s.declines(3)() { // after 0, 15 and 45 s
			s.t.Errorf("%v: %d attempts", s, s.stats["migration declined"])
		}
		end()
		s.await(30, "the node is empty", func() bool { return len(source.agents.running()) == 0 })
		s.pass(1)
		if s.stats["migrated"] != 1 || len(s.member(source.index+1).Declined) > 0 {
			s.t.Errorf("%v: %d migrations, on record: %v", s, s.stats["migrated"], s.member(source.index+1).Declined)
		}
		s.wish(s.leader(), online(source.name))
	})
}

// TestWhatBelongsWithAWaitingGuestRuns between the attempts, on the guest's node if it has to.
func TestWhatBelongsWithAWaitingGuestRuns(t *testing.T) {
	with := func(a, b string) []cluster.Colocation {
		return []cluster.Colocation{{ID: "with", Resource: a, With: b, Score: "INFINITY"}}
	}
	after := []cluster.Order{{ID: "after", First: "r1", Then: "r2"}}
	for name, c := range map[string]cluster.Config{
		"with and after it": {Colocations: with("r2", "r1"), Orders: after},
		"after it":          {Orders: after},
		"with it":           {Colocations: with("r2", "r1")},
		"it follows":        {Colocations: with("r1", "r2")},
	} {
		for nodes, why := range map[int]string{2: "ban", 3: "standby"} {
			t.Run(name+", "+why, func(t *testing.T) {
				x := guestWorld(nodes)
				x.Resources = 2
				perhaps(t, x, 1, func(s *stage) {
					s.configure(func(n *cluster.Config) { n.Colocations, n.Orders = c.Colocations, c.Orders })
					s.pass(5)
					source := s.host(s.runs("r1"))
					end := s.declineMigrations(source)
					if why == "standby" {
						s.wish(s.leader(), standby(source.name))
					} else {
						s.configure(func(n *cluster.Config) {
							n.Locations = []cluster.Location{{ID: "ban", Resource: "r1", Node: source.name, Score: "-INFINITY"}}
						})
					}
					s.never(30, "the guest leaves", func() bool { return source.agents.active["r1"] == nil })
					if on := s.runs("r2"); on == 0 || c.Colocations != nil && on != source.index+1 {
						s.t.Errorf("%v: r2 runs on host %d", s, on)
					}
					end()
					s.await(40, "it migrates", func() bool { return s.stats["migrated"] == 1 })
					s.wish(s.leader(), online(source.name))
				})
			})
		}
	}
}

// TestAWaitingGuestIsWatched, also after a restart of the daemon.
func TestAWaitingGuestIsWatched(t *testing.T) {
	play(t, guestWorld(2), func(s *stage) {
		source := s.host(s.runs("r1"))
		s.declineMigrations(source)
		s.wish(s.leader(), standby(source.name))
		s.await(60, "it is declined", s.declines(3))
		s.pass(2)
		source.kill()
		s.after(seconds(0.1), source.start)
		s.await(60, "it is declined after the restart", s.declines(6))
		s.pass(2)
		s.guestDiesOn(source)
		s.wish(s.leader(), online(source.name))
	})
}

func TestAShutdownDoesNotWaitForAMigration(t *testing.T) {
	play(t, guestWorld(2), func(s *stage) {
		source := s.runs("r1")
		s.declineMigrations(s.host(source))
		s.leave(source)
		s.await(10, "it is restarted on the other node", func() bool { return slices.Equal(s.truth.Owners("r1"), []string{s.host(s.next(source)).name}) })
	})
}

func TestAShutdownLongAfterADeclineMigrates(t *testing.T) {
	play(t, guestWorld(2), func(s *stage) {
		source := s.runs("r1")
		end := s.declineMigrations(s.host(source))
		s.wish(s.leader(), moveTo(s.host(s.next(source)).name))
		s.await(10, "it is declined", s.declines(1))
		end()
		s.pass(20)
		s.leave(source)
		s.await(10, "it migrates", func() bool { return s.stats["migrated"] == 1 })
	})
}

// TestTheTargetOfADeclinedMigrationIsAsked: its half of the grant ends only after a probe there.
func TestTheTargetOfADeclinedMigrationIsAsked(t *testing.T) {
	play(t, guestWorld(3), func(s *stage) {
		source := s.host(s.runs("r1"))
		target := s.host(s.next(source.index + 1))
		s.declineMigrations(source)
		s.holdNext("monitor", target)
		s.wish(s.leader(), moveTo(target.name))
		s.await(10, "the target is probed", func() bool { return target.running("monitor") != nil })
		released := func() bool { return s.agreedState().GrantFor("r1", target.name) == nil }
		s.never(3, "the target's half is released", released)
		s.release(target, "monitor")
		s.await(3, "the target's half is released", released)
	})
}

// TestALongMigrationDelaysNoFailover, and outlasts the plans that are made meanwhile.
func TestALongMigrationDelaysNoFailover(t *testing.T) {
	for _, lost := range []string{"bystander", "target"} {
		t.Run(lost, func(t *testing.T) {
			x := guestWorld(3)
			x.Resources = 3
			play(t, x, func(s *stage) {
				s.configure(func(c *cluster.Config) {
					c.Resources = slices.Clone(c.Resources)
					c.FindResource("r1").Operations = []cluster.Operation{{ID: "long", Name: "migrate_to", Attrs: []cluster.NVPair{{Name: "timeout", Value: "1h"}}}}
				})
				s.pass(3)
				source := s.runs("r1")
				target := s.next(source)
				victim := map[string]int{"target": target, "bystander": s.next(target)}[lost]
				s.holdNext("migrate_to", s.host(source))
				s.wish(s.leader(), moveTo(s.host(target).name))
				s.await(5, "it migrates", func() bool { return s.host(source).running("migrate_to") != nil })
				s.onOperation = func(h *Host, op *event.Operation) {
					if op.Name == "r1" && (op.Action == "start" || op.Action == "stop" && h.agents.active["r1"] != nil) {
						s.t.Errorf("%v: %s of r1 on %s", s, op.Action, h.name)
					}
				}
				s.pass(2)
				s.crash(victim)
				s.await(20, "the others are recovered", s.served)
				s.pass(10)
				s.release(s.host(source), "migrate_to")
				s.pass(10)
				s.onOperation = nil
				if want := map[string]int{"target": source, "bystander": target}[lost]; s.runs("r1") != want {
					s.t.Errorf("%v: r1 runs on host %d", s, s.runs("r1"))
				}
				s.boot(victim)
			})
		})
	}
}

// TestADeclineAfterEarlierMigrations: the probe on the target replaces the stop that completed an
// earlier migration from there.
func TestADeclineAfterEarlierMigrations(t *testing.T) {
	play(t, guestWorld(2), func(s *stage) {
		home := s.host(s.runs("r1"))
		other := s.host(s.next(home.index + 1))
		for _, h := range []*Host{other, home} {
			s.wish(s.leader(), moveTo(h.name))
			s.pass(8)
		}
		end := s.declineMigrations(home)
		s.undisturbed(func() {
			s.wish(s.leader(), moveTo(other.name))
			s.pass(20)
		})
		s.wish(s.leader(), standby(home.name))
		s.await(30, "it is declined again", s.declines(2))
		end()
		s.await(60, "it migrates", func() bool { return s.stats["migrated"] == 3 })
		s.wish(s.leader(), online(home.name))
	})
}
