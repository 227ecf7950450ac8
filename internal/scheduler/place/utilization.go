package place

import (
	"sort"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// sortByUtilization sorts resources before placement: priority; score on the
// current node; first difference of scores over the nodes.
func (rn *Placement) sortByUtilization() {
	order := rn.sortedNodes(make(model.ScoreVector, len(rn.Nodes)), nil)
	scores := make(map[*model.Resource]model.ScoreVector, len(rn.Resources))
	for _, r := range rn.Resources {
		var v model.ScoreVector
		rn.mergePreferences(r, nil, &v, nil, 1, mergeThisWith)
		scores[r] = v
	}
	at := func(r *model.Resource, n *model.Node) model.Score {
		if s := scores[r].At(n); n != nil && s != model.Absent {
			return s
		}
		return -model.Infinity
	}
	sort.SliceStable(rn.Resources, func(i, j int) bool {
		a, b := rn.Resources[i], rn.Resources[j]
		if a.Priority != b.Priority {
			return a.Priority > b.Priority
		}
		if sa, sb := at(a, a.Current()), at(b, b.Current()); sa != sb {
			return sa > sb
		}
		for _, n := range order {
			if sa, sb := at(a, n), at(b, n); sa != sb {
				return sa > sb
			}
		}
		return false
	})
}

// banInsufficient bans r from nodes without room for it: together with
// everything that will be forced to the same place if some node can hold all of
// that, else for it alone. In the latter case it returns the node with the most
// free capacity.
func (rn *Placement) banInsufficient(r *model.Resource) *model.Node {
	if rn.Options.Placement == settings.PlaceDefault {
		return nil
	}
	rn.companions++
	together := &companions{run: rn, list: rn.together[:0], mark: rn.companions, demand: rn.demand[:0]}
	together.follow(r, r)
	together.add(r)
	for _, c := range together.list {
		together.addDemand(c)
	}
	demand := together.demand
	rn.together, rn.demand = together.list, demand
	var mostFree *model.Node
	capable := false
	for i, s := range r.Allowed {
		n := rn.Nodes[i]
		if s == model.Absent || s < 0 || !n.Available() {
			continue
		}
		capable = capable || n.Holds(demand)
		if mostFree == nil || n.CompareCapacity(mostFree) < 0 {
			mostFree = n
		}
	}
	if capable {
		mostFree = nil
	} else {
		demand = r.Utilization
	}
	for i, s := range r.Allowed {
		if n := rn.Nodes[i]; s != model.Absent && s >= 0 && n.Available() && !n.Holds(demand) {
			rn.Ban(r, n, -model.Infinity, "utilization")
		}
	}
	return mostFree
}

// companions are the resources that mandatory colocations force together, each of
// which bears the mark.
type companions struct {
	run    *Placement
	list   []*model.Resource
	mark   int
	demand model.Amounts // what those of them that are not placed yet need
}

func (k *companions) has(r *model.Resource) bool { return k.run.of(r).companionMark == k.mark }

func (k *companions) add(r *model.Resource) {
	if !k.has(r) {
		k.run.of(r).companionMark = k.mark
		k.list = append(k.list, r)
	}
}

// follow collects what r must be with, in both directions. From a clone it does
// not go on to dependents that are no clones: they follow one instance only.
func (k *companions) follow(r, orig *model.Resource) {
	if r.IsGroup() && (r.Group.Colocated || (r.Parent != nil && r.Parent.IsClone())) {
		k.add(r)
		for _, m := range r.Children {
			k.follow(m, orig)
		}
		return
	}
	if k.has(r) {
		return
	}
	k.add(r)
	for _, c := range k.run.thisWithOf(r) {
		if c.Primary != orig && c.Mandatory() && effectOf(r, c.Primary, c, true) == affectsNode {
			k.follow(c.Primary, orig)
		}
	}
	for _, c := range k.run.withThisOf(r) {
		if c.Dependent == orig || (r.IsClone() && !c.Dependent.IsClone()) {
			continue
		}
		if c.Mandatory() && effectOf(c.Dependent, r, c, true) == affectsNode {
			k.follow(c.Dependent, orig)
		}
	}
}

// addDemand adds what r, not placed yet, needs. Members and instances that are
// listed themselves are not counted twice.
func (k *companions) addDemand(r *model.Resource) {
	if r.Placed {
		return
	}
	switch {
	case r.IsPrimitive():
		for _, needed := range r.Utilization {
			if a := k.demand.Find(needed.Name); a != nil {
				a.N += needed.N
			} else {
				k.demand = append(k.demand, needed)
			}
		}
	case r.IsGroup():
		for _, m := range r.Children {
			if !m.Placed && !k.has(m) {
				k.addDemand(m)
			}
			if !r.Group.Colocated && (r.Parent == nil || !r.Parent.IsClone()) {
				return // the members may be apart
			}
		}
	case r.IsClone():
		k.addCloneDemand(r)
	case r.IsBundle():
		if len(r.Bundle.Replicas) > 0 {
			k.addDemand(r.Bundle.Replicas[0].Container)
		}
	}
}

// addCloneDemand counts one instance, unless one is listed already.
func (k *companions) addCloneDemand(r *model.Resource) {
	existing := false
	for _, c := range r.Children {
		if k.has(c) {
			existing = true
			continue
		}
		for _, m := range c.Children {
			if k.has(m) {
				k.addDemand(c)
				existing = true
				break
			}
		}
	}
	if !existing && len(r.Children) > 0 {
		k.addDemand(r.Children[0])
	}
}
