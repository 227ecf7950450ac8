package executor

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestNewsOutlastALeaderThatDidNotTellThem(t *testing.T) {
	at := func(seconds time.Duration) event.Time { return event.Time{Mono: seconds * time.Second} }
	told := func() *Executor {
		return &Executor{resources: []*resource{{untold: &event.OrderResult{}, toldAt: at(1).Mono}}}
	}
	if len(told().Untold(at(60))) > 0 {
		t.Error("old news are repeated")
	}
	if x := told(); len(x.Untold(at(2))) != 1 || len(x.Untold(at(60))) != 1 {
		t.Error("the second new leader does not learn of them")
	}
}

func TestAPromotionIsNoNewsOnceItsMonitorHasFailed(t *testing.T) {
	for code, want := range map[int]int{cluster.CodeOK: 1, cluster.CodeNotRunning: 0, cluster.CodeError: 0} {
		h := newHost(t, event.Recorded{})
		promote := op("db", "promote", 0)
		promote.Meta = []cluster.NVPair{{Name: "notify", Value: "true"}}
		h.order(1, 1, promote)
		h.done("db.promote", cluster.CodeOK)
		h.order(1, 2, op("db", "monitor", time.Second))
		h.done("db.monitor1s", code)
		if got := h.x.Untold(h.now); len(got) != want {
			t.Errorf("after exit code %d: %v", code, got)
		}
	}
}
