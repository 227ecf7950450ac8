package transition

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestStartDelayHoldsAnOrderBack(t *testing.T) {
	l := newLeader(t, "a")
	start := act("start", "web", "a")
	start.Meta = []cluster.NVPair{{Name: "start_delay", Value: "5m"}} // longer than an answer may take
	l.begin(start)
	wait := func(d time.Duration) {
		l.now.Mono += d
		l.e.Tick(l.now)
		l.take()
	}
	wait(299 * time.Second)
	l.want("[begin1 grant:web@a]")
	wait(time.Second)
	l.want("a:web.start")
}

func TestADelayedOrderEndsWithItsPlan(t *testing.T) {
	for _, next := range []string{"no plan", "another plan", "the same plan"} {
		l := newLeader(t, "a")
		start := act("start", "web", "a")
		start.Meta = []cluster.NVPair{{Name: "start_delay", Value: "5m"}}
		l.begin(start)
		l.e.Abort(l.now, "maintenance has begun")
		l.take()
		switch next {
		case "another plan":
			if l.begin(); len(l.e.state.Grants) > 0 {
				t.Errorf("the withdrawn start keeps its grant: %v", l.e.state.Grants)
			}
		case "the same plan":
			l.begin(start)
		}
		l.now.Mono += 5 * time.Minute
		l.e.Tick(l.now)
		if sent := len(l.e.out.Dispatch) > 0; sent != (next == "the same plan") {
			t.Errorf("with %s, sent is %t", next, sent)
		}
	}
}
