package agent

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestCancelFence(t *testing.T) {
	f := newFixture(t)
	agent := f.fenceAgent(`
if [ $action = on ]; then until [ -e ` + f.dir + `/release ]; do sleep 0.05; done; exit 0; fi
echo $$ >` + f.dir + `/pid; sleep 600; exit 0`)
	running := event.FenceCall{ID: 7, Order: 1, Agent: agent, Action: "off", Target: cluster.Incarnation{Node: "beta"}, Timeout: time.Hour}
	delayed := running
	delayed.Order, delayed.Action, delayed.Delay = 2, "reboot", time.Hour
	other := running
	other.Order, other.Action = 3, "on"
	f.runner.Fence(other)
	f.runner.Fence(running)
	f.runner.Fence(delayed)
	f.until("the agent", func() bool { return strings.HasSuffix(f.file("pid"), "\n") })
	pid, err := strconv.Atoi(strings.TrimSpace(f.file("pid")))
	if err != nil {
		t.Fatal(err)
	}

	f.runner.CancelFence(event.FenceCall{ID: 8, Order: other.Order})
	f.runner.CancelFence(delayed)
	if a := f.fenceAnswer(); a.Call.Order != 2 || a.OK || a.Error != "cancelled" || a.Took != 0 {
		t.Errorf("during the delay: %+v", a)
	}
	f.runner.CancelFence(running)
	if a := f.fenceAnswer(); a.Call.Order != 1 || a.OK || a.Error != "cancelled" {
		t.Errorf("while the agent runs: %+v", a)
	}
	if alive(pid) {
		t.Error("the agent still runs")
	}
	if strings.Contains(f.file("input"), "action=reboot") {
		t.Error("the call that was cancelled during its delay reached the device")
	}
	f.program("release", "")
	if a := f.fenceAnswer(); a.Call.Order != 3 || !a.OK {
		t.Errorf("the call that was not cancelled: %+v", a)
	}
	f.runner.CancelFence(running) // it has ended
	f.until("the records to go", func() bool { return len(f.left()) == 0 })
}

// A device that is slow to report the power state must not hold up a fencing.
func TestStatusDoesNotDelayFencing(t *testing.T) {
	f := newFixture(t)
	agent := f.fenceAgent(`[ $action = status ] && until [ -e ` + f.dir + `/release ]; do sleep 0.05; done; exit 0`)
	call := event.FenceCall{Device: "power", Agent: agent, Action: "status", Target: cluster.Incarnation{Node: "beta"}, Timeout: time.Hour}
	before := time.Now()
	f.runner.Fence(call)
	f.until("the status call", func() bool { return strings.Contains(f.file("input"), "action=status") })
	began := time.Now()
	call.Action = "off"
	if a := f.fence(call); !a.OK || a.Call.Action != "off" {
		t.Errorf("off: %+v", a)
	}
	held := time.Since(began)
	f.program("release", "")
	if a := f.fenceAnswer(); !a.OK || a.Output != "on" || a.Took < held || a.Took > time.Since(before) {
		t.Errorf("status, held for %s: %+v", held, a)
	}
}
