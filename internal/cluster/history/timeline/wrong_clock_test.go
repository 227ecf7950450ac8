package timeline

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestAWrongClockHidesNoLaterOutage(t *testing.T) {
	const year = 365 * 24 * 3600
	for name, offset := range map[string]int{"a year ahead": year, "two hours ahead": 7200, "without a setting": -50 * year} {
		s := begin(t)
		s.state.Format = cluster.Format
		s.run(21, "stop web a")
		s.run(25, "start web a")
		s.run(offset+100, "stop web a")
		s.run(offset+102, "start web a")
		s.run(111, "monitor one a")
		s.run(201, "monitor web a", fails)
		s.run(205, "start web a")
		all := s.read().Outages
		first, last := all[0], all[len(all)-1]
		if !first.Began.Equal(second(20)) || first.Took != 5*time.Second || !last.Began.Equal(second(200)) || last.Took != 5*time.Second {
			t.Errorf("after a clock %s, the outages are %+v", name, all)
		}
		if since := s.state.Facts.Service(s.state.Agreed().ServiceOf("web")).Since; !since.Equal(second(205)) {
			t.Errorf("after a clock %s, it serves since %s", name, since)
		}
	}
}
