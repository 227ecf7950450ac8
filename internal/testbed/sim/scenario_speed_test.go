package sim

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// TestOffAndGrantedAtOnce: the entry that confirms a host off also grants what it ran. Not
// before: the device takes a second, in which the grant stays with the lost host.
func TestOffAndGrantedAtOnce(t *testing.T) {
	play(t, slowDisk(shape(3)), func(s *stage) {
		lost := s.owner()
		s.crash(lost)
		s.await(30, "the host is confirmed off", func() bool {
			if s.leader() == 0 {
				return false
			}
			holders := s.host(s.leader()).daemon.state.GrantHolders("r1")
			off := s.member(lost).State == cluster.NodeFenced
			if len(holders) != 1 || (holders[0].Node == s.host(lost).name) == off {
				t.Fatalf("%v: n%d is %s, and r1 is granted to %v", s, lost, s.member(lost).State, holders)
			}
			return off
		})
	})
}

// TestNoWaitForWhoIsOff: what a fenced host ran starts without waiting for duplicates,
// whether the plan is made during the fencing or, as in a pair, after it.
func TestNoWaitForWhoIsOff(t *testing.T) {
	for _, world := range []Shape{shape(2), shape(3)} {
		play(t, world, func(s *stage) {
			var start *event.Operation
			s.onOperation = func(_ *Host, op *event.Operation) {
				if op.Name == "r1" && op.Action == "start" && start == nil {
					start = op
				}
			}
			s.crash(s.owner())
			s.await(60, "r1 starts elsewhere", func() bool { return start != nil })
			if !start.SkipDuplicateCheck {
				t.Errorf("%v: with %d nodes the start waits for a host that is off", s, world.Nodes)
			}
		})
	}
}

// TestTheLeaderTakesItsOwnRequestsAtOnce: they do not wait for its next heartbeat.
func TestTheLeaderTakesItsOwnRequestsAtOnce(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.pass(5)
		answered := false
		s.host(s.leader()).request(event.Request{Barrier: true}, func(event.Reply) { answered = true })
		if s.pass(0.01); !answered {
			t.Errorf("%v: no answer within a tenth of a heartbeat's interval", s)
		}
	})
}

// TestAPromotionFollowsTheFencingAtOnce: its grant is not asked for too early and refused.
func TestAPromotionFollowsTheFencingAtOnce(t *testing.T) {
	world := shape(3)
	world.Promotable, world.FenceTime = true, seconds(0.1)
	play(t, world, func(s *stage) {
		s.await(90, "an instance is promoted", func() bool { return s.primary() > 0 })
		lost, promoted := s.primary(), false
		s.onOperation = func(_ *Host, op *event.Operation) { promoted = promoted || op.Action == "promote" }
		s.crash(lost)
		s.await(30, "the host is confirmed off", func() bool { return s.leader() > 0 && s.member(lost).Off() })
		s.await(0.4, "another instance is promoted", func() bool { return promoted })
	})
}
