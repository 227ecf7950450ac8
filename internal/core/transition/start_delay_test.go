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
