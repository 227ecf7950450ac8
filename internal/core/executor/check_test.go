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
	answer := func(code int, shown bool) {
		t.Helper()
		h.done("web.monitor", code)
		if web := h.x.Observed()[1]; web.Active() != shown {
			t.Errorf("after %d it is shown as %+v", code, web)
		}
		if len(h.x.Results()) != 2 || len(h.x.Active()) != 2 {
			t.Errorf("a check counts for decisions: %v, %v", h.x.Results(), h.x.Active())
		}
	}
	expect(0)
	expect(10*time.Second, "web.monitor")
	answer(cluster.CodeOK, true)
	expect(9 * time.Second)
	h.x.Notice(h.now, "web", "process ended")
	expect(0, "web.monitor")
	answer(cluster.CodeNotRunning, false)
	expect(time.Minute, "web.monitor")
	answer(cluster.CodeOK, true)
	h.x.EndChecks()
	expect(time.Minute) // the next election is no reason either
}

func TestACheckReportsOnlyAnEndThatARestartMends(t *testing.T) {
	for code, reported := range map[int]bool{cluster.CodeNotRunning: true, cluster.CodeError: false, cluster.CodeNotConfigured: false} {
		h := newHost(t, event.Recorded{})
		h.order(1, 1, op("web", "start", 0))
		h.done("web.start", cluster.CodeOK)
		for range 2 {
			h.now.Mono += time.Minute
			h.x.CheckUnmonitored(h.now, func() map[string]cluster.Monitor {
				return map[string]cluster.Monitor{"web": {Interval: time.Second, Restarts: true}}
			})
		}
		h.take()
		if h.done("web.monitor", code); h.x.History()[0].Newest().Failed() != reported || (len(h.x.Endings()) == 1) != reported || len(h.x.Active()) != 1 {
			t.Errorf("exit code %d: %v", code, h.x.Results())
		}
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
	if h.take(); !slices.Contains(h.log, "cancel "+h.ids["web.monitor"]) {
		t.Errorf("the check goes on: %v", h.log)
	}
}
