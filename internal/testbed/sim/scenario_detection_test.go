package sim

import (
	"testing"
	"time"

	"linuxha/internal/core/event"
)

// detect is the order to use another preset.
func (s *stage) detect(preset string) event.Request {
	c := s.shape.config()
	c.Detection.Preset = preset
	return apply(c)
}

// ownerFollows moves r1 to a host that does not lead, and returns that.
func (s *stage) ownerFollows() int {
	n := s.leader()%len(s.hosts) + 1
	s.wish(n, moveTo(s.host(n).name))
	s.await(20, "r1 has moved", func() bool { return s.runs("r1") == n })
	return n
}

// TestDetectionChanges: neither the change nor a crash of the leader after it disturbs a
// service on another host.
func TestDetectionChanges(t *testing.T) {
	for _, x := range [][2]string{{"fast", "normal"}, {"normal", "patient"}, {"fast", "patient"}, {"patient", "fast"}, {"normal", "extreme"}} {
		t.Run(x[0]+" to "+x[1], func(t *testing.T) {
			world := shape(3)
			world.Preset = x[0]
			play(t, world, func(s *stage) {
				n, since := s.ownerFollows(), s.boots()
				disturbed := func() bool { return s.runs("r1") != n }
				s.pass(2.7)
				s.wish(n, s.detect(x[1]))
				if x[1] == "patient" {
					s.shape.Preset = x[1] // recovery is judged by the slower one
				}
				s.never(15, "the change has disturbed r1", disturbed)
				s.noShots(since, 1, 2, 3)
				leader := s.leader()
				s.crash(leader)
				s.never(20, "the leader's crash has disturbed r1", disturbed)
				s.wish(n, s.detect(x[0]))
				s.boot(leader)
			})
		})
	}
}

// TestCutOffAsDetectionSlows: a host learns of the longer times, and nothing that it says from
// then on arrives. It has to give up by the lease that the others count.
func TestCutOffAsDetectionSlows(t *testing.T) {
	play(t, watchdogs(shape(3)), func(s *stage) {
		n, leader := s.ownerFollows(), s.leader()
		s.ask(s.host(leader), s.detect("patient"))
		s.until(time.Second, 10*time.Microsecond, func() bool { return s.host(n).daemon.state.Config.Detection.Preset == "patient" })
		s.isolate(n)
		s.await(60, "r1 runs elsewhere", func() bool { return s.runs("r1") > 0 && s.runs("r1") != n })
		s.wish(leader, s.detect("normal"))
		s.heal(n)
	})
}
