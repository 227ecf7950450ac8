package act

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// createProbes asks every node for the state of every resource that is unknown
// there (SCHEDULER.md 18).
func (rn *transition) createProbes() {
	var unknown []*model.Resource // somewhere
	if rn.Options.StartupProbes || slices.ContainsFunc(rn.Nodes, hasRequiredProbes) {
		for _, r := range rn.Resources {
			if unknownSomewhere(r, len(rn.Nodes)) {
				unknown = append(unknown, r)
			}
		}
	}
	for _, n := range rn.Nodes {
		switch {
		case !n.Online:
			if n.IsRemote() && n.Connection != nil && rn.connectionState(n) == connectionFailed {
				rn.FenceNode(n, "the connection is unrecoverable", false)
			}
		case n.Unclean || n.NoProbes:
		default:
			for _, r := range unknown {
				rn.probe(r, n)
			}
		}
	}
}

func hasRequiredProbes(n *model.Node) bool { return n.Status != nil && len(n.Status.MustProbe) > 0 }

// probesEnabled reports whether the options allow a probe of r on n, or a maintenance requires one.
func (rn *transition) probesEnabled(r *model.Resource, n *model.Node) bool {
	return rn.Options.StartupProbes || hasRequiredProbes(n) && slices.Contains(n.Status.MustProbe, r.ConfiguredID())
}

// unknownSomewhere tells whether r, or something in it, is not known on all of
// that many nodes. Of an anonymous clone, any instance tells for all.
func unknownSomewhere(r *model.Resource, nodes int) bool {
	if r.IsPrimitive() {
		return r.Known.Len() < nodes
	}
	if r.IsClone() && !r.Unique && r.Parent == nil && r.Clone.Template.Kind == cluster.Primitive {
		var known model.NodeSet
		for _, each := range r.Children {
			known.PutAll(each.Known)
		}
		return known.Len() < nodes
	}
	for _, part := range r.Parts() {
		if unknownSomewhere(part, nodes) {
			return true
		}
	}
	return false
}

// probe creates the probes of r on n that are needed and reports whether there
// is any.
func (rn *transition) probe(r *model.Resource, n *model.Node) bool {
	switch {
	case r.IsPrimitive():
		return rn.probePrimitive(r, n)
	case r.IsBundle():
		return rn.probeBundle(r, n)
	case r.IsClone():
		return rn.probeClone(r, n)
	}
	return rn.probeAll(r.Children, n)
}

func (rn *transition) probeAll(list []*model.Resource, n *model.Node) bool {
	any := false
	for _, r := range list {
		any = rn.probe(r, n) || any
	}
	return any
}

// probeClone probes all instances of a unique clone. Of an anonymous one,
// one instance tells for all: the one known there, else the one that is to be
// there, else the first.
func (rn *transition) probeClone(c *model.Resource, n *model.Node) bool {
	if c.Exclusive && (c.Allowed.At(n) == model.Absent || c.DiscoveryOn(n) != model.DiscoverExclusive) {
		return false
	}
	c.Children = model.ByNumber(c.Children) // from here on: which of several on a node stands for the clone depends on it
	instances := c.Children
	if len(instances) == 0 {
		return false
	}
	if c.Unique {
		return rn.probeAll(instances, n)
	}
	chosen := instances[0]
	for _, each := range instances {
		if knownOn(each, n) {
			return rn.probe(each, n)
		}
	}
	for _, each := range instances {
		if onlyNode(each, false) == n {
			chosen = each
			break
		}
	}
	return rn.probe(chosen, n)
}

// knownOn tells whether the state of r, or of some part of it, is known on n.
func knownOn(r *model.Resource, n *model.Node) bool {
	for _, c := range r.Children {
		if knownOn(c, n) {
			return true
		}
	}
	return r.Known.Has(n)
}

func (rn *transition) probeBundle(b *model.Resource, n *model.Node) bool {
	any := false
	for _, p := range b.Bundle.Replicas {
		if p.Address != nil {
			any = rn.probe(p.Address, n) || any
		}
		if p.Child != nil && p.Node == n {
			any = rn.probe(p.Child, n) || any
		}
		if rn.probe(p.Container, n) {
			any = true
			rn.keepReplicasApart(b, p)
		}
		if p.Connection != nil && rn.probe(p.Connection, n) {
			any = true
			// Not before it is known where the container is.
			if probe := rn.FindAction(p.Connection, model.TaskMonitor, 0, n); probe != nil {
				rn.Order(model.Of(p.Container, model.TaskStart), model.Exactly(probe), model.RelNestedProbe)
			}
		}
	}
	return any
}

// keepReplicasApart: with one replica per host, no other container starts on a
// node before it is known that this one is not there.
func (rn *transition) keepReplicasApart(b *model.Resource, p *model.Replica) {
	if b.Bundle.PerHost != 1 {
		return
	}
	for _, other := range b.Bundle.Replicas {
		if other != p {
			rn.Order(model.Of(p.Container, model.TaskMonitor), model.Of(other.Container, model.TaskStart), model.RelSeq|model.RelIfSameNode)
		}
	}
}

func (rn *transition) probePrimitive(r *model.Resource, n *model.Node) bool {
	top := r.TopInBundle()
	switch {
	case n.BehindConnection() && (r.IsFence || r.IsConnection),
		n.IsGuest() && rn.createsGuest(r),
		r.Container != nil && !r.IsConnection,
		n.IsBundle() && !insideOf(r, n),
		r.Removed,
		r.Known.Has(n),
		!rn.probesEnabled(r, n),
		(r.Exclusive || top.Exclusive) && (r.Allowed.At(n) == model.Absent || r.DiscoveryOn(n) != model.DiscoverExclusive),
		r.DiscoveryOn(n) == model.DiscoverNever:
		return false
	}
	if guest := n.Container(); guest != nil {
		if guest.Role == settings.RoleStopped || guest.Role == settings.RoleUnknown {
			if at := guest.Assigned; at != nil && !guest.Known.Has(at) {
				rn.Order(model.Of(guest, model.TaskMonitor), model.Of(top, model.TaskStart), model.RelSeq)
			}
			return false
		}
		if guestWillStop(n, guest) {
			rn.Order(model.Of(guest, model.TaskStop), model.Of(top, model.TaskStart), model.RelSeq)
			return false
		}
	}

	probe := rn.NewAction(r, model.TaskMonitor, 0, n, false)
	probe.Optional = false // even if the resource is not managed
	rn.orderUnfencing(r, n, probe, model.RelSeq)
	switch {
	case !r.ActiveOn(n):
		probe.ExpectRC = 7
	case r.Role == settings.RolePromoted:
		probe.ExpectRC = 8
	}
	if !top.IsClone() || r.IsFence && rn.Unfencing {
		top = r // a device that some node needs is not to wait until all instances are looked for
	}
	kind := model.RelSeq
	if !probe.Runnable && len(top.Active) == 0 {
		// What cannot be looked for must not be started either.
		kind |= model.RelBlock
	}
	rn.Order(model.Exactly(probe), model.Of(top, model.TaskStart), kind)
	rn.Order(model.Exactly(probe), model.Of(top, model.TaskReload), model.RelSeq)
	return true
}

// insideOf tells whether r is what the bundle node n exists for.
func insideOf(r *model.Resource, n *model.Node) bool {
	b := r.Top()
	if !b.IsBundle() {
		return false
	}
	for _, p := range b.Bundle.Replicas {
		if p.Node == n && p.Child == r {
			return true
		}
	}
	return false
}

// createsGuest tells whether a guest or bundle node runs inside r.
func (rn *transition) createsGuest(r *model.Resource) bool {
	for _, c := range r.Contents {
		if c.IsConnection {
			return true
		}
	}
	return false
}

// guestWillStop tells whether a running guest will stop, be it to be restarted.
func guestWillStop(n *model.Node, guest *model.Resource) bool {
	return n.RequiresReset || n.Unclean || guest.Failed || guest.NextRole == settings.RoleStopped ||
		guest.Role > settings.RoleStopped && guest.Assigned != nil && !guest.ActiveOn(guest.Assigned)
}

// orderProbes adds the relations that keep probes before what depends on their
// outcome.
func (rn *transition) orderProbes() {
	walk := probeWalk{transition: rn}
	for _, r := range rn.Resources {
		walk.resource(r)
	}
	rn.probesBeforeStopFollowers()
	rn.probesBeforeDependentStops()
}

// probesBeforeStopFollowers: what is ordered after a stop is also ordered after
// the probes that would find that there is something to stop.
func (rn *transition) probesBeforeStopFollowers() {
	for _, o := range rn.Orderings {
		r, other := o.First.Resource, o.Then.Resource
		if o.Kind == model.RelNone || r == nil || r == other || !r.IsPrimitive() || !o.First.IsTask(model.TaskStop) {
			continue
		}
		if other != nil && r.Container == other && o.Then.IsTask(model.TaskStop) {
			continue // a probe may come after the container has started again
		}
		kind := model.RelSeq | o.Kind&(model.RelIfUnmigratable|model.RelIfSameNode)
		if o.Kind == model.RelIfRequiredSameNode || o.Kind == model.RelIfNodeOrTarget {
			kind = o.Kind
		}
		probes := r.ActionsOf(model.TaskMonitor)
		if len(probes) == 0 {
			continue
		}
		thens := []*model.Action{o.Then.Action}
		if o.Then.Action == nil {
			thens = other.ActionsOf(o.Then.Task)
		}
		for _, probe := range probes {
			for _, then := range thens {
				if !skipProbeOrder(probe, then) {
					rn.Relate(probe, then, kind)
				}
			}
		}
	}
}

// skipProbeOrder keeps a probe from delaying the unfencing that it waits for,
// and the shutdown of another node.
func skipProbeOrder(probe, then *model.Action) bool {
	return then.Task == model.TaskFence && then.Detail == "on" && probe.Node == then.Node ||
		then.Task == model.TaskShutdown && probe.Node != then.Node
}

// probeWalk follows from probes what they may lead to.
type probeWalk struct {
	*transition
	stops []*model.Action
}

func (w *probeWalk) resource(r *model.Resource) {
	if !r.IsPrimitive() {
		// The probe of a bundle's container may force restarts of the others
		// (keepReplicasApart), whose stops wait for it, too.
		for _, c := range r.Parts() {
			w.resource(c)
		}
		return
	}
	probes := r.ActionsOf(model.TaskMonitor)
	var thens []*model.Action // what the probe before led to ...
	for i, probe := range probes {
		same := i > 0 && len(probe.After) == len(thens)
		for j := range thens {
			same = same && probe.After[j].Then == thens[j]
		}
		if !same {
			thens = thens[:0]
			for _, o := range probe.After {
				thens = append(thens, o.Then)
			}
			w.stops = w.stops[:0] // ... and the stops to come after it
			w.visits++
		}
		for j := len(thens) - 1; j >= 0; j-- {
			w.blockStarts(probe, thens[j])
			if !same {
				w.beforeRestarts(probe, thens[j])
			}
		}
		for _, stop := range w.stops {
			w.Relate(probe, stop, model.RelSeq)
		}
	}
}

// blockStarts: where a probe comes before the start of its own clone, an unrunnable
// one must keep the instances from starting, though not those that run.
func (w *probeWalk) blockStarts(probe, then *model.Action) {
	r := then.Resource
	if r == nil || r.IsPrimitive() || r.IsGroup() || probe.Runnable || then.Task != model.TaskStart || probe.Resource.TopInBundle() != r {
		return
	}
	for i := len(then.After) - 1; i >= 0; i-- {
		each := then.After[i].Then
		if each.Resource == nil || len(each.Resource.Active) > 0 || each.Resource.TopInBundle() != r || each.Task != model.TaskStart {
			continue
		}
		w.Relate(probe, each, model.RelSeq|model.RelBlock)
	}
}

// undoes names what must come before a task is done once more.
var undoes = map[string]string{model.TaskStart: model.TaskStop, model.TaskPromote: model.TaskDemote}

// beforeRestarts: a required start (promotion) that follows the probe may force
// restarts of other resources. Their stops (demotions) wait for the probe as well,
// so that nothing is stopped before it is known whether that is necessary
// (SCHEDULER.md 18). Other actions, such as monitors, force none.
func (w *probeWalk) beforeRestarts(probe, after *model.Action) {
	r := after.Resource
	if r == nil || after.Visit == w.visits {
		return
	}
	after.Visit = w.visits
	if r.IsPrimitive() && r != probe.Resource {
		for _, undo := range r.ActionsOf(undoes[after.Task]) {
			if !undo.Pseudo {
				w.stops = append(w.stops, undo)
			}
		}
	}
	interleave := (r.IsClone() || r.IsBundle()) && interleaves(r)
	var partner *model.Resource
	if interleave {
		partner = w.partnerOf(probe.Resource, r, false)
	}
	for i := len(after.After) - 1; i >= 0; i-- {
		o := after.After[i]
		if !o.Kind.Has(model.RelImply) {
			child := o.Then.Resource
			if r.IsPrimitive() || probe.Resource.Parent == r || child == nil || child.IsClone() || child.IsBundle() || child.Parent != r {
				continue
			}
			if interleave && partner != child {
				continue
			}
		}
		w.beforeRestarts(probe, o.Then)
	}
}
