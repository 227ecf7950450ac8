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

// disputeClock has a node report that its clock differs from the leader's, or that this has ended.
func (s *story) disputeClock(n int, node string, disputes bool) {
	problem := cluster.HostProblem{Code: cluster.ClocksApart, Severity: "error", Text: "the clocks are apart"}
	e := problem.Resolved(node)
	if disputes {
		e = problem.Event(node)
	}
	s.at(n, cluster.Command{Event: e})
}

func TestAClockThatIsBehindShiftsNothing(t *testing.T) {
	const day, behind = 24 * 3600, 3 * 3600
	s := begin(t)
	s.state.Format = cluster.Format
	s.run(day+21, "stop web a")
	s.run(day+25, "start web a")
	s.run(day+30-behind, "monitor one a")
	s.disputeClock(day+32-behind, "b", true)
	s.run(day+600-behind, "monitor one a")
	s.disputeClock(day+700, "b", false)
	all := Read(s.state, epoch, second(2*day), second(2*day), time.Time{}).Outages
	if len(all) != 1 || !all[0].Began.Equal(second(day+20)) || all[0].Took != 5*time.Second {
		t.Errorf("the outages are %+v", all)
	}
}

func TestALoneNodeCorrectsAtOnce(t *testing.T) {
	const ahead = 7200
	s := begin(t)
	s.state.Format = cluster.Format
	s.state.Members = s.state.Members[:1]
	s.run(ahead+100, "stop web a")
	s.run(ahead+102, "start web a")
	s.run(110, "monitor one a")
	s.run(112, "monitor web a", fails)
	s.run(116, "start web a")
	all := s.read().Outages
	if last := all[len(all)-1]; !last.Began.Equal(second(111)) || last.Took != 5*time.Second {
		t.Errorf("the outages are %+v", all)
	}
}

func TestTheEndOfADisputeCorrectsAtOnce(t *testing.T) {
	const ahead = 7200
	s := begin(t)
	s.state.Format = cluster.Format
	s.state.Members = append(s.state.Members, cluster.Member{Name: "c", State: cluster.NodeOnline})
	s.disputeClock(ahead+90, "b", true)
	s.disputeClock(ahead+90, "c", true)
	s.run(ahead+100, "stop web a")
	s.run(ahead+102, "start web a")
	s.disputeClock(110, "b", false)
	s.run(112, "monitor web a", fails)
	s.run(116, "start web a")
	all := s.read().Outages
	if last := all[len(all)-1]; !last.Began.Equal(second(111)) || last.Took != 5*time.Second {
		t.Errorf("the outages are %+v", all)
	}
}
