package act

import (
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// fenceAndShutdown creates the fencing and shutdown actions (SCHEDULER.md 27).
func (rn *transition) fenceAndShutdown() {
	managed := rn.hasManaged()
	var fences, shutdowns []*model.Action
	var last *model.Action // what ends the coordinator
	for _, n := range rn.Nodes {
		if n.IsGuest() {
			if n.RequiresReset && managed && rn.CanFence(n) {
				rn.fenceGuest(n)
			}
			continue
		}
		switch {
		case managed && n.Unclean && rn.CanFence(n):
			fence := rn.FenceAction(n, "", false, n.FenceReason, n.FencePrio)
			if fence.Reason == "" {
				fence.Reason = "node is unclean"
			}
			rn.orderAroundFencing(fence)
			if n.IsDC {
				last = fence
				continue
			}
			if !rn.Options.ConcurrentFencing && len(fences) > 0 {
				rn.Relate(fences[len(fences)-1], fence, model.RelSeq)
			}
			fences = append(fences, fence)
		case n.IsCluster() && n.Online && n.Shutdown:
			down := rn.NewActionAs(nil, model.TaskShutdown, model.TaskShutdown, 0, n, false)
			rn.stopsBeforeShutdown(n, down)
			if n.IsDC {
				last = down
				continue
			}
			shutdowns = append(shutdowns, down)
		}
	}
	if last == nil {
		return
	}
	if last.Task == model.TaskShutdown {
		for _, a := range shutdowns {
			rn.Relate(a, last, model.RelSeq)
		}
	}
	if !rn.Options.ConcurrentFencing && len(fences) > 0 {
		fences = fences[len(fences)-1:]
	}
	for _, a := range fences {
		rn.Relate(a, last, model.RelSeq)
	}
}

// hasManaged tells whether the cluster manages any resource at all.
func (rn *transition) hasManaged() bool {
	for _, r := range rn.All {
		if r.Managed {
			return true
		}
	}
	return false
}

// fenceGuest adds the point at which a guest that must be reset is down: its
// container is recovered, which fences what ran in it (SCHEDULER.md 28).
func (rn *transition) fenceGuest(n *model.Node) {
	kind := "off"
	var stop *model.Action
	if c := n.Container(); c != nil {
		stop = c.Latest(model.TaskStop, nil)
		if c.Latest(model.TaskStart, nil) != nil {
			kind = "reboot"
		}
	}
	fence := rn.FenceAction(n, kind, false, "guest is unclean", false)
	fence.Pseudo, fence.Runnable = true, true
	switch {
	case stop != nil && stop.Pseudo:
		rn.Relate(rn.FenceAction(stop.Node, "", false, "", false), fence, model.RelBlock|model.RelImply)
	case stop != nil:
		rn.Relate(stop, fence, model.RelBlock|model.RelImply)
	default:
		if stop = n.Connection.Latest(model.TaskStop, nil); stop != nil {
			rn.Relate(stop, fence, model.RelSeq)
		}
	}
	rn.orderAroundFencing(fence)
}

// orderAroundFencing relates a fencing to the starts that must wait for it and
// to the stops and demotes that it brings about.
func (rn *transition) orderAroundFencing(fence *model.Action) {
	spared := sparedBy(fence.Node)
	for _, r := range rn.All {
		if r.IsPrimitive() && r.Managed {
			if !spared(r) {
				rn.startsAfterFencing(r, fence)
			}
			rn.stopsByFencing(r, fence)
		}
	}
}

// sparedBy returns the test of whether a resource has nothing to do with a node that is fenced.
func sparedBy(n *model.Node) func(*model.Resource) bool {
	if n.Status == nil || !n.Status.Confined {
		return func(*model.Resource) bool { return false }
	}
	involved := map[string]bool{}
	for _, id := range n.Status.Involved {
		involved[id] = true
	}
	return func(r *model.Resource) bool { return !involved[r.Top().ID] && knownThere(r, n) }
}

func (rn *transition) startsAfterFencing(r *model.Resource, fence *model.Action) {
	for _, a := range r.Actions {
		switch {
		case a.Requires.Fencing():
			rn.Relate(fence, a, model.RelSeq)
		case a.Requires == settings.RequireQuorum && a.Task == model.TaskStart &&
			r.Allowed.At(fence.Node) != model.Absent && !knownThere(r, fence.Node):
			// It may be running there, for all we know.
			rn.Relate(fence, a, model.RelSeq|model.RelBlock)
		}
	}
}

// knownThere tells whether the state of r is known on n. Instances of an
// anonymous clone stand for each other there.
func knownThere(r *model.Resource, n *model.Node) bool {
	p := r.Parent
	return r.Known.Has(n) || p != nil && p.IsClone() && !p.Unique && p.Known.Has(n)
}

func (rn *transition) stopsByFencing(r *model.Resource, fence *model.Action) {
	target := fence.Node
	top := r.TopInBundle()
	after := r.Requires.Fencing() || target.IsGuest()
	var topStop *model.Action
	if after {
		topStop = top.Latest(model.TaskStop, nil)
	}
	for _, stop := range r.ActionsOf(model.TaskStop) {
		if stop.Node != target {
			continue
		}
		stop.Pseudo, stop.Runnable = true, true
		if after {
			if !r.Bundled() {
				rn.Relate(fence, stop, model.RelGuestOK)
			}
			rn.Relate(fence, topStop, model.RelGuestOK)
		}
		if top.IsClone() && top.Notify {
			rn.notifyOfFencing(r, fence)
		}
	}
	for _, demote := range r.ActionsOf(model.TaskDemote) {
		if demote.Node != target || target.Online && !target.Unclean && !r.Failed {
			continue
		}
		demote.Pseudo, demote.Runnable = true, true
		if !r.Bundled() && after {
			rn.Relate(fence, demote, model.RelGuestOK)
		}
	}
}

// stopsBeforeShutdown makes the shutdown of n wait for all stops there.
func (rn *transition) stopsBeforeShutdown(n *model.Node, down *model.Action) {
	for _, a := range rn.Actions {
		if a.Node != n || a.Task != model.TaskStop || a.Resource == nil {
			continue
		}
		if a.Resource.Maintenance || n.Maintenance || (!a.Resource.Managed && !a.Resource.Blocked) {
			continue
		}
		a.Optional = false
		rn.Order(model.Exactly(a), model.Exactly(down), model.RelSeq|model.RelBlock)
	}
}

// orderUnfencing puts the unfencing of n before an action of a resource that
// requires it, or of a fence device.
func (rn *transition) orderUnfencing(r *model.Resource, n *model.Node, a *model.Action, kind model.RelKind) {
	if !rn.Unfencing || !r.IsFence && r.Requires != settings.RequireUnfencing {
		return
	}
	rn.Relate(rn.FenceAction(n, "on", true, "", false), a, kind)
	if !n.Unfenced() {
		rn.TriggerUnfencing(nil, n, "required by "+r.ID, nil)
	}
}
