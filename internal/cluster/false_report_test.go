package cluster

import "testing"

func TestAFalseReportOutlastsTheEventLog(t *testing.T) {
	for format, kept := range map[int]bool{FormatFalseReports - 1: false, FormatFalseReports: true} {
		w := newWorld(t, "a", "b")
		w.s.Format = format
		w.ok(Command{Event: &Event{Kind: "alarm", Resource: "power", Details: map[string]string{Belied: "settings"}}})
		if w.s.FalseReport("power", "settings") == nil {
			t.Fatalf("format %d: the alarm does not count", format)
		}
		for range EventLimit {
			w.ok(Command{Event: &Event{Kind: "node"}})
		}
		if got := w.s.FalseReport("power", "settings") != nil; got != kept {
			t.Errorf("format %d: it is kept: %v", format, got)
		}
		if w.s.FalseReport("power", "other settings") != nil || w.s.FalseReport("other", "settings") != nil {
			t.Errorf("format %d: it counts for other settings or another device", format)
		}
	}
}
