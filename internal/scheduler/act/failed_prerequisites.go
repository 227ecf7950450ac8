package act

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// holdDependentsOfFailures keeps a resource from starting after a start or promotion that has failed or was undone.
// If that instance is unmanaged, no recovery is planned that the ordering could wait for. A dependent
// that already runs is not held; what depends on one that is held is stopped, as usual.
func (rn *transition) holdDependentsOfFailures() {
	if !rn.Status.FailuresHoldDependents {
		return
	}
	failing := map[*model.Resource]bool{} // by top-level resource
	for _, r := range rn.All {
		if failedToReach(r, settings.RolePromoted) {
			failing[r.Top()] = true
		}
	}
	if len(failing) == 0 {
		return
	}
	for _, o := range rn.Orderings {
		first, then := o.First.Resource, o.Then.Resource
		if first == nil || then == nil || !failing[first.Top()] || first.Top() == then.Top() || !o.Kind.Has(model.RelBlock) || !o.Then.IsTask(model.TaskStart) {
			continue
		}
		if o.First.IsTask(model.TaskStart) && neverReached(first, settings.RoleStarted) || o.First.IsTask(model.TaskPromote) && neverReached(first, settings.RolePromoted) {
			then.Primitives(holdStart)
		}
	}
}

func holdStart(r *model.Resource) {
	if len(r.Active) == 0 {
		for _, start := range r.ActionsOf(model.TaskStart) {
			start.Runnable = false
		}
	}
}

// neverReached tells whether a failure keeps r from a role. One instance of a clone is enough to have it.
func neverReached(r *model.Resource, role settings.Role) bool {
	fails := func(c *model.Resource) bool { return neverReached(c, role) }
	serves := func(c *model.Resource) (all bool) {
		all = !fails(c)
		c.Primitives(func(p *model.Resource) { all = all && p.NextRole >= role })
		return all
	}
	if r.IsPrimitive() {
		return failedToReach(r, role)
	}
	return slices.ContainsFunc(r.Children, fails) && !(r.IsClone() && slices.ContainsFunc(r.Children, serves))
}

// failedToReach tells whether the last result of an unmanaged primitive is a failure which shows that it lacks a role.
func failedToReach(r *model.Resource, role settings.Role) bool {
	if !r.Failed || r.Managed {
		return false
	}
	return slices.ContainsFunc(r.History, func(h *model.NodeHistory) bool {
		last := h.Source.Newest()
		if last == nil || !last.Failed() {
			return false
		}
		switch last.Operation {
		case model.TaskStart:
			return true
		case model.TaskPromote:
			return role == settings.RolePromoted
		case model.TaskMonitor:
			return role == settings.RolePromoted && last.RC == cluster.CodeOK && last.IntervalMS > 0 // it runs unpromoted
		}
		return false
	})
}
