package transition

import (
	"slices"

	"linuxha/internal/cluster"
)

// PassLostNodes returns a plan in which no shutdown of the leaving nodes waits for the fencing of a lost
// node (SAFETY.md#leaving). The stops that lead to those shutdowns keep their order among each other, and
// after every operation that needs no such fencing. All other actions wait as before.
func PassLostNodes(plan *cluster.Plan, s *cluster.State, leaving []string) *cluster.Plan {
	if len(leaving) == 0 {
		return plan
	}
	order := plan.InOrder()
	held := heldByLostNodes(plan, s, order)
	freed := leadToShutdowns(plan, leaving, order)

	next := *plan
	next.Actions = slices.Clone(plan.Actions)
	standIns := make([][]int, len(plan.Actions)) // what a freed successor waits for, instead of this action
	dropped := make([][]int, len(plan.Actions))  // what this action no longer waits for, but its other successors must
	for _, i := range order {
		a := &next.Actions[i]
		if !held[i] {
			standIns[i] = []int{a.ID}
			continue
		}
		var runnable, blocked []int
		for _, id := range a.After {
			runnable = append(runnable, standIns[id-1]...)
			blocked = append(blocked, dropped[id-1]...)
			if held[id-1] && !freed[id-1] {
				blocked = append(blocked, id)
			}
		}
		if freed[i] {
			a.After, standIns[i], dropped[i] = ascending(runnable), []int{a.ID}, ascending(blocked)
		} else {
			a.After, standIns[i] = ascending(slices.Concat(a.After, blocked)), ascending(runnable)
		}
	}
	return &next
}

func ascending(ids []int) []int {
	slices.Sort(ids)
	return slices.Compact(ids)
}

// heldByLostNodes marks the fencings of lost nodes, and the actions that wait for one.
func heldByLostNodes(plan *cluster.Plan, s *cluster.State, order []int) []bool {
	held := make([]bool, len(plan.Actions))
	for _, i := range order {
		a := &plan.Actions[i]
		if a.Kind == cluster.ActionFence {
			m := s.Member(a.Node)
			held[i] = m != nil && m.State == cluster.NodeLost
		}
		for _, id := range a.After {
			held[i] = held[i] || held[id-1]
		}
	}
	return held
}

// leadToShutdowns marks the stops, demotions and shutdowns on the leaving nodes, and those that they wait for.
func leadToShutdowns(plan *cluster.Plan, leaving []string, order []int) []bool {
	needed := make([]bool, len(plan.Actions))
	marked := make([]bool, len(plan.Actions))
	for _, i := range slices.Backward(order) {
		a := &plan.Actions[i]
		if endsSomething(a) && slices.Contains(leaving, a.Node) {
			needed[i] = true
		}
		if !needed[i] {
			continue
		}
		marked[i] = endsSomething(a)
		for _, id := range a.After {
			needed[id-1] = true
		}
	}
	return marked
}

func endsSomething(a *cluster.Action) bool {
	if a.Implied || a.Internal {
		return false
	}
	return a.Kind == cluster.ActionStop || a.Kind == cluster.ActionDemote || a.Kind == cluster.ActionShutdown
}

// StopsOn reports whether the transition under way has yet to stop or demote something on a node.
func (e *Engine) StopsOn(node string) bool {
	if e.walk == nil {
		return false
	}
	return slices.ContainsFunc(e.walk.steps, func(s step) bool {
		unfinished := s.state == waiting || s.state == ordered
		return unfinished && s.Node == node && endsSomething(s.Action)
	})
}
