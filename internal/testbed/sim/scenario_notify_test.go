package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Notifications survive the end of the transition that should have sent them (SAFETY.md#operations-in-progress).

// withDatabase is a world of three nodes with a promotable clone and no other service.
func withDatabase() Shape {
	world := shape(3)
	world.Resources, world.Group, world.Promotable = 0, 0, true
	return world
}

// settledPrimary waits until all services run, and returns the host of the promoted instance.
func (s *stage) settledPrimary() int {
	s.t.Helper()
	s.await(90, "all services run", func() bool { return s.serves() == "" })
	s.pass(5)
	return s.primary()
}

// holdNext makes the next such operation on each of the hosts hang, until release or its timeout.
func (s *stage) holdNext(action string, hosts ...*Host) {
	for _, h := range hosts {
		s.agent = append(s.agent, agentTrouble{host: h.index, action: action, fault: agentHangs, until: s.now + time.Minute})
	}
}

// running returns an operation that an agent on the host is carrying out, or nil.
func (h *Host) running(action string) *agentRun {
	for _, r := range h.agents.runs {
		if r.op.Action == action && !r.ended {
			return r
		}
	}
	return nil
}

// release lets a hanging operation succeed.
func (s *stage) release(h *Host, action string) {
	s.t.Helper()
	r := h.running(action)
	if r == nil {
		s.t.Fatalf("%v: no %s is in flight on %s", s, action, h.name)
	}
	r.result = h.agents.effect(r.op, agentWell, r.peer)
	h.agents.end(r)
}

// heldPromotion lets the primary fail, and returns the host on which the next promotion hangs.
func (s *stage) heldPromotion() *Host {
	s.t.Helper()
	s.holdNext("promote", s.hosts...)
	s.host(s.primary()).agents.die("database")
	at := 0
	s.await(30, "a promotion begins", func() bool {
		at = slices.IndexFunc(s.hosts, func(h *Host) bool { return h.running("promote") != nil })
		return at >= 0
	})
	s.agent = nil
	return s.hosts[max(at, 0)]
}

// TestNotificationQueuedAtAbort: one node is at its action limit when a promotion ends, so its
// post-notification is still queued when the transition is aborted. The next one sends it.
func TestNotificationQueuedAtAbort(t *testing.T) {
	world := withDatabase()
	world.Resources = 1
	play(t, world, func(s *stage) {
		c := s.shape.config()
		c.Options = append(c.Options, attributes("limit", "node-action-limit", "1")...)
		s.wish(s.leader(), apply(c))
		s.settledPrimary()
		promoted := s.heldPromotion()
		busy := s.hosts[(promoted.index+1)%3]
		s.holdNext("monitor", busy)
		s.wish(s.leader(), event.Request{Refresh: &cluster.HistoryForget{Node: busy.name, Resource: "r1"}})
		s.pass(1)
		s.release(promoted, "promote")
		s.pass(0.1)
		c.Options = append(c.Options, attributes("other", "cluster-recheck-interval", "1h")...)
		s.wish(s.leader(), apply(c))
		s.pass(1)
		s.release(busy, "monitor")
		s.pass(5)
		s.truth.Settled(s.now)
	})
}

// TestNotificationRefusedAtAbort: a promotion ends while its leader is suspended. The transition is
// aborted when that goes on, and the nodes refuse the post-notification until they have quorum again.
func TestNotificationRefusedAtAbort(t *testing.T) {
	world := noFencing(withDatabase())
	world.Resources, world.NoQuorum = 1, "freeze"
	for leader := 1; leader <= 3; leader++ { // one of them is promoted
		perhaps(t, world, 2, func(s *stage) {
			s.settledPrimary()
			s.wish(s.leader(), event.Request{Transfer: &s.host(leader).name})
			s.pass(3)
			promoted, a := s.heldPromotion(), s.next(leader)
			s.isolate(leader)
			s.cut(a, s.next(a), 1)
			s.pass(2)
			s.release(promoted, "promote")
			s.pass(8)
			s.heal(leader) // the others do not hear each other, so that it stays the leader
			s.pass(1)
			s.cut(a, s.next(a), -1)
			s.pass(10)
			s.truth.Settled(s.now)
		})
	}
}

// TestBlockedInstanceIsOwedNoNotification: an instance that could not be stopped is blocked, and gets
// no notifications. That holds for a promotion that began then, even if it ends after the cleanup.
func TestBlockedInstanceIsOwedNoNotification(t *testing.T) {
	play(t, noFencing(withDatabase()), func(s *stage) {
		blocked := s.host(s.settledPrimary()%3 + 1)
		for _, action := range []string{"monitor", "stop"} {
			s.agent = append(s.agent, agentTrouble{host: blocked.index, action: action, fault: agentFails, until: s.now + time.Minute})
		}
		s.await(20, "its stop fails", func() bool { return len(s.agent) == 0 })
		s.pass(2)
		promoted := s.heldPromotion()
		s.wish(s.leader(), event.Request{Refresh: &cluster.HistoryForget{Node: blocked.name}})
		s.pass(0.1)
		s.release(promoted, "promote")
		s.pass(5)
		s.truth.Settled(s.now)
	})
}

// TestPromotionAfterAnEarlierFailure: a failed instance is restarted and promoted, and the promotion
// has yet to be notified when the next plan is made. That plan must not recover the earlier
// failure again, which would make it drop the notifications.
func TestPromotionAfterAnEarlierFailure(t *testing.T) {
	play(t, withDatabase(), func(s *stage) {
		primary := s.settledPrimary()
		other := s.host(primary%3 + 1)
		if other.leads() {
			other = s.host((primary+1)%3 + 1)
		}
		s.holdNext("monitor", other) // a restarted daemon is joining until its probes have ended
		other.kill()
		other.start()
		s.await(5, "it is joining", func() bool { return s.member(other.index+1).State == cluster.NodeJoining })
		s.host(6 - primary - (other.index + 1)).agents.die("database") // no intact replica is left
		promoted := s.heldPromotion()
		s.apply("")
		s.pass(1)
		s.release(promoted, "promote")
		s.pass(1)
		s.release(other, "monitor")
		s.pass(5)
		s.truth.Settled(s.now)
	})
}

// TestASlowNotificationIsNotRepeated, however often the transition is aborted meanwhile.
func TestASlowNotificationIsNotRepeated(t *testing.T) {
	world := withDatabase()
	world.Resources = 1
	play(t, world, func(s *stage) {
		s.settledPrimary()
		promoted := s.heldPromotion()
		s.pass(1)
		told := 0
		s.onOperation = func(h *Host, op *event.Operation) {
			if h == promoted && op.TellsOf() == "promote" {
				told++
			}
		}
		s.holdNext("notify", promoted)
		s.release(promoted, "promote")
		for i := range 4 {
			s.pass(1)
			c := s.shape.config()
			c.Options = append(c.Options, attributes("other", "cluster-recheck-interval", fmt.Sprint(i+1, "h"))...)
			s.wish(s.leader(), apply(c))
		}
		s.pass(1)
		s.agent = nil
		s.release(promoted, "notify")
		s.pass(5)
		if s.onOperation = nil; told < 1 || told > 2 {
			s.t.Errorf("%v: it was told %d times", s, told)
		}
	})
}

// TestADaemonRestartAnnouncesNoPromotion: until the primary's node has reported, a plan would replace it.
func TestADaemonRestartAnnouncesNoPromotion(t *testing.T) {
	play(t, withDatabase(), func(s *stage) {
		primary := s.settledPrimary()
		s.onOperation = func(h *Host, op *event.Operation) {
			if op.Action == "notify" {
				t.Errorf("%v: %s is notified", s, h.name)
			}
		}
		s.host(primary).daemonStep(event.Stopping{Restart: true})
		s.pass(10)
		s.onOperation = nil
	})
}

// TestASlowReportDisturbsNothing: a probe hangs after a daemon has restarted, on the node of the
// primary, or on every node that runs an instance of a clone.
func TestASlowReportDisturbsNothing(t *testing.T) {
	for _, x := range []struct {
		name, after string
		holders     int
	}{
		{"a primary", afterPromotion, 1},
		{"a clone's only instance", afterStart, 1},
		{"both instances of a clone", afterStart, 2},
	} {
		t.Run(x.name, func(t *testing.T) {
			world := withDatabase()
			world.After, world.Clone = x.after, x.after == afterStart
			play(t, world, func(s *stage) {
				holders := []int{s.settledPrimary()}
				if world.Clone {
					holders = []int{s.next(holders[0]), s.next(s.next(holders[0]))}[:x.holders]
				}
				s.configure(func(c *cluster.Config) {
					for i, h := range s.hosts {
						banned := cluster.Location{ID: "not-" + h.name, Node: h.name, Score: "-INFINITY"}
						switch {
						case slices.Contains(holders, i+1):
							banned.Resource = "after"
						case world.Clone:
							banned.Resource = c.Orders[len(c.Orders)-1].First
						default:
							continue
						}
						c.Locations = append(c.Locations, banned)
					}
				})
				s.pass(10)
				s.onOperation = func(h *Host, op *event.Operation) {
					if op.Action != "monitor" {
						t.Errorf("%v: %s of %s on %s", s, op.Action, op.Name, h.name)
					}
				}
				for _, n := range holders {
					s.host(n).daemonStep(event.Stopping{Restart: true})
					s.holdNext("monitor", s.host(n))
					s.await(10, "the daemon joins", func() bool { return s.member(n).State == cluster.NodeJoining })
				}
				s.never(17, "one has reported", func() bool {
					return slices.ContainsFunc(holders, func(n int) bool { return s.member(n).State != cluster.NodeJoining })
				})
				for _, n := range holders {
					s.release(s.host(n), "monitor")
				}
				s.pass(5)
				s.onOperation = nil
				s.configure(func(c *cluster.Config) { c.Locations = world.config().Locations })
			})
		})
	}
}

// A promotion ends while the plan wants to undo it, and cannot: the demotion follows the start of a
// service that a detached node still holds. When that wish is withdrawn, the notification is still due.
func TestANotificationOutlastsABlockedPlan(t *testing.T) {
	world := withDatabase()
	world.Nodes, world.Resources = 4, 1
	play(t, world, func(s *stage) {
		s.settledPrimary()
		detached := s.runs("r1")
		apart := func() cluster.Config {
			c := s.shape.config()
			c.Locations = append(c.Locations, cluster.Location{ID: "apart", Resource: "p", Node: s.host(detached).name, Score: "-INFINITY"})
			return c
		}
		s.wish(s.leader(), apply(apart()))
		s.pass(10)
		s.configure(func(c *cluster.Config) { onNode(c, s.host(detached).name, "maintenance") })
		s.pass(2)
		s.leave(detached)
		s.await(15, "the daemon ends", s.ended(detached))
		s.pass(3)
		s.wish(s.leader(), apply(apart()))
		s.wish(s.leader(), event.Request{Refresh: &cluster.HistoryForget{Resource: "r1"}})
		s.pass(5)

		promoted := s.heldPromotion()
		c := apart()
		c.Orders = append(c.Orders, cluster.Order{ID: "late", First: "r1", Then: "p", ThenAction: "demote", Symmetrical: "false"})
		c.FindResource("p").Meta = append(attributes("no-primary", "target-role", "Unpromoted"), c.FindResource("p").Meta...)
		s.wish(s.leader(), apply(c))
		s.pass(2)
		s.release(promoted, "promote")
		s.pass(5)
		if p := promoted.agents.active["database"]; p == nil || !p.promoted {
			t.Fatalf("%v: the demotion was not blocked", s)
		}
		s.wish(s.leader(), apply(apart()))
		s.pass(5)
		s.truth.Settled(s.now)
		s.begin(detached)
		s.wish(s.leader(), apply(s.shape.config()))
	})
}
