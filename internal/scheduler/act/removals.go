package act

import (
	"maps"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/scheduler/model"
)

// orderRemovals orders the stops of resources that are no longer configured (SCHEDULER.md 18). It
// must follow all other relations, so that it can avoid cycles.
func (rn *transition) orderRemovals() {
	removed := slices.DeleteFunc(slices.Clone(rn.Resources), func(r *model.Resource) bool {
		return !r.Removed || r.IsFence || len(r.ActionsOf(model.TaskStop)) == 0
	})
	if rn.Status.RemovalsComeFirst && len(removed) > 0 {
		rn.keepStopOrder(removed)
		rn.probesAfterRemovals(removed)
	}
}

// keepStopOrder applies the order that the former configuration had. Otherwise a file system could
// be stopped below its server, and that failure would fence the node.
func (rn *transition) keepStopOrder(removed []*model.Resource) {
	stops := map[string][]*model.Action{}
	for _, r := range rn.All {
		id := cluster.ConfiguredID(r.ID)
		stops[id] = append(stops[id], r.ActionsOf(model.TaskStop)...)
	}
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
				rn.Relate(first, then, model.RelSeq)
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
			rn.Relate(stop, stopped[r.Agent], model.RelSeq)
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
			}
		}
		point.Optional = false
		rn.Relate(point, probe, model.RelSeq)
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
