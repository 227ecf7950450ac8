package transition

import (
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// This file tells the scheduler when a promotion need not wait for other instances to start
// (SCHEDULER.md 14).

// handoverTime is how long after the end of a primary a promotion counts as its handover. It also
// bounds how long starts are postponed, in case the promotion is waiting for them.
const handoverTime = 30 * time.Second

// lastPrimary is the last that was seen of a resource's primary.
type lastPrimary struct {
	state *cluster.State // the last in which it was promoted on a node that was not lost
	grant uint64
	ended time.Time // when that grant lost the promoted role; zero: it has not
}

// notePrimaries takes each new State. Every node does this, since a failover may need a new leader.
func (e *Engine) notePrimaries(s *cluster.State, now time.Time) {
	held := map[string]bool{}
	for i := range s.Grants {
		g := &s.Grants[i]
		if g.Role != cluster.GrantPromoted {
			continue
		}
		last, m := e.primaries[g.Resource], s.Member(g.Holders[0].Node)
		known := last.grant == g.ID && last.ended.IsZero()
		// A grant may precede the promotion, and even the starts.
		if m != nil && m.State != cluster.NodeLost && !m.Off() && (known || m.MayBePromoted(g.Instance)) {
			e.primaries[g.Resource], known = lastPrimary{state: s, grant: g.ID}, true
		}
		held[g.Resource] = held[g.Resource] || known
	}
	for id, last := range e.primaries {
		if !held[id] && last.ended.IsZero() {
			last.ended = now
			e.primaries[id] = last
		}
	}
	maps.DeleteFunc(e.primaries, func(_ string, last lastPrimary) bool { return last.expired(now) })
}

func (p lastPrimary) expired(now time.Time) bool {
	return !p.ended.IsZero() && now.Sub(p.ended).Abs() > handoverTime
}

// ranBeside reports whether an instance was running beside the primary, and has not started since.
func (p lastPrimary) ranBeside(m *cluster.Member, h *cluster.ResourceHistory) bool {
	was := p.state.Member(m.Name)
	if was == nil || was.Incarnation.Boot != m.Incarnation.Boot || !h.Active() {
		return false
	}
	then := was.HistoryOf(h.ID)
	return then != nil && then.Active() && !slices.ContainsFunc(h.Operations, func(now cluster.HistoryEntry) bool {
		return now.Operation == "start" && !slices.ContainsFunc(then.Operations, func(o cluster.HistoryEntry) bool { return o.TransitionKey == now.TransitionKey })
	})
}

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
			if known && m.MayBePromoted(h.ID) {
				shown.Primaries = append(shown.Primaries, id)
			}
			if known && splits && !last.expired(now) && last.ranBeside(m, h) {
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
