package executor

import (
	"cmp"
	"container/heap"
	"strings"
	"time"

	"linuxha/internal/core/event"
)

// timers is a heap of the resources that wait for a recurring monitor, so that a tick costs nothing for
// the others.
type timers []*resource

func (t timers) Len() int { return len(t) }

func (t timers) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(t[i].due, t[j].due), strings.Compare(t[i].name, t[j].name)) < 0
}

func (t timers) Swap(i, j int) {
	t[i], t[j] = t[j], t[i]
	t[i].timer, t[j].timer = i, j
}

func (t *timers) Push(x any) {
	r := x.(*resource)
	r.timer = len(*t)
	*t = append(*t, r)
}

func (t *timers) Pop() any {
	last := len(*t) - 1
	r := (*t)[last]
	*t = (*t)[:last]
	return r
}

// Tick runs what is due.
func (x *Executor) Tick(now event.Time) {
	for len(x.timers) > 0 && x.timers[0].due <= now.Mono {
		x.next(now, x.timers[0])
	}
}

// Deadline is when, on the monotonic clock, Tick has something to do; 0: never.
func (x *Executor) Deadline() time.Duration {
	if len(x.timers) == 0 {
		return 0
	}
	return x.timers[0].due
}

// setTimer must follow every change to what nextMonitor reads.
func (x *Executor) setTimer(r *resource) {
	if r.due != 0 {
		heap.Remove(&x.timers, r.timer)
	}
	r.due = 0
	if m := x.nextMonitor(r); m != nil {
		r.due = max(m.due, 1)
		heap.Push(&x.timers, r)
	}
}

func (x *Executor) setTimers() {
	for _, r := range x.resources {
		x.setTimer(r)
	}
}

// nextMonitor returns the recurring monitor that is due first, or nil if none can run.
func (x *Executor) nextMonitor(r *resource) (first *recurring) {
	if len(r.running) > 0 || x.monitorsRest(r) {
		return nil
	}
	for _, m := range r.recurring {
		if first == nil || m.due < first.due {
			first = m
		}
	}
	return first
}
