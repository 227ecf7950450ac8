package act

import (
	"maps"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/scheduler/model"
)

// strict also holds an action back while the one before it cannot run, as on a node whose daemon restarts.
const strict = model.RelSeq | model.RelBlock

// afterStop is strict, except for a node that awaits fencing, which may never come.
func afterStop(stop *model.Action) model.RelKind {
	if stop.Node == nil || stop.Node.Unclean {
		return model.RelSeq
	}
	return strict
}

// restartRenamed restarts a resource that was found running under its new name, as happens in
// maintenance mode. The stop under its former name is going to end the service.
func (rn *transition) restartRenamed() {
	rn.eachRename(func(old, r *model.Resource) {
		if r.Managed && slices.ContainsFunc(old.Active, r.ActiveOn) {
			because(rn.StartAction(r, r.Assigned, false), cluster.Cause{Redefined: true}, "renamed from "+old.ID)
		}
	})
}

// eachRename visits the removed resources that are to stop, with each instance under their new name.
func (rn *transition) eachRename(visit func(old, r *model.Resource)) {
	if len(rn.Status.Renames) == 0 {
		return
	}
	former := map[string][]*model.Resource{}
	for _, r := range rn.Resources {
		if name := rn.Status.Renames[cluster.ConfiguredID(r.ID)]; name != "" && r.Managed {
			former[name] = append(former[name], r)
		}
	}
	for _, r := range rn.All {
		for _, old := range former[cluster.ConfiguredID(r.ID)] {
			if r.Assigned != nil {
				visit(old, r)
			}
		}
	}
}

// orderRemovals orders the stops of resources that are no longer configured (SCHEDULER.md 18). It
// must follow all other relations, so that it can avoid cycles.
func (rn *transition) orderRemovals() {
	removed := slices.DeleteFunc(slices.Clone(rn.Resources), func(r *model.Resource) bool {
		return !r.Removed || r.IsFence || len(r.ActionsOf(model.TaskStop)) == 0
	})
	if rn.Status.RemovalsComeFirst && len(removed) > 0 {
		rn.keepStopOrder(removed)
		rn.probesAfterRemovals(removed)
		rn.eachRename(rn.startAfterFormerName)
		rn.startSuccessorsAfter(removed)
	}
}

// startAfterFormerName keeps a service from running under two names. Its grants do not, since each
// name has its own.
func (rn *transition) startAfterFormerName(old, r *model.Resource) {
	rn.relateAcyclic(old.ActionsOf(model.TaskStop), r.ActionsOf(model.TaskStart))
}

// startSuccessorsAfter is startAfterFormerName for what only may be the same service.
func (rn *transition) startSuccessorsAfter(removed []*model.Resource) {
	if len(rn.Status.Successors) == 0 {
		return
	}
	starts := rn.actionsByID(model.TaskStart)
	for _, old := range removed {
		var later []*model.Action
		for _, id := range rn.Status.Successors[cluster.ConfiguredID(old.ID)] {
			later = append(later, starts[id]...)
		}
		if old.Managed {
			rn.relateAcyclic(old.ActionsOf(model.TaskStop), later)
		}
	}
}

// actionsByID returns the actions of a task, by the configured IDs of their resources.
func (rn *transition) actionsByID(task string) map[string][]*model.Action {
	actions := map[string][]*model.Action{}
	for _, r := range rn.All {
		id := cluster.ConfiguredID(r.ID)
		actions[id] = append(actions[id], r.ActionsOf(task)...)
	}
	return actions
}

// keepStopOrder applies the order that the former configuration had. Otherwise a file system could
// be stopped below its server, and that failure would fence the node.
func (rn *transition) keepStopOrder(removed []*model.Resource) {
	stops := rn.actionsByID(model.TaskStop)
	for _, d := range formerDependencies(removed) {
		rn.relateAcyclic(stops[d.Then], stops[d.First])
	}
}

// formerDependencies returns the dependencies that the resources had when they were removed, each once.
func formerDependencies(removed []*model.Resource) (dependencies []cluster.Dependency) {
	seen := map[cluster.Dependency]bool{}
	for _, r := range removed {
		for _, h := range r.History {
			for _, d := range h.Source.Dependencies {
				if !seen[d] {
					seen[d] = true
					dependencies = append(dependencies, d)
				}
			}
		}
	}
	return dependencies
}

func (rn *transition) relateAcyclic(firsts, thens []*model.Action) {
	earlier := ancestors(firsts)
	for _, then := range thens {
		for _, first := range firsts {
			if !earlier[then] {
				rn.Relate(first, then, afterStop(first))
			}
		}
	}
}

// probesAfterRemovals delays probes until the removed resources have stopped. A new resource may stand
// for the same service, address or mount, under any agent. An earlier probe would adopt that, and the
// stop would then take it away unnoticed.
func (rn *transition) probesAfterRemovals(removed []*model.Resource) {
	waits := map[*model.Action][]*model.Action{} // the points that each probe waits for
	rn.awaitRemovalsOnNode(removed, waits)
	rn.awaitRemovalsOfAgent(removed, waits)
	earlier := ancestors(slices.Concat(slices.Collect(maps.Values(waits))...))
	startsEarlier := func(o *model.Relation) bool { return earlier[o.Then] && o.Then.Task == model.TaskStart }
	active := rn.configuredIDs(func(r *model.Resource) bool { return len(r.Active) > 0 })
	starts := rn.actionsByID(model.TaskStart)
	for _, probe := range rn.probes() {
		if waits[probe] == nil || slices.ContainsFunc(probe.After, startsEarlier) { // no start may overtake a probe
			continue
		}
		isStopped := !active[probe.Resource.ConfiguredID()]
		for _, o := range probe.After {
			if earlier[o.Then] { // a dependent has to stop, whatever the probe finds
				o.Kind = model.RelNone
			} else if isStopped && o.Kind == model.RelSeq && o.Then.Task == model.TaskStart {
				o.Kind = strict
			}
		}
		for _, start := range starts[probe.Resource.ConfiguredID()] { // a clone's own start holds no instance back
			if len(start.Resource.Active) == 0 && !earlier[start] {
				rn.Relate(probe, start, strict)
			}
		}
		for _, point := range waits[probe] {
			point.Optional = false
			rn.Relate(point, probe, strict)
		}
	}
}

// awaitRemovalsOnNode lets each probe wait for the removed resources on its own node. The former
// dependents of those are exempt, because they have to stop first if they run.
func (rn *transition) awaitRemovalsOnNode(removed []*model.Resource, waits map[*model.Action][]*model.Action) {
	stopped := map[*model.Node]*model.Action{}
	for _, r := range removed {
		for _, stop := range r.ActionsOf(model.TaskStop) {
			if stop.Node == nil {
				continue
			}
			stopped[stop.Node] = rn.GlobalPoint("removed_on_" + stop.Node.Name)
			rn.Relate(stop, stopped[stop.Node], afterStop(stop))
		}
	}
	dependents := map[string]bool{}
	for _, d := range formerDependencies(removed) {
		dependents[d.Then] = true
	}
	for _, probe := range rn.probes() {
		point := stopped[probe.Node]
		if point != nil && !dependents[probe.Resource.ConfiguredID()] {
			waits[probe] = append(waits[probe], point)
		}
	}
}

// awaitRemovalsOfAgent lets the probes of a resource that no node knows yet wait for the removed
// resources of the same agent, on all nodes. That also delays its start, as a rename requires.
func (rn *transition) awaitRemovalsOfAgent(removed []*model.Resource, waits map[*model.Action][]*model.Action) {
	stopped := map[cluster.Agent]*model.Action{}
	for _, r := range removed {
		if stopped[r.Agent] == nil {
			stopped[r.Agent] = rn.GlobalPoint("removed_" + r.ID)
		}
		for _, stop := range r.ActionsOf(model.TaskStop) {
			rn.Relate(stop, stopped[r.Agent], afterStop(stop))
		}
	}
	known := rn.configuredIDs(func(r *model.Resource) bool { return r.Known.Len() > 0 })
	for _, probe := range rn.probes() {
		point := stopped[probe.Resource.Agent]
		if point != nil && !known[probe.Resource.ConfiguredID()] {
			waits[probe] = append(waits[probe], point)
		}
	}
}

// probes returns the probes of all resources but fence devices, which replace no service.
func (rn *transition) probes() (probes []*model.Action) {
	for _, r := range rn.All {
		if !r.IsFence {
			probes = append(probes, r.ActionsOf(model.TaskMonitor)...)
		}
	}
	return probes
}

// configuredIDs returns the configured IDs of the resources of which some instance matches.
func (rn *transition) configuredIDs(matches func(*model.Resource) bool) map[string]bool {
	ids := map[string]bool{}
	for _, r := range rn.All {
		if matches(r) {
			ids[r.ConfiguredID()] = true
		}
	}
	return ids
}

// ancestors returns the actions, and all that they may have to wait for.
func ancestors(actions []*model.Action) map[*model.Action]bool {
	found := map[*model.Action]bool{}
	for queue := slices.Clone(actions); len(queue) > 0; queue = queue[1:] {
		if a := queue[0]; !found[a] {
			found[a] = true
			for _, o := range a.Before {
				if o.Kind != model.RelNone {
					queue = append(queue, o.First)
				}
			}
		}
	}
	return found
}
