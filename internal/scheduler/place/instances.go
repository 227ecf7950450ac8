package place

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// Distribution of the instances of clones, and of a bundle's containers, over
// nodes (SCHEDULER.md 13).

// placeInstances distributes instances, total in all and perNode per node.
// Those that can stay where they are stay.
func (rn *Placement) placeInstances(collective *model.Resource, instances []*model.Resource, total, perNode int) {
	nodes := resetCounts(collective, rn)
	optimal := 0
	if nodes > 0 {
		optimal = total / nodes
	}
	optimal = max(optimal, 1)

	assigned := 0
	for _, i := range instances {
		// Placed last like other failed instances, it would share its node with a new one.
		if rn.Status.BlockedInstancesStay && !i.Placed && i.Failed && model.AnyBlocked(i) && rn.placeInstance(i, nil, perNode) != nil {
			assigned++
		}
	}
	for _, i := range instances {
		if assigned >= total {
			break
		}
		if i.Placed {
			continue
		}
		if n := stayNode(i, optimal); n != nil && rn.placeEarly(i, n, perNode, total-assigned) {
			assigned++
			i.Primitives(func(m *model.Resource) {
				if m.Assigned == nil { // a member that cannot run where the rest does
					nowhereToRun(m)
				}
			})
		}
	}
	for _, i := range instances {
		if i.Placed {
			continue
		}
		if assigned >= total {
			rn.Ban(i, nil, -model.Infinity, settings.CloneMax.Name)
		} else if rn.placeInstance(i, nil, perNode) != nil {
			assigned++
		}
	}
}

// resetCounts zeroes the counters of instances per node and returns how many of
// the collective's nodes can run resources.
func resetCounts(r *model.Resource, rn *Placement) int {
	r.Counts = make([]int32, len(rn.Nodes))
	available := 0
	for i, s := range r.Allowed {
		if s != model.Absent && rn.Nodes[i].Available() {
			available++
		}
	}
	return available
}

// stayNode is the node that an instance is active on if it may stay there as far
// as that node's health and share of instances go; else nil.
func stayNode(i *model.Resource, optimal int) *model.Node {
	if len(i.Active) == 0 || i.Failed {
		return nil
	}
	n := i.Current()
	if !n.Available() || n.Score < 0 {
		return nil
	}
	if i.Parent.Allowed.At(n) != model.Absent && int(i.Parent.Counts[n.Index]) >= optimal {
		return nil
	}
	return n
}

// placeEarly tries to keep an instance on its current node. Whenever the instance
// would rather go elsewhere, one instance is reserved there, on scratch
// counters, and the instance is tried again: so nodes get their share by
// preference, and instances move no more than they need to.
func (rn *Placement) placeEarly(i *model.Resource, current *model.Node, perNode, available int) bool {
	if s := i.Allowed.At(current); s == model.Absent || s < 0 || !current.Available() {
		return false
	}
	parent := i.Parent
	counts := parent.Counts
	parent.Counts = append([]int32(nil), counts...)
	saved := rn.saveScores(i)
	success := false
	for reserved := 0; reserved < available; {
		chosen := rn.placeInstance(i, current, perNode)
		if chosen == current {
			success = true
			break
		}
		saved.restore(rn)
		rn.unplace(i)
		if chosen == nil {
			break
		}
		reserved++
	}
	parent.Counts = counts
	if success && parent.Allowed.At(current) != model.Absent {
		parent.Counts[current.Index]++
	}
	return success
}

// savedScores are the score vectors of a resource and everything in it, with how
// many contributions had been noted.
type savedScores []struct {
	resource *model.Resource
	scores   model.ScoreVector
	noted    int
}

func (rn *Placement) saveScores(r *model.Resource) savedScores {
	var all savedScores
	var visit func(*model.Resource)
	visit = func(r *model.Resource) {
		all = append(all, struct {
			resource *model.Resource
			scores   model.ScoreVector
			noted    int
		}{r, r.Allowed.Clone(), len(rn.Factors[r])})
		for _, c := range r.Children {
			visit(c)
		}
	}
	visit(r)
	return all
}

// restore puts the vectors back; it may be called again.
func (s savedScores) restore(rn *Placement) {
	for _, e := range s {
		e.resource.Allowed = e.scores.Clone()
		if rn.Opts.Reasons {
			rn.Factors[e.resource] = rn.Factors[e.resource][:e.noted]
		}
	}
}

// placeInstance closes the nodes that cannot take the instance and places it.
func (rn *Placement) placeInstance(i *model.Resource, prefer *model.Node, perNode int) *model.Node {
	if rn.of(i).placing {
		return nil
	}
	for k, s := range i.Allowed {
		if n := rn.Nodes[k]; s != model.Absent && !canTake(i, n, perNode) {
			if n.Available() {
				rn.Note(i, n, cluster.InstancesPerNode, -model.Infinity)
			}
			i.Allowed[k] = -model.Infinity
			for _, m := range i.Children {
				if m.Allowed.At(n) != model.Absent {
					m.Allowed[k] = -model.Infinity
				}
			}
		}
	}
	chosen := rn.place(i, prefer, prefer == nil)
	if chosen != nil && i.Parent.Allowed.At(chosen) != model.Absent {
		i.Parent.Counts[chosen.Index]++
	}
	return chosen
}

// canTake tells whether n may get the instance i of its parent.
func canTake(i *model.Resource, n *model.Node, perNode int) bool {
	if i.Removed || !n.Available() {
		return false
	}
	s := i.Parent.Allowed.At(n)
	return s != model.Absent && s >= 0 && int(i.Parent.Counts[n.Index]) < perNode
}

// sortInstances puts the instances into the order in which they are placed. The
// comparison can run in a circle (what is active on fewer nodes comes first, but what
// may not stay where it is comes after what is active nowhere); then the outcome
// depends on who is compared, so that halves are sorted and merged, as in Pacemaker.
func (rn *Placement) sortInstances(instances []*model.Resource) {
	rn.sorts++
	rn.sortHalves(instances, make([]*model.Resource, len(instances)))
}

func (rn *Placement) sortHalves(list, scratch []*model.Resource) {
	if len(list) < 2 {
		return
	}
	half := len(list) / 2
	rn.sortHalves(list[:half], scratch[:half])
	rn.sortHalves(list[half:], scratch[half:])
	copy(scratch, list)
	first, second := scratch[:half], scratch[half:len(list)]
	for i := range list {
		if len(second) == 0 || len(first) > 0 && rn.compareInstances(first[0], second[0]) <= 0 {
			list[i], first = first[0], first[1:]
		} else {
			list[i], second = second[0], second[1:]
		}
	}
}

// compareInstances is negative if a is placed before b.
func (rn *Placement) compareInstances(a, b *model.Resource) int {
	if na, nb := len(a.Active)+a.ActiveAgain, len(b.Active)+b.ActiveAgain; na > 0 && nb > 0 && na != nb {
		return na - nb
	}
	nodeA, canA := allowedCurrent(a)
	nodeB, canB := allowedCurrent(b)
	if canA != canB {
		return firstIf(canA)
	}
	if a.Priority != b.Priority {
		return firstIf(a.Priority > b.Priority)
	}
	if nodeA == nil || nodeB == nil {
		if nodeA == nil && nodeB == nil {
			return 0
		}
		return firstIf(nodeA != nil)
	}
	if nodeA.Available() != nodeB.Available() {
		return firstIf(nodeA.Available())
	}
	inA, inB := a.Parent.Allowed.At(nodeA) != model.Absent, b.Parent.Allowed.At(nodeB) != model.Absent
	if !inA || !inB {
		if inA == inB {
			return 0
		}
		return firstIf(inA)
	}
	if ca, cb := countOn(a.Parent, nodeA), countOn(b.Parent, nodeB); ca != cb {
		return firstIf(ca < cb)
	}
	if fa, fb := anyFailed(a), anyFailed(b); fa != fb {
		return firstIf(fb)
	}
	if ca, cb := rn.preferenceInSort(a, nodeA), rn.preferenceInSort(b, nodeB); ca != cb {
		return firstIf(ca > cb)
	}
	return model.InstanceNumber(a) - model.InstanceNumber(b)
}

func firstIf(first bool) int {
	if first {
		return -1
	}
	return 1
}

// allowedCurrent is the node that r is active on and may stay on; ok is false if
// it is active where it may not be.
func allowedCurrent(r *model.Resource) (n *model.Node, ok bool) {
	n = r.Current()
	if n == nil {
		return nil, true
	}
	if s := r.Allowed.At(n); s == model.Absent || s < 0 {
		return nil, false
	}
	return n, true
}

func countOn(r *model.Resource, n *model.Node) int32 {
	if n.Index < len(r.Counts) {
		return r.Counts[n.Index]
	}
	return 0
}

func anyFailed(r *model.Resource) bool {
	if r.Failed {
		return true
	}
	for _, c := range r.Parts() {
		if anyFailed(c) {
			return true
		}
	}
	return false
}

// preferenceInSort is colocationPreference, worked out once in a sort.
func (rn *Placement) preferenceInSort(i *model.Resource, n *model.Node) model.Score {
	if rn.of(i).sortedIn != rn.sorts {
		rn.of(i).sortedIn, rn.of(i).preference = rn.sorts, rn.colocationPreference(i, n)
	}
	return rn.of(i).preference
}

// colocationPreference is how much colocated resources want instance i on n.
func (rn *Placement) colocationPreference(i *model.Resource, n *model.Node) model.Score {
	scores := make(model.ScoreVector, len(rn.Nodes))
	for k := range scores {
		scores[k] = model.Absent
	}
	scores[n.Index] = n.Score
	rn.mergeOnly = n
	for _, c := range rn.thisWithOf(i) {
		rn.mergeInto(c.Primary, i, &scores, c, 0)
	}
	if !i.IsInstance() || !rn.mergeAllAtOnce(i, i.Parent, scores, allOnes, mergePositive) {
		for _, c := range rn.withThisOf(i) {
			if hasInfluence(c, i) {
				rn.mergeInto(c.Dependent, i, &scores, c, mergePositive)
			}
		}
	}
	rn.mergeOnly = nil
	return scores[n.Index]
}
