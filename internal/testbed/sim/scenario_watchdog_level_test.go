package sim

import (
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// twoSupplies has watchdogs, and a fence device for each of a host's two power supplies.
func twoSupplies(call float64) Shape {
	x := oneService(3)
	x.Supplies, x.Watchdog, x.FenceTime = true, true, seconds(call)
	return x
}

// isolateSettledOwner returns the isolated host, which does not lead.
func (s *stage) isolateSettledOwner() int {
	n := s.ownerFollows()
	s.pass(1)
	s.isolate(n)
	return n
}

func (s *stage) alarmed(severity, text string) func() bool {
	return func() bool {
		return slices.ContainsFunc(s.agreedState().Events, func(e cluster.Event) bool {
			return e.Kind == "alarm" && e.Severity == severity && strings.Contains(e.Text, text)
		})
	}
}

// TestTheWatchdogWaitsForTheSecondSupply: its time is over when one of two power supplies is off.
// If that ended the fencing, nothing would switch the supply on again.
func TestTheWatchdogWaitsForTheSecondSupply(t *testing.T) {
	play(t, twoSupplies(1), func(s *stage) {
		n := s.isolateSettledOwner()
		victim := s.host(n)
		s.await(30, "the first device is called", func() bool { return s.leader() > 0 && len(s.host(s.leader()).calls) > 0 })
		s.shape.FenceTime = seconds(9)
		s.await(5, "a supply is off", func() bool { return victim.supplies[0] != victim.supplies[1] })
		s.await(90, "both are switched on again", func() bool { return s.stats["supply switched on"] == 2 })
		s.shape.FenceTime = seconds(1)
		s.heal(n)
	})
}

// TestTheWatchdogOvertakesTheFirstSupply: the failover does not wait, and the administrator is told.
func TestTheWatchdogOvertakesTheFirstSupply(t *testing.T) {
	play(t, twoSupplies(9), func(s *stage) {
		n := s.isolateSettledOwner()
		s.await(12, "there is an alarm", s.alarmed("error", "check its power supplies"))
		s.await(1, "the service runs", s.served)
		s.pass(10)
		s.heal(n)
		s.await(10, "its return is explained", s.alarmed("warning", "it resets itself now"))
	})
}

// TestTheWatchdogsWaitIsNoPartOfTheStart in the stages of a failover.
func TestTheWatchdogsWaitIsNoPartOfTheStart(t *testing.T) {
	x := noFencing(oneService(3))
	x.Watchdog = true
	play(t, x, func(s *stage) {
		n := s.isolateSettledOwner()
		start := func() int {
			return slices.IndexFunc(s.agreedState().Events, func(e cluster.Event) bool { return e.Stage == "start" })
		}
		if s.await(30, "the failover is over", func() bool { return start() >= 0 }); start() >= 0 {
			if took := s.agreedState().Events[start()].Took; took >= s.shape.watchdogTimeout() {
				s.t.Errorf("%v: the start took %v", s, took)
			}
		}
		s.heal(n)
	})
}
