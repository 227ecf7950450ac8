package executor

import (
	"slices"

	"linuxha/internal/core/event"
)

// AtRest returns a monitor with the parameters of a resource that no operation in flight or waiting may
// change, and whether that resource is started or promoted. The monitor is nil for any other resource.
func (x *Executor) AtRest(name string) (monitor *event.Operation, isStarted bool) {
	r := x.resource(name, false)
	if r == nil || r.mayChange() {
		return nil, false
	}
	op := r.derive("monitor", 0)
	op.Params, op.Promotion = r.params, nil
	return &op, r.role == started || r.role == promoted
}

// mayChange reports whether an operation other than a monitor is in flight or waiting.
func (r *resource) mayChange() bool {
	isInFlight := slices.ContainsFunc(r.running, func(run *running) bool { return run.op.Action != "monitor" })
	return isInFlight || slices.ContainsFunc(r.queue, func(j *job) bool { return j.op.Action != "monitor" })
}
