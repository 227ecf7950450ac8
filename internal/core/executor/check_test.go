package executor

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestCheckUnmonitored(t *testing.T) {
	h := newHost(t, event.Recorded{})
	for i, name := range []string{"web", "unwatched"} {
		h.order(1, uint64(i+1), op(name, "start", 0))
		h.done(name+".start", cluster.CodeOK)
	}
	expect := func(after time.Duration, want ...string) {
		t.Helper()
		h.log = nil
		h.now.Mono += after
		h.x.CheckUnmonitored(h.now, func() map[string]time.Duration { return map[string]time.Duration{"web": 10 * time.Second} })
		if h.take(); !slices.Equal(h.log, want) {
			t.Fatalf("begun: %v, want %v", h.log, want)
		}
	}
	expect(0) // an election is no reason
	expect(10*time.Second, "web.monitor")
	if h.done("web.monitor", cluster.CodeOK); len(h.x.Results()) != 2 {
		t.Errorf("an unchanged state is reported: %v", h.x.Results())
	}
	expect(9 * time.Second)
	h.x.Notice(h.now, "web", "process ended")
	expect(0, "web.monitor")
	h.done("web.monitor", cluster.CodeOK)
	expect(2*recheck, "web.monitor")
	h.done("web.monitor", cluster.CodeNotRunning)
	if results := h.x.Results(); len(results) != 3 || results[2].Entry.RC != cluster.CodeNotRunning {
		t.Errorf("the end of the service is not reported: %v", results)
	}
	expect(2 * recheck)
}

func TestACheckDelaysNoStop(t *testing.T) {
	h := newHost(t, event.Recorded{})
	h.order(1, 1, op("web", "start", 0))
	h.done("web.start", cluster.CodeOK)
	h.x.Notice(h.now, "web", "changed")
	h.x.CheckUnmonitored(h.now, func() map[string]time.Duration { return map[string]time.Duration{"web": time.Second} })
	h.x.StopAll(h.now, "stop")
	if h.take(); !slices.Contains(h.log, "cancel "+h.ids["web.monitor"]) {
		t.Errorf("the check goes on: %v", h.log)
	}
}
