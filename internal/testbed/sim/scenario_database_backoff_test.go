package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

// failPromotions lasts for two minutes.
func (s *stage) failPromotions(n int) {
	for range 1000 {
		s.agent = append(s.agent, agentTrouble{host: n - 1, action: "promote", fault: agentFails, until: s.now + 2*time.Minute})
	}
}

func TestFailedPromotionsBackOff(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		for host := range 3 {
			s.failPromotions(host + 1)
		}
		epoch := s.db.record.Epoch
		s.host(s.dbPrimary()).agents.die(databaseName)
		s.pass(119)
		if attempts := s.db.record.Epoch - epoch; attempts < 6 || attempts > 20 {
			s.t.Errorf("%v: %d promotions in two minutes", s, attempts)
		}
		s.awaitCommits(35, epoch)
		s.await(30, "all copies follow", func() bool { return s.serves() == "" })
		epoch = s.db.record.Epoch
		s.host(s.dbPrimary()).agents.die(databaseName)
		s.awaitCommits(3, epoch)
	})
}

func TestFailedPromotionsDelayNoOtherNode(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		for _, n := range []int{s.dbPrimary(), s.next(s.dbPrimary())} {
			s.failPromotions(n)
		}
		epoch := s.db.record.Epoch
		s.host(s.dbPrimary()).agents.die(databaseName)
		s.awaitCommits(10, epoch)
	})
}

func TestFailingNodesTakeTurns(t *testing.T) {
	for repaired := range 3 {
		play(t, replicated(3), func(s *stage) {
			c := s.shape.config()
			c.Locations = append(slices.Clone(c.Locations), cluster.Location{ID: "home", Resource: "p", Role: "Promoted", Node: "n1", Score: "100"})
			s.wish(1, apply(c))
			for host := range 3 {
				s.failPromotions(host + 1)
			}
			epoch := s.db.record.Epoch
			s.host(s.dbPrimary()).agents.die(databaseName)
			s.await(30, "all nodes have failed repeatedly", func() bool { return s.db.record.Epoch > epoch+7 })
			s.agent = slices.DeleteFunc(s.agent, func(x agentTrouble) bool { return x.host == repaired })
			s.awaitCommits(60, epoch)
			s.agent = nil
		})
	}
}
