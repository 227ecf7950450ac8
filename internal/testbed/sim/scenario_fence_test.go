package sim

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// TestConfirmedWhileAFormerLeaderCalls: a leader is cut off while the device works on
// its slow call for a node that is lost. People cut that node's power, tell the next
// leader, and boot the node: it takes part when the call can hit it no more.
func TestConfirmedWhileAFormerLeaderCalls(t *testing.T) {
	play(t, shape(5), func(s *stage) {
		l := s.leader()
		n := l%5 + 1
		s.devices[0].slow = s.now + time.Hour
		s.crash(n)
		s.await(20, "the device is called", func() bool { return len(s.host(l).calls) > 0 })
		s.devices[0].slow, s.devices[0].apart = 0, map[int]bool{}
		for i := range s.hosts {
			s.devices[0].apart[i] = i != l-1
		}
		s.isolate(l)
		s.await(10, "another one leads", func() bool { return s.leader() > 0 && s.leader() != l })
		if r := s.wish(s.leader(), event.Request{Confirm: s.host(n).name}); r.Err != nil {
			t.Errorf("%v: confirm: %v", s, r.Err)
		}
		s.boot(n)
		admitted := func() bool { m := s.member(n); return m != nil && m.Incarnation.Boot == s.host(n).bootID() }
		s.never(20, "it takes part though it may be shot", func() bool { return admitted() && len(s.host(l).calls) > 0 })
		s.await(15, "it takes part", admitted)
		s.heal(l)
	})
}

// TestNoSupplyIsSwitchedOnLate: the survivor of a pair dies before it has switched the other's
// two supplies on again, and people do that. What is left of its order must not be carried out
// later, when it could fall between the two calls of the next fencing.
func TestNoSupplyIsSwitchedOnLate(t *testing.T) {
	world := shape(2)
	world.Supplies, world.FenceTime = true, seconds(5)
	play(t, world, func(s *stage) {
		s.crash(2)
		s.await(60, "n2 is to be switched on", func() bool { return s.leader() == 1 && s.host(1).daemon.state.OpenOn("n2") != nil })
		s.crash(1)
		s.host(2).repower()
		s.boot(1, 2)
		s.await(30, "n2 is back", func() bool { return s.leader() > 0 && s.member(2).State == cluster.NodeOnline })
		s.host(2).supplies[1] = false
		s.never(30, "a supply of n2 is switched on", func() bool { return s.host(2).supplies[1] })
	})
}
