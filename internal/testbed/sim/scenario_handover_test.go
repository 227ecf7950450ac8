package sim

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// withDependent has a promotable clone with notifications, and a resource that follows its promotion.
func withDependent() Shape {
	world := withDatabase()
	world.After = afterPromotion
	return world
}

// addressConfig keeps the dependent with the promoted instance, like a virtual IP.
func (s *stage) addressConfig() cluster.Config {
	c := s.shape.config()
	c.Colocations = append(c.Colocations, cluster.Colocation{ID: "with", Resource: "after", With: "p", WithRole: "Promoted", Score: cluster.Infinity})
	return c
}

func (s *stage) primaryWithAddress() int {
	s.wish(s.leader(), apply(s.addressConfig()))
	s.pass(5)
	return s.settledPrimary()
}

// promotedOn reports whether an instance is promoted on a host, and the dependent runs.
func (s *stage) promotedOn(n int) bool {
	p := s.host(n).agents.active["database"]
	return p != nil && p.promoted && len(s.truth.Owners("after")) > 0 && s.host(n).running("promote") == nil
}

// holdRestart lets a replica die, and returns once its next start hangs.
func (s *stage) holdRestart(n int) {
	s.holdNext("start", s.host(n))
	s.host(n).agents.die("database")
	s.await(10, "the replica's start begins", func() bool { return s.host(n).running("start") != nil })
	s.pass(0.6)
}

// awaitHandover waits until the dependent has been started after a promotion on one of the hosts.
func (s *stage) awaitHandover(limit float64, hosts ...int) {
	s.t.Helper()
	promoted, followed := false, false
	s.onOperation = func(h *Host, op *event.Operation) {
		for _, n := range hosts {
			promoted = promoted || op.Action == "promote" && h == s.host(n)
		}
		followed = followed || promoted && op.Action == "start" && op.Name == "after"
	}
	s.await(limit, "the dependent starts after the promotion", func() bool { return followed })
	s.onOperation = nil
}

func movePrimary(h *Host) event.Request {
	return event.Request{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "p", Node: h.name}}}}
}

// TestASwitchoverPassesASlowStart: a third instance is starting when the move is asked for. It is
// notified once it has started, and a later plan does not take the promotion for unfinished.
func TestASwitchoverPassesASlowStart(t *testing.T) {
	perhaps(t, withDependent(), 4, func(s *stage) {
		primary := s.primaryWithAddress()
		target, third := s.next(primary), s.next(s.next(primary))
		s.holdRestart(third)
		s.wish(s.leader(), movePrimary(s.host(target)))
		s.awaitHandover(4, target)
		s.onOperation = func(_ *Host, op *event.Operation) {
			if op.Name == "after" && op.Action == "stop" {
				t.Errorf("%v: the dependent is stopped again", s)
			}
		}
		s.wish(s.leader(), apply(s.addressConfig())) // makes another plan
		s.pass(1)
		s.release(s.host(third), "start")
		s.pass(5)
		s.onOperation = nil
	})
}

// TestAPromotionFollowsTheDemotionAtOnce: the dependent's stop on the primary's node is not mistaken
// for the demotion. The grant would be refused, and be asked for again only a second later.
func TestAPromotionFollowsTheDemotionAtOnce(t *testing.T) {
	perhaps(t, withDependent(), 4, func(s *stage) {
		primary := s.primaryWithAddress()
		target := s.host(s.next(primary))
		s.wish(s.leader(), movePrimary(target))
		s.await(2, "the primary is demoted", func() bool { return !s.host(primary).agents.active["database"].promoted })
		s.await(0.4, "the promotion begins", func() bool { return target.running("promote") != nil || target.agents.active["database"].promoted })
	})
}

// TestASwitchoverAwaitsItsTarget: the primary serves until the instance that follows it has started.
func TestASwitchoverAwaitsItsTarget(t *testing.T) {
	perhaps(t, withDependent(), 4, func(s *stage) {
		primary := s.primaryWithAddress()
		target := s.next(primary)
		s.holdRestart(target)
		s.wish(s.leader(), movePrimary(s.host(target)))
		s.never(3, "the primary is demoted", func() bool { return !s.promotedOn(primary) })
		s.release(s.host(target), "start")
		s.await(10, "the move is carried out", func() bool { return s.promotedOn(target) })
	})
}

// TestAFailoverPassesTheFormerPrimary: its restart hangs, as one may that needs a new copy of the data.
func TestAFailoverPassesTheFormerPrimary(t *testing.T) {
	perhaps(t, withDependent(), 4, func(s *stage) {
		primary := s.primaryWithAddress()
		s.holdNext("start", s.host(primary))
		s.host(primary).agents.dieSilently("database")
		s.wish(s.leader(), movePrimary(s.host(s.next(primary)))) // as if its failure had cost it its score
		s.awaitHandover(4, s.next(primary))
		s.await(10, "the former primary is started afterwards", func() bool {
			r := s.host(primary).running("start")
			return r != nil || s.host(primary).agents.active["database"] != nil
		})
		s.agent = nil
	})
}

// TestAPostponedStartIsNotForgotten: the promotion hangs, as one may that waits for a replica.
func TestAPostponedStartIsNotForgotten(t *testing.T) {
	play(t, withDependent(), func(s *stage) {
		c := s.addressConfig()
		c.FindResource("p").Meta = attributes("p-meta", "promotable", "true") // a notification would wait for the promotion
		s.wish(s.leader(), apply(c))
		s.pass(5)
		primary := s.settledPrimary()
		former, target := s.host(primary), s.host(s.next(primary))
		s.holdNext("promote", target)
		former.agents.dieSilently("database")
		s.wish(s.leader(), movePrimary(target))
		s.await(4, "the promotion begins", func() bool { return target.running("promote") != nil })
		s.await(7, "the former primary starts", func() bool { return former.agents.active["database"] != nil })
		s.release(target, "promote")
	})
}

// TestACleanupDuringAHandover: a running replica looks as if it had to start, but is owed its notification.
func TestACleanupDuringAHandover(t *testing.T) {
	perhaps(t, withDependent(), 4, func(s *stage) {
		primary := s.primaryWithAddress()
		target, third := s.host(s.next(primary)), s.host(s.next(s.next(primary)))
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
	})
}
