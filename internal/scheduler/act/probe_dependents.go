package act

import "linuxha/internal/scheduler/model"

// probesBeforeDependentStops keeps a healthy resource running until the resources that it
// depends on have been probed. The leader plans again as soon as one probe finds something
// active, and that plan takes whatever is still being probed for stopped.
func (rn *transition) probesBeforeDependentStops() {
	if !rn.Status.PlansDuringProbes {
		return
	}
	probes := map[*model.Resource][]*model.Action{}
	for _, a := range rn.Actions {
		// A probe that waits for something, such as unfencing, may be waiting for the stop.
		if a.Task == model.TaskMonitor && a.Interval == 0 && a.Runnable && len(a.Before) == 0 {
			probes[a.Resource.Top()] = append(probes[a.Resource.Top()], a)
		}
	}
	if len(probes) == 0 {
		return
	}
	dependents := rn.dependents()
	for _, r := range rn.Resources {
		if len(probes[r]) == 0 {
			continue
		}
		for _, stop := range dependentStops(r, dependents) {
			for _, probe := range probes[r] {
				rn.Relate(probe, stop, model.RelSeq)
			}
		}
	}
}

// dependents maps each top-level resource to those that a mandatory constraint ties to it.
func (rn *transition) dependents() map[*model.Resource][]*model.Resource {
	dependents := map[*model.Resource][]*model.Resource{}
	add := func(primary, dependent *model.Resource) {
		if primary != nil && dependent != nil && primary.Top() != dependent.Top() {
			dependents[primary.Top()] = append(dependents[primary.Top()], dependent.Top())
		}
	}
	var addColocations func(resources []*model.Resource)
	addColocations = func(resources []*model.Resource) {
		for _, r := range resources {
			for _, c := range r.ThisWith {
				if c.Infinite() {
					add(c.Primary, r)
				}
			}
			addColocations(r.Parts())
		}
	}
	addColocations(rn.Resources)
	for _, o := range rn.Orderings {
		if o.Kind.Has(model.RelBlock) && (o.Then.IsTask(model.TaskStart) || o.Then.IsTask(model.TaskPromote)) {
			add(o.First.Resource, o.Then.Resource)
		}
	}
	return dependents
}

// dependentStops returns the stops and demotions of the healthy resources that depend on r,
// directly or not.
func dependentStops(r *model.Resource, dependents map[*model.Resource][]*model.Resource) (stops []*model.Action) {
	collect := func(p *model.Resource) {
		for _, a := range p.Actions {
			if (a.Task == model.TaskStop || a.Task == model.TaskDemote) && !a.Pseudo && !p.Failed {
				stops = append(stops, a)
			}
		}
	}
	seen := map[*model.Resource]bool{r: true}
	for queue := []*model.Resource{r}; len(queue) > 0; queue = queue[1:] {
		for _, d := range dependents[queue[0]] {
			if !seen[d] {
				seen[d], queue = true, append(queue, d)
				d.Primitives(collect)
			}
		}
	}
	return stops
}
