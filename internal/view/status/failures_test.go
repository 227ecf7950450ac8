package status

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestAFailedProbeExpires(t *testing.T) {
	x := newExample(t, with("log", `meta = { failure_timeout = "1m" }`))
	m := x.state.Member("b")
	probe := cluster.HistoryEntry{Operation: "monitor", RC: 1, CallID: m.LastCall + 1, LastRCChange: noon.Unix(), TransitionKey: cluster.TransitionKey(1, 1, 7, "x")}
	x.apply(cluster.Command{History: &cluster.HistoryChange{
		Incarnation: m.Incarnation, Resource: "log", Agent: x.state.Config.FindResource("log").Agent, Entry: probe,
	}})
	want := func(count int, after time.Duration, when string) {
		t.Helper()
		v := x.view()
		v.Time = noon.Add(after)
		if got := v.failures(); len(got) != count {
			t.Errorf("%s: got %+v, want %d failures", when, got, count)
		}
	}
	want(1, time.Hour, "without a recovery")
	x.stop("b", "log")
	want(1, time.Second, "before the timeout")
	want(0, time.Minute, "after the timeout")
}
