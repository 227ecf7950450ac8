package transition

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// This file tells the scheduler when a promotion need not wait for other instances to start
// (SCHEDULER.md 14).

// ShowHandovers fills in Handover for each node of the status that is scheduled from.
func (e *Engine) ShowHandovers(s *cluster.State, st *cluster.Status, now time.Time) {
	// What a joining node has yet to hear of stays in every plan, so the rest would never follow.
	splits := len(e.deeds) == 0 || !someoneJoins(s)
	for i := range st.Nodes {
		m, shown := s.Member(st.Nodes[i].Name), &st.Nodes[i].Handover
		if m == nil || len(e.primaries) == 0 {
			continue
		}
		for k := range m.History {
			h := &m.History[k]
			id := cluster.ConfiguredID(h.ID)
			last, known := e.primaries[id]
			if !known {
				continue
			}
			if m.MayBePromoted(h.ID) {
				shown.Primaries = append(shown.Primaries, id)
			}
			if last.failed && !e.chosen(s, m.Name, id) {
				shown.Contested = append(shown.Contested, h.ID)
			}
			if last.failing[place{m.Name, h.ID}] {
				shown.Failing = append(shown.Failing, h.ID)
			}
			if splits && !last.expired(now) && last.ranBeside(m, h) {
				shown.Seasoned = append(shown.Seasoned, h.ID)
			}
		}
		for _, o := range e.under(func(o *order) bool { return o.to.Node == m.Name && o.sent.Operation.Action == "start" }) {
			op := &o.sent.Operation
			if !e.promotingBefore(op) {
				shown.Starting = append(shown.Starting, op.Name)
			}
			e.showPassed(s, m, op, shown)
		}
		for k := range e.deeds {
			if d := &e.deeds[k]; d.to.Node == m.Name && d.op.Action == "start" {
				e.showPassed(s, m, &d.op, shown)
			}
		}
	}
}

// promotingBefore reports whether a promotion is in progress that was ordered before a start. It
// cannot pass that start, since the history would not show that it had.
func (e *Engine) promotingBefore(start *event.Operation) bool {
	earlier := func(op *event.Operation) bool {
		return op.Action == "promote" && op.Resource == start.Resource && cluster.TransitionOf(op.TransitionKey) < cluster.TransitionOf(start.TransitionKey)
	}
	return slices.ContainsFunc(e.deeds, func(d deed) bool { return earlier(&d.op) }) ||
		len(e.under(func(o *order) bool { return earlier(&o.sent.Operation) })) > 0
}

// showPassed lists an instance if a primary may have been promoted after its start began. That is
// derived from the history, so that it outlasts the restart of any daemon.
func (e *Engine) showPassed(s *cluster.State, m *cluster.Member, start *event.Operation, shown *cluster.Handover) {
	told := func(o *order) bool {
		return o.to == m.Incarnation && o.sent.Operation.Name == start.Name && o.sent.Operation.TellsOf() == "promote"
	}
	if !start.Notifies() || slices.ContainsFunc(e.notified, told) {
		return
	}
	for _, g := range s.GrantsOf(start.Resource) {
		holder := s.Member(g.Holders[0].Node)
		if g.Role == cluster.GrantPromoted && holder != nil && !holder.PromotedBefore(g.Instance, cluster.TransitionOf(start.TransitionKey)) {
			shown.Passed = append(shown.Passed, start.Name)
			return
		}
	}
}
