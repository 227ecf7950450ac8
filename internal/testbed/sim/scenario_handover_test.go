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

func movePrimary(h *Host) event.Request {
	return event.Request{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "p", Node: h.name}}}}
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
