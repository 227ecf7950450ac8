package executor

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Orders returns a leader's requests that are in progress, so that the next leader can await them.
// Recurring monitors are left out, because that leader orders them again.
func (x *Executor) Orders() []event.Order {
	var orders []event.Order
	for _, r := range x.resources {
		for _, run := range r.running {
			if run.kind == ordered && run.order > 0 {
				op := run.op
				op.ID, op.Order = "", 0
				orders = append(orders, event.Order{Number: run.order, Grant: run.grant, Operation: op})
			}
		}
	}
	return orders
}

// repeatNews is for how long a new leader tells once more what others were told of: what
// the former one sent them may be lost.
const repeatNews = 5 * time.Second

// Untold are the starts and promotions that a leader ordered, that have ended well, and
// of which the resource has not been told itself, or only just now: nor may the others of
// its clone.
func (x *Executor) Untold(now event.Time) []event.OrderResult {
	var results []event.OrderResult
	for _, r := range x.resources {
		if r.untold != nil && (r.toldAt == 0 || now.Mono < r.toldAt+repeatNews) {
			results, r.toldAt = append(results, *r.untold), 0 // this leader may end before it has told them
		}
	}
	return results
}

// tell follows of what the others of a clone have to be told, when an operation begins
// (result is nil) or has ended.
func (r *resource) tell(now event.Time, op *event.Operation, result *event.OrderResult) {
	switch {
	case r.untold != nil && op.TellsOf() == r.untold.Operation.Action:
		r.toldAt = now.Mono
	case result != nil && result.Entry.FoundDown():
		r.untold = nil // a plan that tells of it would take it for working
	case op.Action == "notify" || op.Action == "monitor" || op.Action == "cancel":
	case result != nil && result.Number > 0 && isNews(result):
		r.untold, r.toldAt = result, 0
	default:
		r.untold = nil
	}
}

// isNews tells whether the others of a clone have to be told of a result.
func isNews(r *event.OrderResult) bool {
	return r.Operation.Notifies() && !r.Entry.Failed() && r.Entry.Status == cluster.StatusDone
}

// tells reports whether a queued request is a post-notification. It changes nothing, and no later plan
// would send it again.
func (j *job) tells() bool { return j.op.TellsOf() != "" }
