package act

import (
	"slices"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// holdDependentsOfFailures keeps a resource from starting after a start or promotion that has failed.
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

// failedToReach tells whether the last operation of an unmanaged primitive was a failed step towards a role.
func failedToReach(r *model.Resource, role settings.Role) bool {
	return r.Failed && !r.Managed && slices.ContainsFunc(r.History, func(h *model.NodeHistory) bool {
		last := h.Source.Newest()
		return last != nil && last.Failed() && (last.Operation == model.TaskStart || last.Operation == model.TaskPromote && role == settings.RolePromoted)
	})
}
