package executor

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func webMonitor() map[string]cluster.Monitor {
	return map[string]cluster.Monitor{"web": {Interval: 10 * time.Second, Timeout: time.Minute}}
}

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
		h.x.CheckUnmonitored(h.now, webMonitor)
		if h.take(); !slices.Equal(h.log, want) {
			t.Fatalf("begun: %v, want %v", h.log, want)
		}
	}
	expect(0)
	expect(10*time.Second, "web.monitor10s")
	if h.done("web.monitor10s", cluster.CodeOK); len(h.x.Results()) != 2 {
		t.Errorf("a check that finds nothing is reported: %v", h.x.Results())
	}
	expect(9 * time.Second)
	h.x.EndChecks()
	expect(time.Minute) // the next election is no reason
	h.x.Notice(h.now, "web", "process ended")
	expect(0, "web.monitor10s")
	h.done("web.monitor10s", cluster.CodeNotRunning)
	if r := h.x.Results(); len(r) != 3 || !r[2].Entry.Failed() || r[2].Entry.IntervalMS != 10000 {
		t.Errorf("it is no failure of the monitor: %v", r)
	}
	if due := h.x.Deadline(); due != h.now.Mono+10*time.Second {
		t.Errorf("the history has a monitor, which is due at %v", due)
	}
}

func TestACheckDelaysNoStop(t *testing.T) {
	h := newHost(t, event.Recorded{})
	h.order(1, 1, op("web", "start", 0))
	h.done("web.start", cluster.CodeOK)
	h.x.CheckUnmonitored(h.now, webMonitor)
	h.now.Mono += time.Minute
	h.x.CheckUnmonitored(h.now, webMonitor)
	h.x.StopAll(h.now, "stop")
	if h.take(); !slices.Contains(h.log, "cancel "+h.ids["web.monitor10s"]) {
		t.Errorf("the check goes on: %v", h.log)
	}
}
