package sim

import (
	"testing"
	"time"

	"linuxha/internal/cluster/history/timeline"
)

func TestAMoveThatLosesQuorumIsUnplanned(t *testing.T) {
	play(t, noFencing(oneService(3)), func(s *stage) {
		source := s.runs("r1")
		target := s.host(s.next(source))
		s.holdNext("start", target)
		s.wish(source, moveTo(target.name))
		s.begins("start")
		s.agent = nil
		for n := range s.hosts {
			s.isolate(n + 1)
		}
		s.pass(5)
		s.release(target, "start")
		s.pass(55)
		for n := range s.hosts {
			s.heal(n + 1)
		}
		s.pass(30)
		got := timeline.Availabilities(s.agreedState(), epoch, epoch.Add(s.now), time.Time{})[0]
		if got.Unplanned.Total < 50*time.Second || got.Planned.Total > 10*time.Second {
			t.Errorf("%v: planned %v, unplanned %v", s, got.Planned.Total, got.Unplanned.Total)
		}
	})
}
