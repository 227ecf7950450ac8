package executor

import (
	"slices"

	"linuxha/internal/core/event"
)

// couldNot tells whether a start or probe has ended without having done anything,
// where nothing was active before: an agent that is not installed, or does not
// understand its parameters, has started nothing. It needs no stop then, and could
// not carry one out either: that would cost the host for a slip of the pen.
func (r *resource) couldNot(run *running, result event.Result) bool {
	probe := run.op.Action == "monitor" && run.op.Interval == 0
	return (run.kind == ordered || run.kind == noticed || run.kind == autonomous) && run.idle && (probe || run.op.Action == "start") && result.Unable()
}

// awaits tells whether a notice about r is news of what its start could not do
// without. The leader learns it by a probe that nobody has ordered.
func (r *resource) awaits() bool {
	return r.unable || slices.ContainsFunc(r.running, func(run *running) bool { return run.op.Action == "start" })
}
