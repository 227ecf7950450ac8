package executor

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func delayedMonitor() event.Operation {
	o := op("web", "monitor", 10*time.Second)
	o.Meta = []cluster.NVPair{{Name: "start_delay", Value: "30s"}}
	return o
}

func hostAfter(t *testing.T, action string) *host {
	h := newHost(t, event.Recorded{})
	h.order(5, 1, op("web", action, 0))
	h.done("web."+action, 0)
	return h
}

func TestStartDelayPostponesTheFirstMonitor(t *testing.T) {
	h := hostAfter(t, "start")
	h.order(5, 2, delayedMonitor())
	h.after(29 * time.Second)
	h.order(6, 3, delayedMonitor()) // a new leader does not prolong it
	h.want("web.start")
	h.after(time.Second)
	h.done("web.monitor10s", 7)
	h.results("1:web.start=0/0 2:web.monitor=0/0 3:web.monitor=0/0 0:web.monitor=7/0")
}

func TestStartDelayKeepsTheRoleAndEndsWithANotice(t *testing.T) {
	h := hostAfter(t, "promote")
	h.order(5, 2, delayedMonitor())
	h.results("1:web.promote=0/0 2:web.monitor=8/0")
	h.x.Notice(h.now, "web", "it has exited")
	h.take()
	h.want("web.promote web.monitor10s")
}

func TestStartDelayAppliesWithoutQuorum(t *testing.T) {
	h := hostAfter(t, "start")
	h.x.RunOwn(h.now, delayedMonitor())
	h.after(29 * time.Second)
	h.want("web.start")
	h.after(time.Second)
	h.want("web.start web.monitor10s")
}

func TestStartDelaySkipsAResourceThatWasFoundRunning(t *testing.T) {
	h := hostAfter(t, "monitor")
	h.order(5, 2, delayedMonitor())
	h.want("web.monitor web.monitor10s")
}
