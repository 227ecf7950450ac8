package place

import (
	"sort"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// Which instances of a promotable clone are promoted (SCHEDULER.md 14).

// addPromotionScores adds positive promotion scores to the instances' node
// scores, and raises each instance's priority to the highest of them.
func (rn *Placement) addPromotionScores(c *model.Resource) {
	if rn.of(c).scoresAdded {
		return
	}
	rn.of(c).scoresAdded = true
	for _, i := range c.Children {
		for k, s := range i.Allowed {
			n := rn.Nodes[k]
			if s == model.Absent || !n.Available() {
				continue
			}
			promotion, _ := rn.promotionScore(i, n)
			if promotion > 0 {
				i.Allowed[k] = s.Add(promotion)
				rn.Note(i, n, "promotion score", promotion)
			}
			i.Priority = max(i.Priority, promotion)
		}
	}
}

// promotionScore is the score that the agent gave to promoting r on n; a cloned
// group has the sum of its members'. set is false where there is none.
func (rn *Placement) promotionScore(r *model.Resource, n *model.Node) (total model.Score, set bool) {
	if len(r.Children) > 0 {
		for _, m := range r.Children {
			s, ok := rn.promotionScore(m, n)
			total += s // even beyond infinity: of two such groups the better one wins
			set = set || ok
		}
		return total, set
	}
	if !promotionScoreApplies(r, n) {
		return 0, false
	}
	which := model.AssignedHost
	if !r.Placed {
		which = model.CurrentHost
	}
	names := []string{r.ID} // the agent knows the name that is in its history
	if r.Renamed {
		names[0] = r.HistoryName
	}
	if !r.Unique {
		names = append(names, model.BaseID(r.ID))
	}
	for _, name := range names {
		if text, ok := rn.AttributeFor(n, "master-"+name, r, which); ok {
			return model.ParseScore(text, 0), true
		}
	}
	return 0, false
}

// promotionScoreApplies tells whether a score on n says something of instance r.
func promotionScoreApplies(r *model.Resource, n *model.Node) bool {
	if s := r.Allowed.At(n); s == model.Absent || s < 0 {
		return false
	}
	if !r.Unique {
		clone, base := r.TopInBundle(), model.BaseID(r.ID)
		active := activeMember(clone, base, n)
		if active == r || (active == nil && memberKnownOn(clone, base, n)) {
			return true
		}
	}
	if len(r.Active) == 0 && r.Known.Len() == 0 {
		return true
	}
	return r.Known.Has(n) || r.ActiveOn(n)
}

// activeMember finds, among a clone's instances, the primitive of that
// configured id that is active on n.
func activeMember(clone *model.Resource, base string, n *model.Node) *model.Resource {
	var found *model.Resource
	clone.Primitives(func(p *model.Resource) {
		if found == nil && p.ActiveOn(n) && model.BaseID(p.ID) == base {
			found = p
		}
	})
	return found
}

func memberKnownOn(clone *model.Resource, base string, n *model.Node) bool {
	known := false
	clone.Primitives(func(p *model.Resource) {
		known = known || (p.Known.Has(n) && model.BaseID(p.ID) == base)
	})
	return known
}

// chooseRoles promotes the best instances, up to promoted-max.
func (rn *Placement) chooseRoles(c *model.Resource) {
	c.Counts = make([]int32, len(rn.Nodes)) // now of promoted instances
	for _, i := range c.Children {
		rn.setPromotionPriority(c, i)
	}
	rn.sortForPromotion(c)
	promoted := 0
	for _, i := range c.Children {
		rn.recordPromotion(i)
		var n *model.Node
		if i.Promotion >= 0 && (promoted < c.Clone.PromotedMax || !c.Managed) {
			n = rn.promotionNode(c, i)
		}
		if n == nil || (currentRoleOf(i) < settings.RolePromoted && !rn.Quorate && rn.Options.NoQuorum == settings.QuorumFreeze) {
			setUnpromoted(i)
			continue
		}
		c.Counts[n.Index]++
		promoted++
		setPromoted(i)
	}
}

// setPromotionPriority gives an instance the score by which it competes.
func (rn *Placement) setPromotionPriority(c, i *model.Resource) {
	if i.State() == settings.RoleStarted {
		setCurrentUnpromoted(i)
	}
	i.Promotion = -model.Infinity
	n := placeOf(i)
	if n == nil {
		return
	}
	s, set := rn.promotionScore(i, n)
	rn.of(i).agentScore, rn.of(i).agentScoreSet = s, set
	next := nextRoleOf(i)
	switch next {
	case settings.RoleStarted, settings.RoleUnknown:
		if !set {
			s = -1 // a location score for the promoted role can still outweigh it
		}
		i.Priority = s
	case settings.RoleUnpromoted, settings.RoleStopped:
		i.Priority = -model.Infinity
	}
	for _, l := range append(append([]*model.Location(nil), i.Locations...), c.Locations...) {
		if l.Role != settings.RolePromoted {
			continue
		}
		for _, ns := range l.Scores {
			if ns.Node == n {
				before := i.Priority
				i.Priority = i.Priority.Add(ns.Score)
				rn.notePromotionBar(i, before, l.ID)
			}
		}
	}
	for _, k := range rn.thisWithOf(i) {
		before := i.Priority
		if k.DependentRole >= settings.RoleUnpromoted {
			rn.colocateWith(i, k.Primary, k) // a group competes as a whole
		} else {
			rn.colocate(i, k.Primary, k)
		}
		rn.notePromotionBar(i, before, k.ID)
	}
	i.Promotion = i.Priority
	if next == settings.RolePromoted || i.Promotion > -model.Infinity && promotionUnderWay(i, n) {
		i.Promotion = model.Infinity
	}
}

// promotionUnderWay tells whether something in r is being promoted on n.
func promotionUnderWay(r *model.Resource, n *model.Node) bool {
	found := false
	r.Primitives(func(p *model.Resource) {
		found = found || p.UnderWay && p.PendingTask == model.TaskPromote && p.PendingNode == n
	})
	return found
}

// sortForPromotion brings the clone's node scores, and through them the wishes of
// what depends on the promoted role, into the instances' priorities, and sorts.
func (rn *Placement) sortForPromotion(c *model.Resource) {
	if rn.of(c).promotionReady {
		return
	}
	rn.of(c).promotionReady = true
	apart := rn.mergeApart
	rn.of(c).merging, rn.mergeApart = true, true
	for _, i := range c.Children {
		if n := placeOf(i); n != nil && i.Promotion >= 0 {
			c.Allowed.Add(n, i.Promotion)
		}
	}
	for _, k := range rn.thisWithOf(c) {
		if k.DependentRole == settings.RolePromoted && k.Mandatory() {
			rn.mergePreferences(k.Primary, c, &c.Allowed, k, k.Factor(), 0)
		}
	}
	for _, k := range rn.withThisOf(c) {
		if k.PrimaryRole == settings.RolePromoted && hasInfluence(k, nil) {
			rn.mergePreferences(k.Dependent, c, &c.Allowed, k, k.Factor(), mergeActive|mergePositive)
		}
	}
	rn.requirePromotionTickets(c)
	for _, i := range c.Children {
		n := placeOf(i)
		switch {
		case !i.Managed && nextRoleOf(i) == settings.RolePromoted:
			i.Promotion = model.Infinity
		case n == nil || i.Promotion < 0:
		default:
			i.Promotion = c.Allowed.At(n)
		}
	}
	rn.sorts++
	sort.SliceStable(c.Children, func(x, y int) bool {
		a, b := c.Children[x], c.Children[y]
		if a.Promotion != b.Promotion {
			return a.Promotion > b.Promotion
		}
		if ra, rb := currentRoleOf(a), currentRoleOf(b); ra != rb {
			return ra > rb
		}
		return rn.compareInstances(a, b) < 0
	})
	rn.of(c).merging, rn.mergeApart = false, apart
}

// promotionNode is where instance i would be promoted, or nil if it cannot be.
func (rn *Placement) promotionNode(c, i *model.Resource) *model.Node {
	for _, m := range i.Children {
		if rn.promotionNode(c, m) == nil {
			return nil
		}
	}
	n := placeOf(i)
	switch {
	case n == nil:
		return nil
	case !i.Managed:
		if currentRoleOf(i) != settings.RolePromoted {
			return nil
		}
	case i.Priority < 0 || i.Promotion < 0 || !n.AvailableWithGuest():
		return nil
	}
	if c.Allowed.At(n) == model.Absent || (i.Managed && int(c.Counts[n.Index]) >= c.Clone.PromotedNodeMax) {
		return nil
	}
	return n
}

// setCurrentUnpromoted corrects the present role of what history only showed to
// be started.
func setCurrentUnpromoted(r *model.Resource) {
	if r.Role == settings.RoleStarted {
		r.Role = settings.RoleUnpromoted
	}
	for _, m := range r.Children {
		setCurrentUnpromoted(m)
	}
}

func setUnpromoted(r *model.Resource) {
	r.NextRole = settings.RoleStopped
	if anyPlaced(r) {
		r.NextRole = settings.RoleUnpromoted
	}
	for _, m := range r.Children {
		setUnpromoted(m)
	}
}

// setPromoted leaves alone a next role that something else decided.
func setPromoted(r *model.Resource) {
	if r.NextRole == settings.RoleUnknown {
		r.NextRole = settings.RolePromoted
	}
	for _, m := range r.Children {
		setPromoted(m)
	}
}

// anyPlaced tells whether something in r has a node.
func anyPlaced(r *model.Resource) bool {
	if r.IsPrimitive() {
		return r.Assigned != nil
	}
	for _, c := range r.Children {
		if anyPlaced(c) {
			return true
		}
	}
	return false
}

// recordPromotion keeps the promotion score of an instance.
func (rn *Placement) recordPromotion(i *model.Resource) {
	if !rn.Opts.Scores {
		return
	}
	if n := placeOf(i); n != nil {
		rn.Plan.Scores = append(rn.Plan.Scores, cluster.ScoreEntry{Kind: "promotion", Resource: i.ID, Node: n.Name, Score: i.Promotion.String()})
	}
}
