package transition

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Results takes what a node has done, and goes on with the walk.
func (e *Engine) Results(now event.Time, from cluster.Incarnation, done []event.OrderResult) {
	e.now = now
	before := e.proposed[from]
	for i := range done {
		again := done[i].Entry.CallID <= before.call
		if !again || now.Mono >= before.at+proposeWait {
			e.result(now, from, &done[i], again)
		}
	}
	e.advance(now)
}

// Newest returns the number of the newest result of an incarnation that was taken in.
func (e *Engine) Newest(of cluster.Incarnation) int { return e.proposed[of].call }

// Unseen tells whether there are results that the State does not show yet. A plan made
// without them would have done once more what has just ended.
func (e *Engine) Unseen() bool {
	for p, newest := range e.proposed {
		if e.gone(p) || e.state.Member(p.Node).LastCall >= newest.call {
			delete(e.proposed, p)
		}
	}
	return len(e.proposed) > 0
}

// result proposes one result for the history, and may release a grant. again is true if the result was
// proposed before, and not committed.
func (e *Engine) result(now event.Time, from cluster.Incarnation, r *event.OrderResult, again bool) {
	m := e.reportedMember(from)
	if m == nil || r.Entry.CallID <= m.LastCall {
		return
	}
	op, p := &r.Operation, e.proposed[from]
	if p.call, p.at = max(p.call, r.Entry.CallID), now.Mono; op.Action == "demote" {
		p.demotion = max(p.demotion, r.Entry.CallID)
	}
	e.proposed[from] = p
	o := e.takeOrder(from, r)

	c := &cluster.HistoryChange{
		Incarnation: from, Resource: op.Name, Instance: op.Instance, Agent: op.Agent, Entry: r.Entry, Cancelled: op.Action == "cancel", Waited: r.Waited,
	}
	c.Reload = r.Entry.Operation == "promote" && op.Action != "promote" && e.state.FormatInUse() >= cluster.FormatReloads
	c.Declined = r.Result.Declined && e.state.FormatInUse() >= cluster.FormatGuests // as is the only agent that declines
	probe := op.Action == "monitor" && op.Interval == 0
	if r.Entry.Failed() && !probe && op.Action != "notify" {
		c.FailCount = true
		ordered := op.TransitionKey != "" // a node repeats its own start, which may have succeeded since
		final := e.state.Agreed().StartFailureFatal && !e.state.Agreed().RetriesStart(op.Name)
		isFatalStart := op.Action == "start" && ordered && final && r.Entry.RC != cluster.CodeUnhealthy
		c.Fatal = op.Action == "stop" || isFatalStart
	}
	e.begin()
	e.propose(cluster.Command{History: c})
	if probe && r.Number == 0 && wasNotReady(m.HistoryOf(op.Name)) {
		e.propose(cluster.Command{Forget: &cluster.HistoryForget{Node: m.Name, Resource: op.Name, Failcount: true}})
	}

	e.releaseStopped(m, op, &r.Entry, probe)
	e.noteNotified(o, r)
	switch {
	case o == nil || e.walk == nil:
	case o.action > 0:
		e.answered(&e.walk.steps[o.action-1], r)
	case o.changes():
		// The plan was made without its end: what it wants there may be done, or be wrong.
		e.abort(fmt.Sprintf("%s of %s on %s has ended", op.Action, op.Name, from.Node))
	}
	if !again {
		e.noteDeed(from, r, o)
		e.noteWithdrawn(r)
	}
}

// takeOrder ends the order that a result answers and returns it, or nil if none was awaited.
func (e *Engine) takeOrder(from cluster.Incarnation, r *event.OrderResult) *order {
	if o := e.orders[r.Number]; o != nil { // its answer, a refusal for example, does not end an unnamed order
		if o.to != from {
			return nil
		}
		delete(e.orders, r.Number)
		return o
	}
	at := e.at(from.Node, r.Operation.Instance)
	if e.busy[at] != r.Operation.Action {
		return nil // the result of something before it says nothing of its end
	}
	awaited := e.awaitsUnnamed(at)
	delete(e.busy, at)
	if !awaited {
		return nil
	}
	return &order{sent: event.Order{Operation: r.Operation}}
}

// wasNotReady reports whether a start has failed only because its node lacked something. A probe that
// the node has run by itself shows that this is there now, so the failure no longer counts.
func wasNotReady(h *cluster.ResourceHistory) bool {
	return h != nil && slices.ContainsFunc(h.Operations, func(e cluster.HistoryEntry) bool {
		return e.Operation == "start" && e.RC == cluster.CodeNotReady
	})
}

// releaseStopped gives back the grant of what was reported stopped, unless the
// walk is about to start it again in the same place.
func (e *Engine) releaseStopped(m *cluster.Member, op *event.Operation, entry *cluster.HistoryEntry, probe bool) {
	wasStopped := op.Action == "stop" && entry.RC == cluster.CodeOK
	wasFoundStopped := probe && entry.RC == cluster.CodeNotRunning
	isStopped := entry.Status == cluster.StatusDone && (wasStopped || wasFoundStopped)
	g := e.state.GrantFor(op.Instance, m.Name)
	if call, told := e.told[m.Incarnation]; !told || call > entry.CallID {
		return // an earlier leader may have ordered more there, whose result is still to come
	}
	switch {
	case !isStopped || g == nil || e.inFlight().under(e, m.Name, g):
	case !e.wanted(g, m.Incarnation):
		e.release(g, m.Incarnation)
	case g.Role == cluster.GrantPromoted && !probe:
		e.lower(g) // no demotion has given that role back: it failed, or the role was not known
	}
}

// answered moves a step on by its result.
func (e *Engine) answered(s *step, r *event.OrderResult) {
	w := e.walk
	code := r.Result.Code
	switch code {
	case 190:
		code = 0
	case 191:
		code = 8
	}
	showsCleanState := code == cluster.CodeOK || code == cluster.CodeNotRunning || code == cluster.CodePromoted
	switch {
	case s.Kind == cluster.ActionNotify && r.Result.Status == cluster.StatusCancelled: // Its node has no lease just now, and still has to be notified.
		w.set(s, waiting)
		w.queue.later = append(w.queue.later, s.ID-1)
		s.rests = e.now.Mono + notifyWait
	case s.Kind == cluster.ActionNotify:
		w.complete(s) // its failure is only logged
		e.toldOf(s)
	case s.Kind == cluster.ActionCancel:
		w.complete(s)
	case r.Result.Status == cluster.StatusDone && code == s.ExpectRC:
		w.complete(s)
	case r.Result.Status == cluster.StatusCancelled:
		w.set(s, failed)
		w.refused = w.refused || s.Interval == 0 // a monitor may have been cancelled
		e.abort(fmt.Sprintf("%s of %s on %s was cancelled", s.Kind, s.Name, s.Node))
	case s.Kind == cluster.ActionProbe && r.Result.Status == cluster.StatusDone && showsCleanState:
		w.complete(s)
		w.partial = w.partial || w.half // the plan may have left that instance out
		e.abort(fmt.Sprintf("%s was found otherwise on %s than expected (%d)", s.Name, s.Node, r.Result.Code))
	default:
		// Also if it may fail: what the plan assumed is no longer so.
		w.set(s, failed)
		if s.CanFail {
			w.complete(s)
		}
		w.failure = w.failure || !s.CanFail
		e.abort(fmt.Sprintf("%s of %s on %s failed (%d)", s.Kind, s.Name, s.Node, r.Result.Code))
	}
}
