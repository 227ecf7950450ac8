package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// TestASickPrimaryIsRecovered: its monitor fails once, and its demotion succeeds. That ends the
// monitor, but not the failure. The primary is monitored again afterwards.
func TestASickPrimaryIsRecovered(t *testing.T) {
	for onFail, stops := range map[string]bool{"restart": true, "demote": false} {
		t.Run(onFail, func(t *testing.T) {
			perhaps(t, withDatabase(), 4, func(s *stage) {
				c := s.shape.config()
				operations := c.FindResource("database").Operations
				monitor := &operations[len(operations)-1] // of the promoted role
				monitor.Attrs = append(monitor.Attrs, cluster.NVPair{Name: "on-fail", Value: onFail})
				s.wish(s.leader(), apply(c))
				sick := s.host(s.settledPrimary())
				done := map[*Host][]string{}
				s.onOperation = func(h *Host, op *event.Operation) {
					if op.Name == "database" && op.Action != "notify" {
						done[h] = append(done[h], op.Action)
					}
					if op.Action == "demote" {
						s.agent = nil
					}
				}
				s.agent = append(s.agent, agentTrouble{host: sick.index, action: "monitor", fault: agentFails, until: s.now + time.Second})
				sick.daemonStep(event.ResourceNotice{Name: "database", Reason: "a test"})
				s.await(5, "an instance is promoted, and then monitored", func() bool {
					return slices.ContainsFunc(s.hosts, func(h *Host) bool {
						return strings.Contains(strings.Join(done[h], " "), "promote monitor")
					})
				})
				if slices.Contains(done[sick], "stop") != stops {
					t.Errorf("%v: its recovery was %v", s, done[sick])
				}
			})
		})
	}
}

// TestARecoveryWhileAllDisksStall: the stop after a failed demotion gives the role back. That is
// proposed again and again during the stall, and must not follow the grant of the next promotion.
func TestARecoveryWhileAllDisksStall(t *testing.T) {
	world := shape(2)
	world.Promotable = true
	perhaps(t, world, 6, func(s *stage) {
		n, c := s.settledPrimary(), s.shape.config()
		primary, promotions := s.host(n), s.stats["operation promote"]
		onNode(&c, s.host(s.next(n)).name, "standby") // so that the same instance is promoted again
		s.wish(n, apply(c))
		s.pass(5)
		s.onOperation = func(_ *Host, op *event.Operation) {
			if op.Name == "database" && op.Action == "stop" {
				s.onOperation = nil
				s.World.begin(Fault{Kind: "all disks stall", For: s.between(3*time.Second, 5*time.Second)})
			}
		}
		primary.agents.die("database")
		s.await(30, "an instance is promoted", func() bool { return s.stats["operation promote"] > promotions })
		s.pass(5)
		s.wish(n, apply(s.shape.config()))
	})
}

// TestAPromotionFailsInMaintenance: nothing recovers the instance, and it counts as promoted for
// safety. What is ordered after the promotion must not start on it.
func TestAPromotionFailsInMaintenance(t *testing.T) {
	world := withDatabase()
	world.After = afterPromotion
	play(t, world, func(s *stage) {
		s.settledPrimary()
		promoting, c := s.heldPromotion(), s.shape.config()
		s.pass(6)
		onNode(&c, promoting.name, "maintenance")
		s.wish(s.leader(), apply(c))
		s.never(30, "the dependent starts", func() bool { return len(s.truth.Owners("after")) > 0 })
		s.wish(s.leader(), apply(s.shape.config()))
		s.await(60, "it starts after the maintenance", func() bool { return len(s.truth.Owners("after")) > 0 })
	})
}

// TestAReplicaDiesWhileItsPromotionWaits: it is monitored until its promotion begins, however
// long the fencing of the former primary takes.
func TestAReplicaDiesWhileItsPromotionWaits(t *testing.T) {
	world := shape(3)
	world.Promotable, world.FenceTime = true, 15*time.Second
	play(t, world, func(s *stage) {
		primary := s.settledPrimary()
		s.crash(primary)
		s.await(30, "the fencing begins", func() bool { return s.leader() > 0 && s.agreedState().OpenFencing(s.host(primary).name) != nil })
		s.pass(1)
		for _, n := range []int{s.next(primary), s.next(s.next(primary))} {
			s.host(n).agents.die("database")
			s.await(2, "its death is noticed", func() bool { return s.member(n).HistoryOf("database").Newest().Failed() })
			s.pass(1)
		}
	})
}
