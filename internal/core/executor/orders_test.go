package executor

import (
	"testing"
	"time"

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
