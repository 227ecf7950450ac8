package executor

import (
	"slices"

	"linuxha/internal/core/event"
)

// Steady returns an operation with the parameters of a resource that is started or promoted, and
// that no operation in flight or waiting may change.
func (x *Executor) Steady(name string) (op event.Operation, ok bool) {
	r := x.resource(name, false)
	if r == nil || r.role != started && r.role != promoted ||
		slices.ContainsFunc(r.running, func(run *running) bool { return run.op.Action != "monitor" }) ||
		slices.ContainsFunc(r.queue, func(j *job) bool { return j.op.Action != "monitor" }) {
		return op, false
	}
	op = r.derive("monitor", 0)
	op.Params, op.Promotion = r.params, nil
	return op, true
}
