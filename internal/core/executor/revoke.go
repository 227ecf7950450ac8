package executor

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// revokeRetry is the least time between two stops of a revoked resource. Each failure costs a new plan.
const revokeRetry = 2 * time.Second

// Revoke stops the named resources, again and again until that succeeds, and starts none of them
// (SAFETY.md#revocation). Each call replaces the list. Other resources are not affected.
func (x *Executor) Revoke(now event.Time, names []string) {
	x.revoked = names
	for _, name := range names {
		r := x.resource(name, false)
		if r != nil && r.ended() {
			r.nextStop = 0
			continue
		}
		if r == nil || len(r.queue)+len(r.running) > 0 || now.Mono < r.nextStop {
			continue
		}
		op := r.derive("stop", 0)
		op.Abrupt, r.nextStop = true, now.Mono+revokeRetry
		r.queue = append(r.queue, &job{kind: revoking, op: op})
		x.next(now, r)
	}
}

// HasEnded reports whether the named resources are stopped, and the log has all their results.
func (x *Executor) HasEnded(names []string) bool {
	return x.Knows() && !slices.ContainsFunc(names, func(name string) bool {
		r := x.resource(name, false)
		return r != nil && !r.ended() || slices.ContainsFunc(x.results, func(o event.OrderResult) bool { return o.Operation.Name == name })
	})
}

// ended is false for a resource that has died, until a stop has cleaned up after it.
func (r *resource) ended() bool { return r.idle() && len(r.recurring) == 0 && !r.history.Active() }

// refuseRevoked answers an order that a revocation has overtaken, and reports whether j is one.
func (x *Executor) refuseRevoked(now event.Time, j *job) bool {
	if j.op.Action != "start" && j.op.Action != "promote" || !slices.Contains(x.revoked, j.op.Name) {
		return false
	}
	x.report(now, j.order, j.op, event.Result{Status: cluster.StatusCancelled, Reason: "the database was revoked from this node"})
	return true
}
