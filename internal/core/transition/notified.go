package transition

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A plan repeats all post-notifications of an event until the last one is answered. Those that an
// earlier walk has sent are not sent again: an agent that aborts each walk, by setting a score when
// it is notified, would otherwise be notified for ever.

// noteNotified remembers a post-notification that its node has carried out.
func (e *Engine) noteNotified(o *order, r *event.OrderResult) {
	if o != nil && r.Operation.TellsOf() != "" && r.Result.Status != cluster.StatusCancelled {
		e.notified = append(e.notified, o)
	}
}

// forgetNotified forgets them when there is a new event to tell of, whose notifications may look the
// same. In a cloned group those go to every member, so the resource does not say which.
func (e *Engine) forgetNotified(ordered *event.Operation) {
	if ordered.Notifies() || ordered.NotifiesOfEnd() {
		e.notified = nil
	}
}

// adoptNotification completes a step by the same notification of an earlier walk, or lets it await that.
func (e *Engine) adoptNotification(s *step, m *cluster.Member) bool {
	same := func(o *order) bool {
		op := &o.sent.Operation
		return o.to == m.Incarnation && op.Name == s.Name && op.TellsOf() != "" && slices.Equal(op.Meta, s.Meta)
	}
	if slices.ContainsFunc(e.notified, same) {
		e.walk.complete(s)
		e.toldOf(s)
		return true
	}
	for _, o := range e.under(func(o *order) bool { return o.action == 0 && same(o) }) {
		o.action, e.walk.keys[o.sent.Operation.TransitionKey] = s.ID, true
		e.walk.set(s, ordered)
		return true
	}
	return false
}
