package read

import (
	"slices"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// builtinOrders adds the orderings inside and around every resource
// (SCHEDULER.md 23, 28, 29).
func (rn *Input) builtinOrders() {
	rn.Orderings = slices.Grow(rn.Orderings, 8*len(rn.All)) // about as many as there will be
	for _, r := range rn.Resources {
		rn.internalOrders(r)
	}
}

func (rn *Input) internalOrders(r *model.Resource) {
	switch {
	case r.IsPrimitive():
		rn.primitiveOrders(r)
	case r.IsGroup():
		rn.groupOrders(r)
	case r.IsClone():
		rn.cloneOrders(r)
	case r.IsBundle():
		rn.bundleOrders(r)
	}
}

// primitiveOrders are those of one primitive with itself, with unfencing and
// with the container it runs in.
func (rn *Input) primitiveOrders(r *model.Resource) {
	if !r.Managed {
		return
	}
	rn.Order(model.Of(r, model.TaskStop), model.Of(r, model.TaskStart), model.RelSeq|model.RelImply|model.RelRestart)
	if r.TopInBundle().Promotable || r.Role > settings.RoleUnpromoted {
		rn.Order(model.Of(r, model.TaskDemote), model.Of(r, model.TaskStop), model.RelPromotedBack)
		rn.Order(model.Of(r, model.TaskStart), model.Of(r, model.TaskPromote), model.RelBlock)
	}
	rn.Order(model.Of(r, model.TaskDelete), model.Of(r, model.TaskMonitor), model.RelIfSameNode|model.RelCancel)
	if rn.Unfencing && !r.IsFence && r.Requires == settings.RequireUnfencing {
		for _, n := range rn.AllowedNodes(r) {
			unfence := rn.FenceAction(n, "on", true, "", false)
			rn.Order(model.Of(r, model.TaskStop), model.Exactly(unfence), model.RelSeq|model.RelIfSameNode)
			rn.Order(model.Exactly(unfence), model.Of(r, model.TaskStart), model.RelSameNodeImply|model.RelIfSameNode)
		}
	}
	if rn.Options.Placement != settings.PlaceDefault && len(r.Utilization) > 0 {
		rn.loadOrders(r)
	}
	if r.Container != nil {
		rn.containerOrders(r, r.Container)
	}
}

// loadOrders make what arrives on a node wait until what leaves it has freed
// its share of the capacity (SCHEDULER.md 16).
func (rn *Input) loadOrders(r *model.Resource) {
	for _, n := range r.Active {
		rn.Order(model.Of(r, model.TaskStop), model.Exactly(rn.loadStopped(n)), model.RelIfNodeOrTarget)
	}
	for _, n := range rn.AllowedNodes(r) {
		gone := rn.loadStopped(n)
		rn.Order(model.Exactly(gone), model.Of(r, model.TaskStart), model.RelIfNodeOrTarget)
		rn.Order(model.Exactly(gone), model.Of(r, model.TaskMigrateTo), model.RelIfNodeOrTarget)
	}
}

// loadStopped is the point at which everything that leaves n has done so.
func (rn *Input) loadStopped(n *model.Node) *model.Action {
	point := rn.GlobalPoint("load_stopped_" + n.Name)
	point.Optional = false
	point.Node = n
	return point
}

// containerOrders relate what runs inside a container to it. What is confined
// to a remote or guest node needs none: the connection's orders cover it.
func (rn *Input) containerOrders(r, container *model.Resource) {
	if r.IsConnection {
		// A container that is found running after all needs no recovery of
		// its connection: find out first.
		rn.Order(model.Of(container, model.TaskMonitor), model.Of(r, model.TaskStop), model.RelSeq)
	} else if rn.confiningConnection(container) != nil {
		return
	}
	rn.Order(model.Of(container, model.TaskStart), model.Of(r, model.TaskStart), model.RelImply|model.RelBlock)
	rn.Order(model.Of(r, model.TaskStop), model.Of(container, model.TaskStop), model.RelImplyBack)
}

// confiningConnection is the connection whose node a resource inside container
// is confined to: container itself, or that of the guest it creates; else nil.
func (rn *Input) confiningConnection(container *model.Resource) *model.Resource {
	if container.IsConnection {
		return container
	}
	for _, c := range container.Contents {
		if c.IsConnection {
			return c
		}
	}
	return nil
}

// groupWalk is the state of a walk over the members of a group.
type groupWalk struct {
	group            *model.Resource
	previous         *model.Resource
	lastActive       *model.Resource
	down, downDone   model.RelKind
	ordered, promote bool
}

func (rn *Input) groupOrders(g *model.Resource) {
	rn.Order(model.Of(g, model.TaskStop), model.Of(g, model.TaskStopped), model.RelBlock)
	rn.Order(model.Of(g, model.TaskStopped), model.Of(g, model.TaskStart), model.RelSeq)
	rn.Order(model.Of(g, model.TaskStart), model.Of(g, model.TaskRunning), model.RelBlock)

	w := groupWalk{group: g, ordered: g.Group.Ordered, promote: g.TopInBundle().Promotable, down: model.RelShowFirst, downDone: model.RelShowThen}
	for _, m := range g.Children {
		rn.memberOrders(m, &w)
	}
}

func (rn *Input) memberOrders(m *model.Resource, w *groupWalk) {
	const up = model.RelBlock | model.RelImply | model.RelShowThen
	g := w.group
	rn.internalOrders(m)
	if w.previous == nil && w.ordered {
		w.down |= model.RelSeq
		w.downDone |= model.RelImply
	}
	if w.promote {
		rn.Order(model.Of(g, model.TaskDemote), model.Of(m, model.TaskDemote), w.down)
		rn.Order(model.Of(m, model.TaskDemote), model.Of(g, model.TaskDemoted), w.downDone)
		rn.Order(model.Of(m, model.TaskPromote), model.Of(g, model.TaskPromoted), up)
		rn.Order(model.Of(g, model.TaskPromote), model.Of(m, model.TaskPromote), model.RelShowFirst)
	}
	rn.Order(model.Of(g, model.TaskStop), model.Of(m, model.TaskStop), w.down)
	rn.Order(model.Of(m, model.TaskStop), model.Of(g, model.TaskStopped), w.downDone)
	rn.Order(model.Of(g, model.TaskStart), model.Of(m, model.TaskStart), model.RelShowFirst)
	rn.Order(model.Of(m, model.TaskStart), model.Of(g, model.TaskRunning), up)

	switch p := w.previous; {
	case !w.ordered:
		rn.Order(model.Of(g, model.TaskStart), model.Of(m, model.TaskStart), model.RelImply|model.RelBlock|model.RelShowFirst)
		if w.promote {
			rn.Order(model.Of(g, model.TaskPromote), model.Of(m, model.TaskPromote), model.RelImply|model.RelBlock|model.RelShowFirst)
		}
	case p != nil:
		rn.Order(model.Of(p, model.TaskStart), model.Of(m, model.TaskStart), model.RelImply|model.RelBlock)
		rn.Order(model.Of(m, model.TaskStop), model.Of(p, model.TaskStop), model.RelSeq|model.RelRestart)
		newBelow := len(m.Active) > 0 && len(p.Active) == 0
		if newBelow {
			rn.Order(model.Of(m, model.TaskStop), model.Of(p, model.TaskStart), model.RelImplyBack|model.RelBlock)
		}
		if w.promote {
			rn.Order(model.Of(p, model.TaskPromote), model.Of(m, model.TaskPromote), model.RelImply|model.RelBlock)
			rn.Order(model.Of(m, model.TaskDemote), model.Of(p, model.TaskDemote), model.RelSeq)
			if newBelow {
				rn.Order(model.Of(m, model.TaskDemote), model.Of(p, model.TaskPromote), model.RelImplyBack|model.RelBlock)
			}
		}
	}

	if len(m.Active) > 0 {
		if w.ordered && w.previous != nil && len(w.previous.Active) == 0 && w.lastActive != nil {
			rn.Order(model.Of(m, model.TaskStop), model.Of(w.lastActive, model.TaskStop), model.RelSeq)
		}
		w.lastActive = m
	}
	w.previous = m
}

func (rn *Input) cloneOrders(c *model.Resource) {
	if !c.Clone.Independent {
		rn.Order(model.Of(c, model.TaskStopped), model.Of(c, model.TaskStart), model.RelSeq)
	}
	rn.Order(model.Of(c, model.TaskStart), model.Of(c, model.TaskRunning), model.RelBlock)
	rn.Order(model.Of(c, model.TaskStop), model.Of(c, model.TaskStopped), model.RelBlock)
	if c.Promotable {
		rn.Order(model.Of(c, model.TaskDemoted), model.Of(c, model.TaskStop), model.RelSeq)
	}
	if c.Promotable && !rn.replicated(c) {
		rn.Order(model.Of(c, model.TaskRunning), model.Of(c, model.TaskPromote), model.RelBlock)
	}
	instances := model.ByNumber(c.Children)
	for i, each := range instances {
		rn.internalOrders(each)
		rn.Order(model.Of(c, model.TaskStart), model.Of(each, model.TaskStart), model.RelBlock|model.RelShowFirst)
		rn.Order(model.Of(each, model.TaskStart), model.Of(c, model.TaskRunning), model.RelShowThen)
		rn.Order(model.Of(c, model.TaskStop), model.Of(each, model.TaskStop), model.RelShowFirst)
		rn.Order(model.Of(each, model.TaskStop), model.Of(c, model.TaskStopped), model.RelShowThen)
		if !c.Clone.Ordered {
			continue
		}
		for _, later := range instances[i+1:] {
			rn.Order(model.Of(each, model.TaskStart), model.Of(later, model.TaskStart), model.RelSeq)
			rn.Order(model.Of(later, model.TaskStop), model.Of(each, model.TaskStop), model.RelSeq)
		}
	}
	if !c.Promotable {
		return
	}
	rn.promotableRestartOrders(c)
	var last *model.Resource
	for _, each := range instances {
		rn.Order(model.Of(each, model.TaskDemote), model.Of(each, model.TaskPromote), model.RelSeq)
		rn.Order(model.Of(c, model.TaskPromote), model.Of(each, model.TaskPromote), model.RelSeq)
		rn.Order(model.Of(each, model.TaskPromote), model.Of(c, model.TaskPromoted), model.RelSeq)
		rn.Order(model.Of(c, model.TaskDemote), model.Of(each, model.TaskDemote), model.RelShowFirst)
		rn.Order(model.Of(each, model.TaskDemote), model.Of(c, model.TaskDemoted), model.RelShowThen)
		if last != nil && c.Clone.Ordered {
			rn.Order(model.Of(last, model.TaskPromote), model.Of(each, model.TaskPromote), model.RelSeq)
			rn.Order(model.Of(each, model.TaskDemote), model.Of(last, model.TaskDemote), model.RelSeq)
		}
		last = each
	}
}

// promotableRestartOrders: all demotes before all stops, all stops before all
// starts, all starts before all promotes.
func (rn *Input) promotableRestartOrders(c *model.Resource) {
	for _, pair := range [][2]string{
		{model.TaskStopped, model.TaskStart}, {model.TaskStopped, model.TaskPromote},
		{model.TaskDemoted, model.TaskStop}, {model.TaskDemoted, model.TaskStart}, {model.TaskDemoted, model.TaskPromote},
		{model.TaskRunning, model.TaskPromote}, {model.TaskDemote, model.TaskDemoted},
	} {
		if pair[1] != model.TaskPromote || pair[0] == model.TaskDemoted || !rn.replicated(c) {
			rn.Order(model.Of(c, pair[0]), model.Of(c, pair[1]), model.RelSeq)
		}
	}
}

// replicated reports whether a clone's record decides when it may be promoted, so that the
// promotion need not wait for other instances to start or stop.
func (rn *Input) replicated(c *model.Resource) bool {
	return len(c.Children) > 0 && slices.Contains(rn.Status.Replicated, model.BaseID(c.Children[0].ID))
}

func (rn *Input) bundleOrders(b *model.Resource) {
	inner := b.Bundle.Inner
	if inner != nil {
		rn.Order(model.Of(b, model.TaskStart), model.Of(inner, model.TaskStart), model.RelShowFirst)
		rn.Order(model.Of(b, model.TaskStop), model.Of(inner, model.TaskStop), model.RelShowFirst)
		rn.Order(model.Of(inner, model.TaskRunning), model.Of(b, model.TaskRunning), model.RelShowThen)
		rn.Order(model.Of(inner, model.TaskStopped), model.Of(b, model.TaskStopped), model.RelShowThen)
	}
	for _, p := range b.Bundle.Replicas {
		rn.internalOrders(p.Container)
		rn.Order(model.Of(b, model.TaskStart), model.Of(p.Container, model.TaskStart), model.RelBlock|model.RelShowFirst)
		if p.Child != nil {
			rn.Order(model.Of(b, model.TaskStop), model.Of(p.Child, model.TaskStop), model.RelShowFirst)
		}
		rn.Order(model.Of(b, model.TaskStop), model.Of(p.Container, model.TaskStop), model.RelShowFirst)
		rn.Order(model.Of(p.Container, model.TaskStart), model.Of(b, model.TaskRunning), model.RelShowThen)
		rn.Order(model.Of(p.Container, model.TaskStop), model.Of(b, model.TaskStopped), model.RelShowThen)
		if p.Address != nil {
			rn.internalOrders(p.Address)
			rn.Order(model.Of(p.Address, model.TaskStart), model.Of(p.Container, model.TaskStart), model.RelBlock|model.RelGuestOK)
			rn.Order(model.Of(p.Container, model.TaskStop), model.Of(p.Address, model.TaskStop), model.RelImplyBack|model.RelGuestOK)
		}
		if p.Connection != nil {
			rn.internalOrders(p.Connection)
		}
	}
	if inner == nil {
		return
	}
	rn.internalOrders(inner)
	if inner.Promotable {
		rn.promotableRestartOrders(b)
		rn.Order(model.Of(inner, model.TaskDemoted), model.Of(b, model.TaskDemoted), model.RelShowThen)
		rn.Order(model.Of(b, model.TaskDemote), model.Of(inner, model.TaskDemote), model.RelShowFirst)
		rn.Order(model.Of(inner, model.TaskPromoted), model.Of(b, model.TaskPromoted), model.RelShowThen)
		rn.Order(model.Of(b, model.TaskPromote), model.Of(inner, model.TaskPromote), model.RelShowFirst)
	}
}
