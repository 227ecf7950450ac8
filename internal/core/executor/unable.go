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

// awaits reports whether a notice about r may mean that something which its start lacked is there now.
// The leader learns that from a probe which it has not requested.
func (r *resource) awaits() bool {
	return r.unable || slices.ContainsFunc(r.running, func(run *running) bool { return run.op.Action == "start" })
}
