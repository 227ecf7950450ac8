package executor

import (
	"slices"

	"linuxha/internal/core/event"
)

// couldNot reports whether a start or probe of an inactive resource has ended without doing anything. An
// agent that is not installed, or rejects its parameters, has started nothing. The resource needs no
// stop, which would fail too and get the host fenced for a typo (SAFETY.md#mistakes).
func (r *resource) couldNot(run *running, result event.Result) bool {
	if run.kind != ordered && run.kind != noticed && run.kind != autonomous {
		return false
	}
	isProbe := run.op.Action == "monitor" && run.op.Interval == 0
	if !isProbe && run.op.Action != "start" {
		return false
	}
	return run.idle && result.Unable()
}

// awaits tells whether a notice about r is news of what its start could not do
// without. The leader learns it by a probe that nobody has ordered.
func (r *resource) awaits() bool {
	return r.unable || slices.ContainsFunc(r.running, func(run *running) bool { return run.op.Action == "start" })
}
