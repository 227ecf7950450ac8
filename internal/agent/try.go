package agent

import (
	"errors"
	"time"

	"linuxha/internal/core/event"
)

// Try runs an operation for a person, and returns its result with all of the output that is
// kept. It is on file like any other, but the core is not told. With trace an agent that is a
// shell script prints each command.
func (r *Runner) Try(op event.Operation, trace bool) event.Result {
	if op.Timeout <= 0 {
		op.Timeout = defaultTimeout
	}
	ctx, ok := r.begin(op.ID, op.Timeout)
	if !ok {
		return notRun(errClosed)
	}
	defer r.working.Done()
	op = r.asStarted(op)
	started := time.Now()
	rec := r.inFlight(op)
	rec.Test, rec.traced = true, trace
	var result event.Result
	if err := errors.Join(r.noteActive(op), r.records.Put(op.ID, *rec)); err != nil {
		result = notRun(err)
	} else {
		result = r.perform(ctx, op, rec)
	}
	r.mu.Lock()
	r.running[op.ID](nil)
	delete(r.running, op.ID)
	closed := r.closed
	r.mu.Unlock()
	if closed {
		return failed(errClosed)
	}
	if op.Action != "monitor" { // to look changes nothing
		r.noteResult(op, result)
	}
	r.forget(op.ID)
	result.Duration = time.Since(started)
	return result
}

// traceCommand has an OCF agent write its trace where its output goes. The shell library of
// those agents takes a descriptor from 3 on for that.
func traceCommand(args []string) []string {
	return append([]string{"/bin/sh", "-c", `OCF_TRACE_RA=1 OCF_TRACE_FILE=9 exec "$@" 9>&2`, "sh"}, args...)
}
