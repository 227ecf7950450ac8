package heartbeat

import (
	"testing"
	"time"
)

func TestSilenceCountsFromArrival(t *testing.T) {
	for name, c := range map[string]struct{ age, late, left time.Duration }{
		"it has waited":          {age: 70 * ms, left: 930 * ms},
		"the wall clock was set": {age: time.Hour, left: 900 * ms},
		"this node ran late":     {age: 70 * ms, late: 300 * ms, left: time.Second},
	} {
		s := newScript(t)
		s.beats(time.Second, 1, 1)
		now, p := s.now+c.late, s.packet(1)
		s.d.Turn(now, s.now)
		s.d.Received(now, 0, &p)
		s.d.Backdate(now, 0, p.Node, c.age)
		if left := s.d.Deadline(now) - now; left != c.left {
			t.Errorf("%s: lost in %v, want %v", name, left, c.left)
		}
	}
}
