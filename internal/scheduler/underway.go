package scheduler

import (
	"slices"

	"linuxha/internal/cluster"
)

// A start or promotion under way is planned as still to be done, so that what follows it waits.
// Such a plan sees no reason not to stop what the operation rests on. There the operation has to
// count as done instead: it is then undone first, and that waits for its end (SAFETY.md#operations-in-progress).

// undoing is the stop or demotion of a resource on a node.
type undoing struct {
	kind       cluster.ActionKind
	node, name string
}

func undoingOf(a *cluster.Action) undoing { return undoing{a.Kind, a.Node, a.Name} }

// undoings returns the stops and demotions that a plan has agents carry out.
func undoings(plan *cluster.Plan) map[undoing]bool {
	all := map[undoing]bool{}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; (a.Kind == cluster.ActionStop || a.Kind == cluster.ActionDemote) && !a.Implied {
			all[undoingOf(a)] = true
		}
	}
	return all
}

// undermined returns the status in which the operations count as done whose ground the plan
// would take away, or nil if there are none.
func undermined(plan *cluster.Plan, status *cluster.Status, schedule func(*cluster.Status) *cluster.Plan) *cluster.Status {
	planned := undoings(plan)
	if len(planned) == 0 {
		return nil
	}
	allDone := asDone(status, func(undoing) bool { return true })
	if allDone == nil {
		return nil
	}
	first := preceding(schedule(allDone), planned)
	return asDone(status, func(u undoing) bool { return first[u] })
}

// preceding returns what a plan does before any of the given actions.
func preceding(plan *cluster.Plan, given map[undoing]bool) map[undoing]bool {
	found, seen := map[undoing]bool{}, map[int]bool{}
	var visit func(a *cluster.Action)
	visit = func(a *cluster.Action) {
		for _, id := range a.After {
			if earlier := &plan.Actions[id-1]; !seen[id] {
				seen[id], found[undoingOf(earlier)] = true, true
				visit(earlier)
			}
		}
	}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; given[undoingOf(a)] {
			visit(a)
		}
	}
	return found
}

// asDone returns a copy of status in which an operation under way counts as done if what would
// undo it is chosen, or nil if that changes nothing.
func asDone(status *cluster.Status, chosen func(undoing) bool) *cluster.Status {
	next, changed := *status, false
	next.Nodes = slices.Clone(status.Nodes)
	for i := range next.Nodes {
		n := &next.Nodes[i]
		n.History = slices.Clone(n.History)
		for j := range n.History {
			h := &n.History[j]
			for k, e := range h.Operations {
				undo := undoing{cluster.ActionStop, n.Name, h.ID}
				if e.Operation == "promote" {
					undo.kind = cluster.ActionDemote
				}
				if e.UnderWay && chosen(undo) {
					h.Operations = slices.Clone(h.Operations)
					h.Operations[k].UnderWay, changed = false, true
				}
			}
		}
	}
	if !changed {
		return nil
	}
	return &next
}
