package place

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// progress is what placement remembers of one resource.
type progress struct {
	placing   bool // being decided (loop guard)
	merging   bool // its scores are being merged (loop guard)
	rescoring bool // its scores are being changed
	scored    int  // version of its scores, except of instances; see rescore

	thisWith, withThis *[]*model.Colocation // the lists as they count for it, once asked for

	hosts       bool // it may see a guest's host instead of the guest ...
	hostsLooked bool // ... once that has been looked at

	preference    model.Score // how much colocated resources want it where it is ...
	sortedIn      int         // ... as of the sort with this number
	companionMark int         // of the last companions that it is one of

	promotionBar  string      // the constraint that keeps an instance from being promoted
	agentScore    model.Score // for its promotion where it is placed ...
	agentScoreSet bool        // ... if there is one

	// Promotable clones.
	scoresAdded    bool // promotion scores are in the instances' node scores
	promotionReady bool // promotion wishes are merged, instances sorted
}

// of is what placement remembers of r.
func (rn *Placement) of(r *model.Resource) *progress { return &rn.progress[r.Index] }

// Place decides the node and next role of every resource, in list order, but connections
// first: where they go decides which remote and guest nodes exist (SCHEDULER.md 12).
func Place(run *model.Run) *Placement {
	rn := &Placement{Run: run}
	rn.mergeApart = rn.Opts.Reasons // so that each preference is seen by itself
	rn.progress = make([]progress, len(rn.All))
	rn.effects, rn.effectsOnClone = make([][2]*mergeEffect, rn.Colocations), make([][3]*mergeEffect, len(rn.All))
	if rn.Options.Placement != settings.PlaceDefault {
		rn.sortByUtilization()
	}
	for _, r := range rn.Resources {
		if r.IsConnection {
			rn.place(r, r.PartialTarget, true)
		}
	}
	for _, r := range rn.Resources {
		if !r.IsConnection {
			rn.place(r, nil, true)
		}
	}
	return rn
}

// place decides where r goes, what it is in and what it depends on first, and
// returns its node. It prefers the node prefer if that is as good as any. With
// stopIfFail a resource without a node is stopped; else the attempt can be
// taken back.
func (rn *Placement) place(r *model.Resource, prefer *model.Node, stopIfFail bool) *model.Node {
	switch r.Kind {
	case cluster.Group:
		return rn.placeGroup(r, prefer, stopIfFail)
	case cluster.Clone:
		rn.placeClone(r, prefer, stopIfFail)
		return nil
	case cluster.Bundle:
		rn.placeBundle(r, prefer, stopIfFail)
		return nil
	}
	return rn.placePrimitive(r, prefer, stopIfFail)
}

// placeGroup places the members in order; built-in colocations keep them
// together. Where they need not be, the group counts as being where the first of
// them is that has a node.
func (rn *Placement) placeGroup(g *model.Resource, prefer *model.Node, stopIfFail bool) *model.Node {
	if g.Placed || rn.of(g).placing {
		return nil
	}
	if len(g.Children) == 0 {
		g.Placed = true
		return nil
	}
	rn.of(g).placing = true
	first := g.Children[0]
	g.Role = first.Role
	var chosen *model.Node
	for _, m := range g.Children {
		if n := rn.place(m, prefer, stopIfFail); chosen == nil {
			chosen = n
		}
	}
	g.NextRole = first.NextRole
	rn.of(g).placing = false
	g.Placed = true
	return chosen
}

// placePrimitive takes the steps of SCHEDULER.md 12.
func (rn *Placement) placePrimitive(r *model.Resource, prefer *model.Node, stopIfFail bool) *model.Node {
	if r.Parent != nil && !rn.of(r.Parent).placing {
		rn.place(r.Parent, prefer, stopIfFail)
	}
	if r.Placed {
		return r.Assigned
	}
	if rn.of(r).placing {
		return nil
	}
	rn.of(r).placing = true
	if !r.InClone() {
		rn.rescore(r, true)
		defer rn.rescore(r, false)
	}

	rn.applyColocations(r)
	if r.NextRole == settings.RoleStopped {
		rn.Ban(r, nil, -model.Infinity, settings.TargetRole.Name)
	} else if r.NextRole > r.Role && !rn.Quorate && rn.Options.NoQuorum == settings.QuorumFreeze {
		r.NextRole = r.Role
	}
	rn.recordScores(r)

	if rn.Options.Fencing && !rn.FencingReady && rn.Config.Origin == cluster.OriginCIB {
		r.Managed = false // nothing could be recovered safely
		rn.forgetLists(r)
	}
	switch {
	case !r.Managed:
		r.NextRole = r.Role
		rn.setPlace(r, r.Current(), true, stopIfFail)
	case rn.Options.StopAll:
		rn.setPlace(r, nil, true, stopIfFail)
	default:
		rn.placeOnBest(r, prefer, stopIfFail)
	}
	rn.of(r).placing = false
	if r.IsConnection {
		rn.connectionPlaced(r)
	}
	return r.Assigned
}

// applyColocations changes r's scores by everything it is colocated with:
// requirements first, so that as many as possible are met.
func (rn *Placement) applyColocations(r *model.Resource) {
	thisWith, withThis := rn.thisWithOf(r), rn.withThisOf(r)
	for _, infinite := range [...]bool{true, false} {
		for _, c := range thisWith {
			if c.Infinite() == infinite {
				rn.applyThisWith(r, c)
			}
		}
		if rn.addAllPreferences(r, infinite) {
			continue
		}
		for _, c := range withThis {
			if c.Infinite() == infinite {
				before := rn.snapshot(r)
				rn.addPreferences(r, c)
				rn.noteChange(r, before, c.ID)
			}
		}
	}
}

// applyThisWith places the primary of c and applies c to r. A constraint on r's
// promoted role and a finite negative one never cost r its last node.
func (rn *Placement) applyThisWith(r *model.Resource, c *model.Colocation) {
	var kept model.ScoreVector
	if c.DependentRole >= settings.RolePromoted || (c.Score < 0 && c.Score > -model.Infinity) {
		kept = r.Allowed.Clone()
	}
	if !c.Primary.Placed {
		rn.place(c.Primary, nil, true)
	}
	before := rn.snapshot(r)
	rn.colocate(r, c.Primary, c)
	if kept != nil && !rn.anyAvailable(r.Allowed) {
		r.Allowed = kept
	}
	rn.noteChange(r, before, c.ID)
}

// connectionPlaced lets the node behind a connection count as online once the
// connection has a place, and as shutting down if it has none.
func (rn *Placement) connectionPlaced(r *model.Resource) {
	rn.connected++
	n := rn.nodeBehind(r)
	if n == nil {
		return
	}
	if r.Assigned != nil && r.NextRole != settings.RoleStopped {
		n.Online = true
		if n.Unseen {
			n.Unclean = false // the connection will be tried first
		}
		return
	}
	n.Shutdown = true
}

// nodeBehind is the node that the connection r makes reachable.
func (rn *Placement) nodeBehind(r *model.Resource) *model.Node {
	if n := rn.Node(r.ID); n != nil && n.Connection == r {
		return n
	}
	for _, n := range rn.Nodes {
		if n.Connection == r {
			return n
		}
	}
	return nil
}

// placeOnBest assigns r to the best node that may run it.
func (rn *Placement) placeOnBest(r *model.Resource, prefer *model.Node, stopIfFail bool) {
	mostFree := rn.banInsufficient(r)
	if prefer == nil {
		prefer = mostFree
	}
	current := r.Current()
	best := rn.bestNode(r.Allowed, current)
	if best == nil {
		rn.setPlace(r, nil, false, stopIfFail)
		return
	}
	bestScore := r.Allowed.At(best)
	chosen := best
	if s := r.Allowed.At(prefer); prefer != nil && s != model.Absent && s >= bestScore && s >= 0 && prefer.Available() && (r.IsInstance() || !avoids(prefer, s)) {
		chosen = prefer
	} else if !(r.Unique && r.IsInstance()) && bestScore > 0 && best.Available() &&
		current != nil && current.Available() && current.Score >= 0 && r.Allowed.At(current) == bestScore && !avoids(current, bestScore) {
		chosen = current // as good as any
	}
	rn.setPlace(r, chosen, false, stopIfFail)
}

// setPlace assigns r, or the primitives in it, to n (nil: nowhere), and tells
// whether that changed anything. Unless forced, a node that may not run it is
// the same as none.
func (rn *Placement) setPlace(r *model.Resource, n *model.Node, force, stopIfFail bool) bool {
	if parts := r.Parts(); len(parts) > 0 {
		changed := false
		for _, c := range parts {
			changed = rn.setPlace(c, n, force, stopIfFail) || changed
		}
		return changed
	}
	s := r.Allowed.At(n)
	if !force && n != nil && (s < 0 || (!n.Available() && !n.IsGuest())) {
		if stopIfFail {
			r.NextRole = settings.RoleStopped
		}
		n = nil
	}
	changed := r.Assigned != n
	rn.unplace(r)
	r.Placed = true
	if n == nil {
		if stopIfFail {
			r.NextRole = settings.RoleStopped
			nowhereToRun(r)
		}
		return changed
	}
	r.Assigned, r.AssignedScore = n, s
	if force {
		r.AssignedScore = n.Score // it was not chosen by its score
	}
	n.Count++
	n.Consume(r)
	return changed
}

// nowhereToRun adapts the actions that exist for r already: it will be stopped.
func nowhereToRun(r *model.Resource) {
	for _, a := range r.Actions {
		switch {
		case a.Task == model.TaskStop:
			a.Optional = false
		case a.Task == model.TaskStart:
			a.Runnable = false
		case a.Interval != 0 && a.ExpectRC != cluster.CodeNotRunning:
			a.Runnable = false
		}
	}
}

// unplace takes r's placement back.
func (rn *Placement) unplace(r *model.Resource) {
	r.Placed = false
	for _, c := range r.Parts() {
		rn.unplace(c)
	}
	n := r.Assigned
	if n == nil {
		return
	}
	r.Assigned = nil
	n.Count--
	n.Release(r)
}

// insistence is the score from which on a resource runs even on an avoided node: that of a move,
// or of an infinite preference or stickiness.
const insistence = 100_000

// avoids tells whether a node with a score comes after all others that may run a resource.
func avoids(n *model.Node, score model.Score) bool { return n.Avoided && score < insistence }

// nodeRanking holds what two nodes are compared by.
type nodeRanking struct {
	rn      *Placement
	scores  model.ScoreVector
	current *model.Node
}

// effective is a node's score, -infinity where it cannot run anything.
func (k nodeRanking) effective(n *model.Node) model.Score {
	if !n.Available() {
		return -model.Infinity
	}
	return k.scores.At(n)
}

// better tells whether a comes before b (SCHEDULER.md 12, "Sorting nodes").
func (k nodeRanking) better(a, b *model.Node) bool {
	sa, sb := k.effective(a), k.effective(b)
	if avoidsA, avoidsB := avoids(a, sa), avoids(b, sb); avoidsA != avoidsB && sa >= 0 && sb >= 0 {
		return avoidsB
	}
	if sa != sb {
		return sa > sb
	}
	strategy := k.rn.Options.Placement
	if strategy == settings.PlaceMinimal {
		return a.Name < b.Name
	}
	if strategy == settings.PlaceBalanced {
		if d := a.CompareCapacity(b); d != 0 {
			return d < 0
		}
	}
	if a.Count != b.Count {
		return a.Count < b.Count
	}
	if a == k.current || b == k.current {
		return a == k.current
	}
	return a.Name < b.Name
}

// bestNode returns the best node with an entry in scores, or nil.
func (rn *Placement) bestNode(scores model.ScoreVector, current *model.Node) *model.Node {
	k := nodeRanking{rn, scores, current}
	var best *model.Node
	for i, s := range scores {
		if s != model.Absent && (best == nil || k.better(rn.Nodes[i], best)) {
			best = rn.Nodes[i]
		}
	}
	return best
}

// bestWhere returns what find finds on the best node with an entry in scores where
// it finds something, or nil.
func (rn *Placement) bestWhere(scores model.ScoreVector, find func(*model.Node) *model.Resource) *model.Resource {
	if rn.Options.Placement == settings.PlaceBalanced { // nodes may be better than each other in a circle
		for _, n := range rn.sortedNodes(scores, nil) {
			if r := find(n); r != nil {
				return r
			}
		}
		return nil
	}
	k := nodeRanking{rn, scores, nil}
	var best *model.Node
	var found *model.Resource
	for i, s := range scores {
		n := rn.Nodes[i]
		if s == model.Absent || best != nil && !k.better(n, best) {
			continue
		}
		if r := find(n); r != nil {
			best, found = n, r
		}
	}
	return found
}

// sortedNodes returns the nodes with an entry in scores, best first.
func (rn *Placement) sortedNodes(scores model.ScoreVector, current *model.Node) []*model.Node {
	out := make([]*model.Node, 0, len(scores))
	for i, s := range scores {
		if s != model.Absent {
			out = append(out, rn.Nodes[i])
		}
	}
	k := nodeRanking{rn, scores, current}
	slices.SortStableFunc(out, func(a, b *model.Node) int {
		if k.better(a, b) {
			return -1
		}
		return 1 // no two are equally good
	})
	return out
}

// recordScores keeps r's scores as they are when its node is chosen; those of
// what is not configured any more interest nobody.
func (rn *Placement) recordScores(r *model.Resource) {
	if !rn.Opts.Scores || r.Removed {
		return
	}
	if rn.Plan.Scores == nil {
		rn.Plan.Scores = make([]cluster.ScoreEntry, 0, min(len(rn.All)*len(rn.Nodes), 1<<16))
	}
	for i, s := range r.Allowed {
		if s != model.Absent {
			rn.Plan.Scores = append(rn.Plan.Scores, cluster.ScoreEntry{Kind: "placement", Resource: r.ID, Node: rn.Nodes[i].Name, Score: s.String()})
		}
	}
}
