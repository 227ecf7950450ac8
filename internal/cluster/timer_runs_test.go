package cluster

import (
	"testing"
	"time"
)

func TestTimerRuns(t *testing.T) {
	unit := func(id string) Resource {
		return Resource{ID: id, Kind: Primitive, Agent: Agent{Class: "systemd", Type: id + ".timer"}}
	}
	everywhere := Resource{ID: "all", Kind: Clone, Children: []Resource{unit("rotate")}}
	s := &State{Format: FormatTimerRuns, Members: []Member{{Name: "a"}, {Name: "b"}}}
	s = s.WithConfig(Config{Resources: []Resource{unit("bill"), everywhere}})
	a, b := s.Member("a"), s.Member("b")
	report := func(m *Member, runs map[string]TimerRuns) {
		for _, c := range ReportTimerRuns(s, m, runs) {
			m.changeAttribute(c.Attribute)
		}
	}
	early, late := time.Unix(100, 0).UTC(), time.Unix(200, 0).UTC()
	report(a, map[string]TimerRuns{"bill": {"bill.timer": late}, "rotate": {"rotate.timer": late}})
	report(b, map[string]TimerRuns{"bill": {"bill.timer": early}})
	a.Attributes = a.lastingAttributes()
	report(a, nil) // After its boot, the node has not probed the timer yet.
	if got := LastTimerRuns(s, "bill")["bill.timer"]; !got.Equal(late) {
		t.Errorf("the last run is %v, want %v", got, late)
	}
	if timerRunsReport.Has(a, "rotate") {
		t.Error("the timer of a clone is reported")
	}

	s = s.WithConfig(Config{})
	if report(a, nil); len(a.Attributes) > 0 {
		t.Errorf("a removed resource leaves %v", a.Attributes)
	}
}
