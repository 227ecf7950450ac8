package scheduler

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// Within one plan, a clone's demotions come before its starts, and those before its promotions. A
// slow or failing start would thus leave the clone without a primary. So a leader splits such a
// plan in two (SCHEDULER.md 14). Each half is an ordinary plan, and its notifications are true.

// postponeFor is when the plan is checked again, if its first half is still under way.
const postponeFor = time.Second

// handover is what a plan has agents do to the instances of one promotable primitive.
type handover struct{ probes, starts, demotions, promotions []*cluster.Action }

func handoverOf(plan *cluster.Plan, resource string) (h handover) {
	for i := range plan.Actions {
		switch a := &plan.Actions[i]; {
		case a.Resource != resource || a.Implied:
		case a.Kind == cluster.ActionProbe:
			h.probes = append(h.probes, a)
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

func anyOn(actions []*cluster.Action, node string) bool {
	return slices.ContainsFunc(actions, func(a *cluster.Action) bool { return a.Node == node })
}

// firstHalf returns the status for a plan that leaves out part of the given one, or nil if no
// promotion would wait for a start.
func firstHalf(plan *cluster.Plan, status *cluster.Status, now time.Time, schedule func(*cluster.Status) *cluster.Plan) (half *cluster.Status) {
	if !status.SplitsHandovers {
		return nil
	}
	seen := map[string]bool{}
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Kind != cluster.ActionPromote || seen[a.Resource] || slices.Contains(status.Replicated, a.Resource) {
			continue
		}
		seen[a.Resource] = true
		var next *cluster.Status
		if h := handoverOf(plan, a.Resource); slices.ContainsFunc(h.promotions, func(p *cluster.Action) bool { return anyOn(h.starts, p.Node) }) {
			next = h.startsFirst(status, schedule)
		} else {
			next = h.promotionFirst(status, now, schedule)
		}
		if next != nil {
			status, half = next, next
		}
	}
	return half
}

// promotionFirst postpones the starts of the other instances, which then join like a new node.
func (h handover) promotionFirst(status *cluster.Status, now time.Time, schedule func(*cluster.Status) *cluster.Plan) *cluster.Status {
	if len(h.starts) == 0 || status.StartsOverdue {
		return nil
	}
	// An instance that has yet to be probed may be running, and must then hear of the promotion. A
	// new promotion waits for the probe; one that is under way does not.
	if len(h.probes) > 0 && asDone(status, func(u undoing) bool { return u.kind == cluster.ActionDemote && anyOn(h.promotions, u.node) }) != nil {
		return nil
	}
	next := *status
	for _, a := range h.starts {
		next.SoftBans = append(slices.Clip(next.SoftBans), cluster.SoftBan{Resource: a.Name, Node: a.Node, RestartAt: now.Add(postponeFor)})
	}
	left := handoverOf(schedule(&next), h.starts[0].Resource)
	if len(left.starts) >= len(h.starts) || slices.ContainsFunc(h.promotions, func(p *cluster.Action) bool { return !anyOn(left.promotions, p.Node) }) {
		return nil
	}
	return &next
}

// startsFirst keeps a working primary until its successor has started, if it may stay that long.
func (h handover) startsFirst(status *cluster.Status, schedule func(*cluster.Status) *cluster.Plan) *cluster.Status {
	if len(h.demotions) == 0 {
		return nil
	}
	next := *status
	next.Nodes = slices.Clone(status.Nodes)
	for i := range next.Nodes {
		if n := &next.Nodes[i]; anyOn(h.promotions, n.Name) && anyOn(h.starts, n.Name) {
			n.SetPromotionScore(h.starts[0].Resource, "-"+cluster.Infinity)
		}
	}
	if left := handoverOf(schedule(&next), h.starts[0].Resource); len(left.demotions) > 0 || len(left.starts) == 0 {
		return nil
	}
	return &next
}
