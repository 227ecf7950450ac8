package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/sim/truth"
)

// The scenarios here need a database to recover while the cluster is busy, or avoids a node.

// TestFailoverDoesNotWaitForOtherServices: the start of an unrelated resource hangs.
func TestFailoverDoesNotWaitForOtherServices(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		c, epoch := s.shape.config(), s.db.record.Epoch
		c.Resources = append(c.Resources, primitive("other"))
		s.truth.Declare(truth.Service{Name: "other"})
		s.onOperation = func(h *Host, op *event.Operation) {
			if op.Name == "other" && op.Action == "start" {
				s.holdNext("start", h)
				s.onOperation = nil
			}
		}
		s.wish(1, apply(c))
		s.await(5, "the start begins", func() bool { return s.onOperation == nil })
		s.host(s.dbPrimary()).agents.die(databaseName)
		s.awaitCommits(3, epoch)
		if !s.changing() {
			t.Errorf("%v: the start did not hang", s)
		}
	})
}

// TestOnlyCopyKeepsCrashing: a crash loop delays the one node that can be promoted, and does not ban it.
func TestOnlyCopyKeepsCrashing(t *testing.T) {
	world := replicated(3)
	world.Witness = true
	play(t, world, func(s *stage) {
		primary := s.dbPrimary()
		s.db.blocked[s.host(3-primary).name]++
		s.pass(5)
		for range 4 {
			epoch := s.db.record.Epoch
			s.host(primary).agents.die(databaseName)
			s.awaitCommits(15, epoch)
		}
		clear(s.db.blocked)
	})
}

// TestFailedPromotionIsRepeated: the failed candidate may have committed alone, so it is needed.
func TestFailedPromotionIsRepeated(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		play(t, replicated(nodes), func(s *stage) {
			epoch, primary := s.db.record.Epoch, s.dbPrimary()
			s.onOperation = func(h *Host, op *event.Operation) {
				if op.Action == "promote" {
					s.agent = append(s.agent, agentTrouble{host: h.index, action: "promote", fault: agentFails, until: s.now + time.Second})
					s.onOperation = nil
				}
			}
			s.crash(primary)
			s.awaitCommits(15, epoch+1)
		})
	}
}

// TestAvoidedNodeIsPromoted: a node that was fenced three times has the only current copy.
func TestAvoidedNodeIsPromoted(t *testing.T) {
	world := replicated(3)
	world.Witness = true
	play(t, world, func(s *stage) {
		primary := s.dbPrimary()
		s.db.blocked[s.host(3-primary).name]++
		s.pass(5)
		for range 4 {
			epoch := s.db.record.Epoch
			s.crash(primary)
			s.await(30, "it is fenced", func() bool { return s.member(primary).State == cluster.NodeFenced })
			s.boot(primary)
			s.awaitCommits(20, epoch)
		}
		clear(s.db.blocked)
	})
}

// TestStandbyOfThePrimary: the role moves before the instance stops, also with only two nodes.
func TestStandbyOfThePrimary(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		play(t, replicated(nodes), func(s *stage) {
			epoch := s.db.record.Epoch
			s.wish(1, standby(s.host(s.dbPrimary()).name))
			s.awaitCommits(3, epoch)
		})
	}
}

// TestDatabaseAfterAClusterStop: all instances stop at once, in whatever order the sets follow.
func TestDatabaseAfterAClusterStop(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		epoch := s.db.record.Epoch
		s.administer(Fault{Kind: "stop cluster", For: 20 * time.Second}, s.host(1))
		s.awaitCommits(30, epoch)
		if s.stats["order rewind"] > 0 {
			t.Errorf("%v: a copy was rewound", s)
		}
	})
}

// TestEmptiedReplicaIsRebuilt: it returns without its data, and later takes over.
func TestEmptiedReplicaIsRebuilt(t *testing.T) {
	play(t, replicated(2), func(s *stage) {
		primary, epoch := s.dbPrimary(), s.db.record.Epoch
		s.crash(s.next(primary))
		s.host(s.next(primary)).server().Wipe()
		s.boot(s.next(primary))
		s.await(60, "it confirms commits again", func() bool { return s.stats["order rebuild"] > 1 && s.well() == "" && s.voters() == 2 })
		s.pass(3)
		s.crash(primary)
		s.awaitCommits(15, epoch)
	})
}

// TestADeadServerKeepsItsGrant: in a crash loop, no restart is planned. Quorum is lost between the
// demotion and the stop, and a seal starts the server.
func TestADeadServerKeepsItsGrant(t *testing.T) {
	play(t, replicated(2), func(s *stage) {
		for range 4 {
			epoch := s.db.record.Epoch
			s.host(s.dbPrimary()).agents.die(databaseName)
			s.awaitCommits(15, epoch)
			s.pass(3)
		}
		epoch, primary := s.db.record.Epoch, s.dbPrimary()
		s.when(stepReplicates, 0, 2, func(*Host) { s.World.crash(s.host(s.next(primary)), 5*time.Second) })
		s.host(primary).agents.die(databaseName)
		s.awaitCommits(60, epoch)
	})
}

// TestAReportKeepsTheGrantOfADeadServer: the primary dies while its node is lost, and cannot be fenced.
func TestAReportKeepsTheGrantOfADeadServer(t *testing.T) {
	world := replicated(3)
	world.Fencing = false
	play(t, world, func(s *stage) {
		epoch, primary := s.db.record.Epoch, s.dbPrimary()
		s.isolate(primary)
		s.host(primary).agents.die(databaseName)
		s.pass(2)
		s.heal(primary)
		s.onOperation = func(h *Host, op *event.Operation) {
			if op.Action == "demote" && s.agreedState().GrantFor(databaseName, h.name) == nil {
				t.Errorf("%v: a seal may follow this demotion, but %s has no grant", s, h.name)
			}
		}
		s.awaitCommits(60, epoch)
	})
}

// TestAServerStoppedByHandLosesItsGrant: no stop follows while it is unmanaged, and the grant would block a shutdown.
func TestAServerStoppedByHandLosesItsGrant(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		replica, c := s.host(s.next(s.dbPrimary())), s.shape.config()
		clone := &c.Resources[slices.IndexFunc(c.Resources, func(r cluster.Resource) bool { return r.Kind == cluster.Clone })]
		clone.Meta = append(clone.Meta, attributes("by-hand", "is-managed", "false")...)
		s.wish(1, apply(c))
		s.pass(2)
		replica.agents.die(databaseName)
		s.await(30, "the grant ends", func() bool { return s.agreedState().GrantFor(databaseName, replica.name) == nil })
		s.wish(1, apply(s.shape.config()))
	})
}
