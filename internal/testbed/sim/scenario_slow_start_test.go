package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// No handover of a promotable clone waits for another instance's start (SCHEDULER.md 14).

// serving reports whether the instance on a host is promoted, and its dependent runs there.
func (s *stage) serving(h *Host) bool {
	p := h.agents.active["database"]
	return p != nil && p.promoted && slices.Equal(s.truth.Owners("after"), []string{h.name})
}

// roles returns the primary and the two replicas of a settled cluster.
func (s *stage) roles() (primary, second, third *Host) {
	n := s.primaryWithAddress()
	return s.host(n), s.host(s.next(n)), s.host(s.next(s.next(n)))
}

func (s *stage) withoutNotifications() cluster.Config {
	c := s.addressConfig()
	c.FindResource("p").Meta = attributes("p-meta", "promotable", "true")
	return c
}

// holdRestart lets a replica die, and returns once its next start hangs.
func (s *stage) holdRestart(h *Host) {
	s.holdNext("start", h)
	h.agents.die("database")
	s.await(10, "the replica's start begins", func() bool { return h.running("start") != nil })
	s.pass(0.6)
}

// notifications records what a host is told about promotions from now on, and fails the test if
// the dependent is stopped.
func (s *stage) notifications(of *Host) (told func() string) {
	var all []string
	s.onOperation = func(h *Host, op *event.Operation) {
		meta := func(name string) string { return cluster.Value([]cluster.AttrSet{{Pairs: op.Meta}}, "notify_"+name) }
		if h == of && op.Action == "notify" && meta("operation") == "promote" {
			all = append(all, meta("type")+" "+meta("promote_uname"))
		}
		if op.Name == "after" && op.Action == "stop" {
			s.t.Errorf("%v: the dependent is stopped again", s)
		}
	}
	return func() string {
		s.onOperation = nil
		return strings.Join(slices.Compact(all), ", ")
	}
}

// TestASwitchoverPassesASlowStart: the third instance is notified once it has started, whichever
// daemon has restarted by then.
func TestASwitchoverPassesASlowStart(t *testing.T) {
	for restarts, name := range []string{"the former primary's daemon", "the new primary's", "the starting one's", "none"} {
		t.Run(name, func(t *testing.T) {
			perhaps(t, withDependent(), 3, func(s *stage) {
				primary, target, third := s.roles()
				s.holdRestart(third)
				s.wish(s.leader(), movePrimary(target))
				s.await(6, "the target serves", func() bool { return s.serving(target) })
				s.pass(5.2) // for so long, a new leader would repeat the promotion's notifications
				told := s.notifications(third)
				if restarts < 3 {
					h := []*Host{primary, target, third}[restarts]
					h.kill()
					h.start()
				}
				s.pass(1.5)
				s.release(third, "start")
				s.pass(8)
				if got, want := told(), "pre "+target.name+", post "+target.name; got != want {
					t.Errorf("%v: it was told %q, want %q", s, got, want)
				}
			})
		})
	}
}

// TestAnInterruptedStartHearsOfNoPromotion: nothing is late if the primary is older than the start.
func TestAnInterruptedStartHearsOfNoPromotion(t *testing.T) {
	play(t, withDependent(), func(s *stage) {
		_, replica, _ := s.roles()
		told := s.notifications(replica)
		s.holdRestart(replica)
		s.wish(s.leader(), apply(s.addressConfig()))
		s.pass(1)
		s.release(replica, "start")
		s.pass(3)
		if got := told(); got != "" {
			t.Errorf("%v: it was told %q", s, got)
		}
	})
}

// TestAFailoverPassesASlowStart: the new primary is monitored while that start goes on.
func TestAFailoverPassesASlowStart(t *testing.T) {
	perhaps(t, withDependent(), 4, func(s *stage) {
		primary, second, third := s.roles()
		s.holdRestart(third)
		s.crash(primary.index + 1)
		s.wish(second.index+1, movePrimary(second)) // as if the starting instance had no score
		monitored := false
		s.onOperation = func(h *Host, op *event.Operation) {
			monitored = monitored || h == second && op.Name == "database" && op.Interval == 9*time.Second
		}
		s.await(10, "the new primary serves, and is monitored", func() bool { return s.serving(second) && monitored })
		s.onOperation = nil
		s.release(third, "start")
		s.pass(5)
		s.truth.Settled(s.now)
	})
}

// TestAFailoverPassesTheFormerPrimary, whose start hangs or keeps failing, as one may that needs a
// new copy of the data.
func TestAFailoverPassesTheFormerPrimary(t *testing.T) {
	for name, fault := range map[string]agentFault{"hangs": agentHangs, "fails": agentFails} {
		t.Run(name, func(t *testing.T) {
			perhaps(t, withDependent(), 4, func(s *stage) {
				primary, second, _ := s.roles()
				c := s.addressConfig()
				c.Options = append(c.Options, attributes("retry", "start-failure-is-fatal", "false")...)
				s.wish(s.leader(), apply(c))
				starts := 0
				s.onOperation = func(h *Host, op *event.Operation) {
					if h == primary && op.Name == "database" && op.Action == "start" {
						starts++
					}
				}
				for range 20 {
					s.agent = append(s.agent, agentTrouble{host: primary.index, action: "start", fault: fault, until: s.now + time.Minute})
				}
				primary.agents.dieSilently("database")
				s.wish(s.leader(), movePrimary(second)) // as if its failure had cost it its score
				s.await(6, "the successor serves", func() bool { return s.serving(second) })
				s.await(3, "the former primary is started afterwards", func() bool { return starts > 0 })
				s.agent, s.onOperation = nil, nil
			})
		})
	}
}

// TestASwitchoverAwaitsItsTarget: the primary serves until its successor has started. The move then
// goes on although another resource keeps the first plan from ending.
func TestASwitchoverAwaitsItsTarget(t *testing.T) {
	world := withDependent()
	world.Resources = 1
	perhaps(t, world, 4, func(s *stage) {
		primary, target, _ := s.roles()
		s.holdRestart(target)
		start := target.running("start")
		s.holdNext("stop", s.hosts...)
		owner := s.byName[s.truth.Owners("r1")[0]]
		owner.agents.die("r1")
		s.await(3, "the other resource's stop hangs", func() bool { return owner.running("stop") != nil })
		s.agent = nil
		s.wish(s.leader(), movePrimary(target))
		s.never(2, "the primary is demoted", func() bool { return !s.serving(primary) })
		start.result = target.agents.effect(start.op, agentWell, start.peer)
		target.agents.end(start)
		s.await(9, "the move is carried out", func() bool { return s.serving(target) })
		s.release(owner, "stop")
	})
}

// TestAColdStartAwaitsEveryInstance: the last one to start may have the newest data.
func TestAColdStartAwaitsEveryInstance(t *testing.T) {
	for name, restart := range map[string]func(*stage){
		"after a stop": func(s *stage) {
			c := s.withoutNotifications()
			c.FindResource("p").Meta = append(c.FindResource("p").Meta, attributes("stop", "target-role", "Stopped")...)
			s.wish(s.leader(), apply(c))
			s.await(5, "all instances stop", func() bool { return len(s.truth.Owners("database")) == 0 })
			s.wish(s.leader(), apply(s.withoutNotifications()))
		},
		"after a blackout": func(s *stage) {
			s.crash(1, 2, 3)
			s.boot(1, 2, 3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			perhaps(t, withDependent(), 3, func(s *stage) {
				newest, stale, _ := s.roles()
				s.wish(s.leader(), apply(s.withoutNotifications())) // those of the starts would hold the promotion back too
				s.pass(2)
				s.holdNext("start", newest)
				restart(s)
				s.await(30, "the start hangs, and the stale copy runs", func() bool {
					return newest.running("start") != nil && stale.agents.active["database"] != nil && stale.running("start") == nil
				})
				s.wish(s.leader(), movePrimary(stale)) // as if it had reported its score
				s.never(4, "the stale copy is promoted", func() bool { return s.primary() > 0 })
				s.release(newest, "start")
			})
		})
	}
}

// TestARestartedInstanceIsNotSeasoned, although a probe has replaced its start in the history.
func TestARestartedInstanceIsNotSeasoned(t *testing.T) {
	play(t, withDependent(), func(s *stage) {
		newest, stale, _ := s.roles()
		inRole := func(role string) event.Request {
			c := s.withoutNotifications()
			c.FindResource("p").Meta = append(c.FindResource("p").Meta, attributes("role", "target-role", role)...)
			c.Locations = append(c.Locations, cluster.Location{ID: "later", Resource: "p", Node: newest.name, Score: "-" + cluster.Infinity})
			return apply(c)
		}
		s.wish(s.leader(), inRole("Stopped"))
		s.await(5, "all instances stop", func() bool { return len(s.truth.Owners("database")) == 0 })
		s.pass(0.5)
		s.wish(s.leader(), inRole("Unpromoted"))
		s.pass(2)
		s.wish(s.leader(), event.Request{Refresh: &cluster.HistoryForget{Node: stale.name, Resource: "database"}})
		s.pass(2)
		s.holdNext("start", newest)
		c := s.withoutNotifications()
		c.Locations = append(c.Locations, cluster.Location{ID: "lags", Resource: "p", Node: stale.name, Role: "Promoted", Score: "100000"})
		s.wish(s.leader(), apply(c))
		s.never(4, "the stale copy is promoted", func() bool { return s.primary() > 0 })
		s.release(newest, "start")
	})
}

// TestAPostponedStartIsNotForgotten: the promotion hangs, as one may that waits for a replica.
func TestAPostponedStartIsNotForgotten(t *testing.T) {
	play(t, withDependent(), func(s *stage) {
		former, target, _ := s.roles()
		c := s.withoutNotifications() // a notification would wait for the promotion
		database := c.FindResource("database")
		database.Operations = slices.DeleteFunc(database.Operations, func(o cluster.Operation) bool { return o.Name == "promote" })
		database.Operations = append(database.Operations, cluster.Operation{ID: "slow", Name: "promote", Interval: "0", Attrs: []cluster.NVPair{{Name: "timeout", Value: "2m"}}})
		s.wish(s.leader(), apply(c))
		s.pass(5)
		s.holdNext("promote", target)
		former.agents.dieSilently("database")
		s.wish(s.leader(), movePrimary(target))
		s.await(4, "the promotion begins", func() bool { return target.running("promote") != nil })
		s.await(40, "the former primary starts", func() bool { return former.agents.active["database"] != nil })
		s.release(target, "promote")
	})
}

// TestACleanupDuringAHandover: a running replica looks as if it had to start, but is owed its notification.
func TestACleanupDuringAHandover(t *testing.T) {
	perhaps(t, withDependent(), 4, func(s *stage) {
		_, target, third := s.roles()
		s.holdNext("promote", target)
		s.wish(s.leader(), movePrimary(target))
		s.await(4, "the promotion begins", func() bool { return target.running("promote") != nil })
		s.pass(1)
		s.holdNext("monitor", third)
		s.wish(s.leader(), event.Request{Refresh: &cluster.HistoryForget{Node: third.name, Resource: "database"}})
		s.await(2, "the probe begins", func() bool { return third.running("monitor") != nil })
		s.release(target, "promote")
		s.pass(1)
		s.release(third, "monitor")
		s.pass(5)
		s.truth.Settled(s.now)
	})
}

// TestASwitchoverAwaitsAFencing: the promotion could not begin before a lost replica is fenced.
func TestASwitchoverAwaitsAFencing(t *testing.T) {
	world := withDependent()
	world.FenceTime = 15 * time.Second
	play(t, world, func(s *stage) {
		primary, target, third := s.roles()
		s.crash(third.index + 1)
		s.await(30, "the fencing begins", func() bool { return s.leader() > 0 && s.agreedState().OpenFencing(third.name) != nil })
		s.wish(s.leader(), movePrimary(target))
		s.never(1, "the primary is demoted", func() bool { return !s.serving(primary) && s.agreedState().OpenFencing(third.name) != nil })
		s.await(30, "the move is carried out", func() bool { return s.serving(target) })
	})
}

// TestASwitchoverBesideABlockedResource: while a node is joining, what it holds cannot start elsewhere,
// and the promotion drops out of the plan. The primary stays, and the move is not forgotten.
func TestASwitchoverBesideABlockedResource(t *testing.T) {
	world := withDependent()
	world.Resources = 1
	play(t, world, func(s *stage) {
		primary, target, third := s.roles()
		keepOn := func(h *Host) event.Request {
			c := s.addressConfig()
			c.Locations = append(c.Locations, cluster.Location{ID: "r1-on", Resource: "r1", Node: h.name, Score: "1000"})
			return apply(c)
		}
		s.wish(s.leader(), keepOn(third))
		s.wish(s.leader(), event.Request{Transfer: &target.name})
		s.pass(6)
		s.holdNext("monitor", third, third, third)
		third.kill()
		third.start()
		s.await(3, "it is joining", func() bool { return s.member(third.index+1).State == cluster.NodeJoining })
		s.pass(4)
		s.holdRestart(target)
		s.wish(s.leader(), keepOn(target))
		s.wish(s.leader(), movePrimary(target))
		s.never(1, "the primary is demoted", func() bool { return !s.serving(primary) })
		s.release(target, "start")
		s.await(12, "the move is carried out", func() bool { return s.serving(target) })
		s.agent = nil
	})
}

// TestAFailoverAwaitsAFirstStart: the instance that has yet to start may have the newest data.
func TestAFailoverAwaitsAFirstStart(t *testing.T) {
	prefer := func(s *stage, h *Host) { // as if the others had lost their scores
		c := s.withoutNotifications()
		c.Locations = append(c.Locations, cluster.Location{ID: "lags", Resource: "p", Node: h.name, Role: "Promoted", Score: "100000"})
		s.wish(h.index+1, apply(c))
	}
	for name, fail := range map[string]func(s *stage, primary, third *Host) (starting *Host){
		"of a replica": func(s *stage, primary, third *Host) *Host {
			s.holdRestart(third)
			s.crash(primary.index + 1)
			return third
		},
		"of the former primary": func(s *stage, primary, _ *Host) *Host {
			s.holdRestart(primary)
			return primary
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, withDependent(), func(s *stage) {
				primary, stale, third := s.roles()
				s.wish(s.leader(), apply(s.withoutNotifications()))
				s.pass(2)
				starting := fail(s, primary, third)
				prefer(s, stale)
				s.never(8, "the stale copy is promoted", func() bool { return stale.agents.active["database"].promoted })
				s.release(starting, "start")
				s.await(10, "it is promoted afterwards", func() bool { return s.serving(stale) })
			})
		})
	}
}

// TestAFailoverPassesASecondStart, which hangs after the first one has failed.
func TestAFailoverPassesASecondStart(t *testing.T) {
	play(t, withDependent(), func(s *stage) {
		primary, second, _ := s.roles()
		c := s.addressConfig()
		c.Options = append(c.Options, attributes("retry", "start-failure-is-fatal", "false")...)
		s.wish(s.leader(), apply(c))
		s.holdRestart(primary)
		c = s.addressConfig()
		c.Options = append(c.Options, attributes("retry", "start-failure-is-fatal", "false")...)
		c.Locations = append(c.Locations, cluster.Location{ID: "next", Resource: "p", Node: second.name, Role: "Promoted", Score: "100000"})
		s.wish(s.leader(), apply(c))
		s.holdNext("start", primary)
		first := primary.running("start")
		first.result = primary.agents.effect(first.op, agentFails, first.peer)
		primary.agents.end(first)
		s.await(6, "the successor serves", func() bool { return s.serving(second) })
		s.agent = nil
	})
}

// TestAMoveThatCannotBeCarriedOut ends, and the primary stays.
func TestAMoveThatCannotBeCarriedOut(t *testing.T) {
	world := withDatabase()
	world.Resources = 1
	play(t, world, func(s *stage) {
		primary := s.settledPrimary()
		c := s.shape.config()
		c.FindResource("r1").Meta = attributes("off", "target-role", "Stopped")
		c.Orders = append(c.Orders, cluster.Order{ID: "needs", First: "r1", FirstAction: "start", Then: "p", ThenAction: "promote", Symmetrical: "false"})
		s.wish(s.leader(), apply(c))
		s.pass(3)
		s.wish(s.leader(), movePrimary(s.host(s.next(primary))))
		s.await(5, "the move ends", func() bool { return len(s.agreedState().Moves) == 0 })
		if s.primary() != primary {
			t.Errorf("%v: the primary has not stayed", s)
		}
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

// TestRepeatedNotificationsRestartNothing: a new leader repeats those of a recent promotion.
func TestRepeatedNotificationsRestartNothing(t *testing.T) {
	perhaps(t, withDependent(), 3, func(s *stage) {
		_, target, third := s.roles()
		s.wish(s.leader(), movePrimary(target))
		s.await(6, "the target serves", func() bool { return s.serving(target) })
		s.pass(0.5)
		told := s.notifications(third)
		s.wish(s.leader(), event.Request{Transfer: &s.host(s.next(s.leader())).name})
		s.pass(5)
		if got, want := told(), "post "+target.name; got != want {
			t.Errorf("%v: it was told %q, want %q", s, got, want)
		}
	})
}

// TestAPassedStartKeepsItsPrerequisite, which has to stop during a failover.
func TestAPassedStartKeepsItsPrerequisite(t *testing.T) {
	for name, reason := range map[string]func(*stage, *cluster.Config, *Host){
		"standby": func(s *stage, c *cluster.Config, h *Host) {
			onNode(c, h.name, "standby")
			s.wish(s.leader(), apply(*c))
		},
		"failure": func(_ *stage, _ *cluster.Config, h *Host) { h.agents.die("everywhere") },
	} {
		t.Run(name, func(t *testing.T) {
			world := withDependent()
			world.Clone = true
			perhaps(t, world, 3, func(s *stage) {
				primary, second, third := s.roles()
				c := s.addressConfig()
				for _, id := range []string{"c", "p"} {
					c.FindResource(id).Meta = append(c.FindResource(id).Meta, attributes(id+"-each", "interleave", "true")...)
				}
				c.Orders = append(c.Orders, cluster.Order{ID: "needs", First: "c", Then: "p", Kind: "Mandatory"})
				s.wish(s.leader(), apply(c))
				s.pass(2)
				s.holdRestart(third)
				s.onOperation = func(h *Host, op *event.Operation) {
					if h == third && op.Name == "everywhere" && op.Action == "stop" && h.running("start") != nil {
						t.Errorf("%v: the prerequisite is stopped under the start", s)
					}
				}
				reason(s, &c, third)
				s.pass(0.5)
				primary.agents.dieSilently("database")
				s.wish(s.leader(), movePrimary(second))
				s.pass(5)
				s.onOperation = nil
				s.release(third, "start")
				s.wish(s.leader(), apply(s.addressConfig()))
				s.pass(5)
			})
		})
	}
}
