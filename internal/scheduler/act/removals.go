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
	seen := map[cluster.Dependency]bool{}
	for _, r := range removed {
		for _, h := range r.History {
			for _, d := range h.Source.Dependencies {
				if !seen[d] {
					seen[d] = true
					rn.relateAcyclic(stops[d.Then], stops[d.First])
				}
			}
		}
	}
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

// probesAfterRemovals delays the first probes of a resource until the removed resources of the same
// agent have stopped. After a rename both stand for one service: an earlier probe would find it
// running, and the stop would then look like a failure.
func (rn *transition) probesAfterRemovals(removed []*model.Resource) {
	stopped := map[cluster.Agent]*model.Action{}
	for _, r := range removed {
		if stopped[r.Agent] == nil {
			stopped[r.Agent] = rn.GlobalPoint("removed_" + r.ID)
		}
		for _, stop := range r.ActionsOf(model.TaskStop) {
			rn.Relate(stop, stopped[r.Agent], afterStop(stop))
		}
	}
	earlier := ancestors(slices.Collect(maps.Values(stopped)))
	startsEarlier := func(o *model.Relation) bool { return earlier[o.Then] && o.Then.Task == model.TaskStart }
	for _, probe := range rn.firstProbes() {
		point := stopped[probe.Resource.Agent]
		if point == nil || slices.ContainsFunc(probe.After, startsEarlier) { // no start may overtake a probe
			continue
		}
		for _, o := range probe.After {
			if earlier[o.Then] { // a dependent has to stop, whatever the probe finds
				o.Kind = model.RelNone
			} else if o.Kind == model.RelSeq && o.Then.Task == model.TaskStart {
				o.Kind = strict
			}
		}
		point.Optional = false
		rn.Relate(point, probe, strict)
	}
}

// firstProbes returns the probes of the resources of which no instance is known on any node.
func (rn *transition) firstProbes() (probes []*model.Action) {
	known := map[string]bool{}
	for _, r := range rn.All {
		if r.Known.Len() > 0 {
			known[cluster.ConfiguredID(r.ID)] = true
		}
	}
	for _, r := range rn.All {
		if !known[cluster.ConfiguredID(r.ID)] {
			probes = append(probes, r.ActionsOf(model.TaskMonitor)...)
		}
	}
	return probes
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
