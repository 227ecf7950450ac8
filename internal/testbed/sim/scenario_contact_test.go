package sim

import (
	"testing"
	"time"

	"linuxha/internal/core/event"
)

// TestQuorumReturnsWhileStopping: what a node has not come to stop is still monitored.
func TestQuorumReturnsWhileStopping(t *testing.T) {
	play(t, noFencing(shape(3)), func(s *stage) {
		n := s.runs("g1")
		s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentSlow, until: s.now + seconds(40)})
		s.isolate(n)
		s.begins("stop")
		s.heal(n)
		s.pass(40)
		watched := false
		s.onOperation = func(_ *Host, op *event.Operation) { watched = watched || op.Name == "g1" && op.Interval > 0 }
		s.await(15, "g1 is monitored", func() bool { return watched })
	})
}

// TestALeaderThatIsAlwaysLate: it decides nothing meanwhile, but a majority confirms it, so
// nobody stops a service for want of contact.
func TestALeaderThatIsAlwaysLate(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.onOperation = func(h *Host, op *event.Operation) {
			if op.Action == "stop" {
				t.Errorf("%v: %s stops %s", s, h.name, op.Name)
			}
		}
		leader := s.host(s.leader())
		for range 6 {
			leader.awake = s.now + 700*time.Millisecond
			s.pass(1.25)
		}
		s.pass(3)
		s.onOperation = nil
	})
}
