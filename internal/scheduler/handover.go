package scheduler

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// Within one plan, a clone's demotions precede its starts, and those precede its promotions. A slow
// or failing start would thus leave the clone without a primary. So a leader carries out a handover
// in two plans (SCHEDULER.md 14). Each is an ordinary plan, made for an adjusted status.

// partialRecheck is how soon the rest is planned if something unrelated keeps the first plan going.
const partialRecheck = time.Second

type planner func(*cluster.Status) *cluster.Plan

// firstPart returns the status for a plan that does only part of the given one, or nil if no
// handover would have to wait.
func firstPart(plan *cluster.Plan, status *cluster.Status, now time.Time, schedule planner) (part *cluster.Status) {
	seen := map[string]bool{}
	for _, a := range plan.Actions {
		if a.Kind != cluster.ActionPromote && a.Kind != cluster.ActionDemote || seen[a.Resource] {
			continue
		}
		seen[a.Resource] = true
		h := handoverOf(plan, status, a.Resource)
		next := h.primaryStays(status, schedule)
		if next == nil {
			next = h.promotionFirst(status, now, schedule)
		}
		if next != nil {
			status, part = next, next
		}
	}
	return part
}

func markPartial(plan *cluster.Plan, now time.Time) {
	plan.Partial = true
	if len(plan.Actions) == 0 {
		return // only a change of the state can bring the rest closer
	}
	if latest := now.Add(partialRecheck); plan.Recheck.IsZero() || plan.Recheck.After(latest) {
		plan.Recheck = latest
	}
}

// handover is what a plan does to the instances of one promotable primitive.
type handover struct {
	plan                          *cluster.Plan
	resource                      string
	starts, demotions, promotions []*cluster.Action
	replicated                    bool // its promotions wait for no other instance's start or stop
	unsettled                     bool // they wait for a probe or a fencing
}

func handoverOf(plan *cluster.Plan, status *cluster.Status, resource string) handover {
	h := handover{plan: plan, resource: resource, replicated: slices.Contains(status.Replicated, resource)}
	for i := range plan.Actions {
		switch a := &plan.Actions[i]; {
		case a.Resource != resource:
		case a.Implied:
			h.unsettled = h.unsettled || a.Kind == cluster.ActionStop && !h.replicated
		case a.Kind == cluster.ActionProbe:
			h.unsettled = true
		case a.Kind == cluster.ActionStart:
			h.starts = append(h.starts, a)
		case a.Kind == cluster.ActionDemote:
			h.demotions = append(h.demotions, a)
		case a.Kind == cluster.ActionPromote:
			h.promotions = append(h.promotions, a)
		}
	}
	return h
}

func (h handover) successorStarts() bool {
	return slices.ContainsFunc(h.promotions, func(p *cluster.Action) bool { return anyOn(h.starts, p.Node) })
}

// successorWaits reports whether a promotion could not follow the demotions at once. One that
// cannot be carried out yet is not even in the plan.
func (h handover) successorWaits(status *cluster.Status) bool {
	if len(h.promotions) > 0 {
		return h.unsettled || h.successorStarts()
	}
	return slices.ContainsFunc(status.Nodes, func(n cluster.NodeStatus) bool {
		return promotedIn(h.plan, h.resource, n.Name) && !slices.Contains(n.Handover.Primaries, h.resource)
	})
}

// startsMayDecide reports whether an instance that has yet to start may change whom to promote. After
// a failure it may have the newest data, so each one gets one attempt to report its score.
func (h handover) startsMayDecide(status *cluster.Status) bool {
	contested := func(a *cluster.Action) bool { return slices.Contains(handoverOn(status, a.Node).Contested, a.Name) }
	untried := func(a *cluster.Action) bool { return !slices.Contains(handoverOn(status, a.Node).Failing, a.Name) }
	return slices.ContainsFunc(h.promotions, contested) && slices.ContainsFunc(h.starts, untried)
}

// promotionFirst leaves out the instances that have yet to start. They then join like a new node.
// At a cold start no successor is seasoned: there the last instance to start may have the newest data.
func (h handover) promotionFirst(status *cluster.Status, now time.Time, schedule planner) *cluster.Status {
	if h.replicated || len(h.starts) == 0 || h.successorStarts() || !allSeasoned(status, h.promotions) || h.startsMayDecide(status) {
		return nil
	}
	next := *status
	next.Nodes = slices.Clone(status.Nodes)
	for _, a := range h.starts {
		if n := nodeIn(&next, a.Node); n != nil && slices.Contains(n.Handover.Starting, a.Name) {
			hideStart(n, a.Name)
		}
		next.SoftBans = append(slices.Clip(next.SoftBans), cluster.SoftBan{Resource: a.Name, Node: a.Node, RestartAt: now.Add(partialRecheck)})
	}
	part := handoverOf(schedule(&next), status, h.resource)
	if len(part.starts) >= len(h.starts) || len(part.promotions) < len(h.promotions) ||
		addsAny(part.plan, h.plan, cluster.ActionStop, cluster.ActionDemote, cluster.ActionStart, cluster.ActionPromote, cluster.ActionMigrateTo) {
		return nil
	}
	return &next
}

// primaryStays keeps a working primary until its successor can be promoted, if it may stay that long.
func (h handover) primaryStays(status *cluster.Status, schedule planner) *cluster.Status {
	if !allSeasoned(status, h.demotions) || !h.successorWaits(status) {
		return nil
	}
	next := *status
	next.Nodes = slices.Clone(status.Nodes)
	for i := range next.Nodes {
		if n := &next.Nodes[i]; !slices.Contains(n.Handover.Primaries, h.resource) {
			n.SetPromotionScore(h.resource, "-"+cluster.Infinity)
		}
	}
	part := handoverOf(schedule(&next), status, h.resource)
	if len(part.demotions) > 0 || len(part.starts) < len(h.starts) || addsAny(part.plan, h.plan, cluster.ActionStop, cluster.ActionDemote) {
		return nil
	}
	return &next
}

// hideStart removes a start in progress from a node's history.
func hideStart(n *cluster.NodeStatus, name string) {
	n.History = slices.Clone(n.History)
	for i := range n.History {
		if h := &n.History[i]; h.ID == name {
			h.Operations = slices.DeleteFunc(slices.Clone(h.Operations), func(e cluster.HistoryEntry) bool { return e.UnderWay })
		}
	}
}

// addsAny reports whether part has an action of one of the kinds that the whole plan lacks. Leaving
// work for later must not move or interrupt anything else.
func addsAny(part, whole *cluster.Plan, kinds ...cluster.ActionKind) bool {
	planned := map[undoing]bool{}
	for i := range whole.Actions {
		planned[undoingOf(&whole.Actions[i])] = true
	}
	return slices.ContainsFunc(part.Actions, func(a cluster.Action) bool { return slices.Contains(kinds, a.Kind) && !planned[undoingOf(&a)] })
}

func allSeasoned(status *cluster.Status, actions []*cluster.Action) bool {
	return len(actions) > 0 && !slices.ContainsFunc(actions, func(a *cluster.Action) bool {
		return !slices.Contains(handoverOn(status, a.Node).Seasoned, a.Name)
	})
}

func handoverOn(status *cluster.Status, node string) (h cluster.Handover) {
	if n := nodeIn(status, node); n != nil {
		h = n.Handover
	}
	return h
}

func promotedIn(plan *cluster.Plan, resource, node string) bool {
	return slices.ContainsFunc(plan.Placements, func(p cluster.Placement) bool {
		return p.Resource == resource && p.Node == node && p.Role == "Promoted"
	})
}

func anyOn(actions []*cluster.Action, node string) bool {
	return slices.ContainsFunc(actions, func(a *cluster.Action) bool { return a.Node == node })
}

func nodeIn(status *cluster.Status, name string) *cluster.NodeStatus {
	if i := slices.IndexFunc(status.Nodes, func(n cluster.NodeStatus) bool { return n.Name == name }); i >= 0 {
		return &status.Nodes[i]
	}
	return nil
}
