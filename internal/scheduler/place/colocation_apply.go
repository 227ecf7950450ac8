package place

import (
	"strings"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// How a colocation with a placed primary changes the scores of its dependent
// (SCHEDULER.md 11, "Effect of one constraint on D's scores").

// colocationEffect is what a colocation concerns at the present moment.
type colocationEffect uint8

const (
	affectsNothing colocationEffect = iota
	affectsNode
	affectsRole
)

// effectOf tells what c means for dependent now. With preview, what it would
// mean if the primary were placed and the dependent not.
func effectOf(dependent, primary *model.Resource, c *model.Colocation, preview bool) colocationEffect {
	if !preview && !primary.Placed {
		return affectsNothing
	}
	d, p := roleOwner(dependent), roleOwner(primary)
	if c.DependentRole >= settings.RoleUnpromoted && d.Parent != nil && d.Parent.Promotable && d.Placed {
		return affectsRole
	}
	if !preview && dependent.Placed {
		return affectsNothing
	}
	if c.DependentRole != settings.RoleUnknown && c.DependentRole != d.NextRole {
		return affectsNothing
	}
	if c.PrimaryRole != settings.RoleUnknown && c.PrimaryRole != p.NextRole {
		return affectsNothing
	}
	return affectsNode
}

// roleOwner is whose role counts: for a bundle's container, that of the
// resource inside.
func roleOwner(r *model.Resource) *model.Resource {
	if r.IsReplica {
		for _, p := range r.Parent.Bundle.Replicas {
			if p.Container == r && p.Child != nil {
				return p.Child
			}
		}
	}
	return r
}

// colocate applies c to dependent, the constraint's dependent or something in
// it, given where primary went.
func (rn *Placement) colocate(dependent, primary *model.Resource, c *model.Colocation) {
	if dependent.IsGroup() {
		switch {
		case len(dependent.Children) == 0:
		case dependent.Group.Colocated:
			// The others follow their predecessors.
			rn.colocate(dependent.Children[0], primary, c)
		case !c.Mandatory():
			for _, m := range dependent.Children {
				rn.colocate(m, primary, c)
			}
		}
		return
	}
	rn.colocateWith(dependent, primary, c)
}

// colocateWith applies c by the kind of the primary.
func (rn *Placement) colocateWith(dependent, primary *model.Resource, c *model.Colocation) {
	switch {
	case primary.IsGroup():
		rn.colocateWithGroup(dependent, primary, c)
	case primary.IsClone():
		rn.colocateWithClone(dependent, primary, c)
	case primary.IsBundle():
		rn.colocateWithBundle(dependent, primary, c)
	default:
		switch effectOf(dependent, primary, c, false) {
		case affectsRole:
			rn.colocatePromotion(dependent, primary, c)
		case affectsNode:
			rn.colocateScores(dependent, primary, c)
		}
	}
}

// colocateScores changes a primitive's scores by where a primitive went.
func (rn *Placement) colocateScores(dependent, primary *model.Resource, c *model.Colocation) {
	if primary.Assigned == nil && c.Score < 0 {
		return // nothing to avoid
	}
	var value string
	var known bool
	if primary.Assigned != nil {
		value, known = rn.colocationValue(primary.Assigned, c, primary)
	}
	work := dependent.Allowed.Clone()
	for i, s := range work {
		if s == model.Absent {
			continue
		}
		switch {
		case primary.Assigned == nil:
			work[i] = (-c.Score).Add(s)
		case rn.sameValue(rn.Nodes[i], c, dependent, value, known):
			if !c.Mandatory() { // a requirement adds no preference
				work[i] = c.Score.Add(s)
			}
		case c.Mandatory():
			work[i] = -model.Infinity
		}
	}
	if c.Infinite() || rn.anyAvailable(work) {
		dependent.Allowed = work
	}
}

// anyAvailable tells whether some node may run resources and has a score of at
// least 0. A guest counts only if its container has been placed.
func (rn *Placement) anyAvailable(v model.ScoreVector) bool {
	for i, s := range v {
		if s >= 0 && rn.Nodes[i].AvailableWithGuest() {
			return true
		}
	}
	return false
}

// colocationValue is what makes nodes the same for c, as r sees n. Whatever is
// in a bundle lives, for this purpose, on its container's host.
func (rn *Placement) colocationValue(n *model.Node, c *model.Colocation, r *model.Resource) (string, bool) {
	name := c.Attribute
	if name == "" {
		name = "#uname"
	}
	if n.IsBundle() && r.InBundle() {
		return rn.AttributeAt(n, name, true, model.AssignedHost)
	}
	return rn.AttributeFor(n, name, r, model.AssignedHost)
}

// sameValue tells whether n, as r sees it, has that value. Unset equals unset.
func (rn *Placement) sameValue(n *model.Node, c *model.Colocation, r *model.Resource, value string, known bool) bool {
	v, ok := rn.colocationValue(n, c, r)
	return ok == known && strings.EqualFold(v, value)
}

// colocateWithGroup: a mandatory colocation with a group needs all of it, so its
// last member; a preference looks at the first.
func (rn *Placement) colocateWithGroup(dependent, group *model.Resource, c *model.Colocation) {
	if !group.Placed || len(group.Children) == 0 {
		return
	}
	switch {
	case group.Group.Colocated && c.Mandatory():
		rn.colocateWith(dependent, group.Children[len(group.Children)-1], c)
	case group.Group.Colocated:
		rn.colocateWith(dependent, group.Children[0], c)
	case !c.Mandatory():
		for _, m := range group.Children {
			rn.colocateWith(dependent, m, c)
		}
	}
}

func (rn *Placement) colocateWithClone(dependent, clone *model.Resource, c *model.Colocation) {
	if !clone.Placed {
		return
	}
	if clone.Promotable && c.PrimaryRole != settings.RoleUnknown {
		if !dependent.Placed {
			rn.colocateWithRole(dependent, clone, c)
			return
		}
		if c.DependentRole == settings.RolePromoted {
			rn.colocatePromotionWithClone(dependent, clone, c)
			return
		}
	}
	if rn.interleaves(c) {
		instance := rn.compatibleInstance(dependent, clone.Children)
		switch {
		case instance != nil:
			rn.colocate(dependent, instance, c)
		case c.Mandatory():
			rn.setPlace(dependent, nil, true, true)
		}
		return
	}
	if !c.Mandatory() {
		for _, i := range clone.Children {
			rn.colocateWith(dependent, i, c)
		}
		return
	}
	var hosts model.NodeSet
	for _, i := range clone.Children {
		if n := placeOf(i); n != nil && !model.AnyBlocked(i) {
			hosts.Put(n)
		}
	}
	rn.restrictTo(dependent, hosts)
}

// restrictTo bans r from all nodes but those.
func (rn *Placement) restrictTo(r *model.Resource, hosts model.NodeSet) {
	for i, s := range r.Allowed {
		if s != model.Absent && !hosts.Has(rn.Nodes[i]) {
			r.Allowed[i] = -model.Infinity
		}
	}
}

// interleaves tells whether c relates instance with instance.
func (rn *Placement) interleaves(c *model.Colocation) bool {
	d := c.Dependent
	if d.KindRank() < 2 || !d.Options.Interleave {
		return false
	}
	return perNode(d) == perNode(c.Primary)
}

// perNode is how many instances of r a node may have.
func perNode(r *model.Resource) int {
	switch {
	case r.IsClone():
		return r.Clone.NodeMax
	case r.IsBundle():
		return r.Bundle.PerHost
	}
	return 1
}

// compatibleInstance finds, among instances or containers, the one that is where r
// is; or, if r has no node yet, on the best of r's nodes that has one. A bundle node
// stands for its host.
func (rn *Placement) compatibleInstance(r *model.Resource, instances []*model.Resource) *model.Resource {
	if n := placeOf(r); n != nil {
		return firstOn(instances, n.BundleHost(), placeOf)
	}
	firsts := rn.firstOnEach(instances, placeOf)
	return rn.bestWhere(r.Allowed, func(n *model.Node) *model.Resource {
		if host := n.BundleHost(); host != nil {
			return firsts[host.Index]
		}
		return nil
	})
}

// placeOf is the node that r is assigned to; for a collective, if it is one.
func placeOf(r *model.Resource) *model.Node {
	if r.IsPrimitive() {
		return r.Assigned
	}
	var found *model.Node
	for _, c := range r.Children {
		n := placeOf(c)
		if n == nil {
			continue
		}
		if found != nil && found != n {
			return nil
		}
		found = n
	}
	return found
}

// nextRoleOf is the highest next role in r.
func nextRoleOf(r *model.Resource) settings.Role {
	return highestRole(r, func(p *model.Resource) settings.Role { return p.NextRole })
}

// currentRoleOf is the highest present role in r.
func currentRoleOf(r *model.Resource) settings.Role {
	return highestRole(r, func(p *model.Resource) settings.Role { return p.Role })
}

func highestRole(r *model.Resource, of func(primitive *model.Resource) settings.Role) settings.Role {
	if r.IsPrimitive() {
		return of(r)
	}
	best := settings.RoleUnknown
	for _, c := range r.Children {
		best = max(best, highestRole(c, of))
	}
	return best
}

// colocateWithRole places an unplaced dependent by where the clone's instances
// of the wanted role are.
func (rn *Placement) colocateWithRole(dependent, clone *model.Resource, c *model.Colocation) {
	gains := map[*model.Node]model.Score{}
	for _, i := range clone.Children {
		n := placeOf(i)
		if n == nil || nextRoleOf(i) != c.PrimaryRole {
			continue
		}
		if !c.Mandatory() {
			value, known := rn.colocationValue(n, c, clone)
			for k, s := range dependent.Allowed {
				if s != model.Absent && rn.sameValue(rn.Nodes[k], c, dependent, value, known) {
					dependent.Allowed[k] = s.Add(c.Score)
				}
			}
		}
		gains[n] = assignedScore(i)
	}
	if !c.Mandatory() || (c.DependentRole == settings.RolePromoted && c.PrimaryRole == settings.RolePromoted) {
		return
	}
	for k, s := range dependent.Allowed {
		if s == model.Absent {
			continue
		}
		gain, ok := gains[rn.Nodes[k]]
		if !ok {
			dependent.Allowed[k] = -model.Infinity
			continue
		}
		dependent.Allowed[k] = s.Add(gain)
	}
}

// assignedScore is the score that r's node had when r was placed.
func assignedScore(r *model.Resource) model.Score {
	for len(r.Children) > 0 {
		r = r.Children[0]
	}
	return r.AssignedScore
}

func (rn *Placement) colocateWithBundle(dependent, bundle *model.Resource, c *model.Colocation) {
	if !bundle.Placed {
		return
	}
	replicas := bundle.Bundle.Replicas
	if c.Dependent.KindRank() >= 2 {
		containers := make([]*model.Resource, len(replicas))
		for i, p := range replicas {
			containers[i] = p.Container
		}
		match := rn.compatibleInstance(dependent, containers)
		switch {
		case match != nil:
			rn.colocate(dependent, match, c)
		case c.Mandatory():
			rn.setPlace(dependent, nil, true, true)
		}
		return
	}
	if !c.Mandatory() {
		for _, p := range replicas {
			rn.colocateWith(dependent, p.Container, c)
		}
		return
	}
	var hosts model.NodeSet
	for _, p := range replicas {
		n := p.Container.Assigned
		if n == nil || p.Container.Blocked {
			continue
		}
		if c.PrimaryRole >= settings.RolePromoted && (p.Child == nil || p.Child.NextRole < settings.RolePromoted) {
			continue
		}
		hosts.Put(n)
	}
	rn.restrictTo(dependent, hosts)
}

// colocatePromotion changes the promotion priority of a placed instance by where
// a primitive went (SCHEDULER.md 14).
func (rn *Placement) colocatePromotion(dependent, primary *model.Resource, c *model.Colocation) {
	place := placeOf(dependent)
	if place == nil || (c.PrimaryRole != settings.RoleUnknown && c.PrimaryRole != roleOwner(primary).NextRole) {
		return
	}
	same := false
	if primary.Assigned != nil {
		value, known := rn.colocationValue(primary.Assigned, c, primary)
		same = rn.sameValue(place, c, dependent, value, known)
	}
	s := c.Score
	switch {
	case same && c.DependentRole == settings.RoleUnpromoted:
		s = -s
	case same:
	case c.Mandatory() && c.DependentRole == settings.RolePromoted:
		s = -s
	default:
		return
	}
	dependent.Priority = dependent.Priority.Add(s)
}

// colocatePromotionWithClone changes the promotion priority of a placed instance
// by whether the clone has an instance of the wanted role where it is.
func (rn *Placement) colocatePromotionWithClone(dependent, clone *model.Resource, c *model.Colocation) {
	if place := placeOf(dependent); place != nil {
		value, known := rn.colocationValue(place, c, dependent)
		for _, i := range clone.Children {
			n := placeOf(i)
			if n != nil && nextRoleOf(i) == c.PrimaryRole && !model.AnyBlocked(i) && rn.sameValue(n, c, clone, value, known) {
				dependent.Priority = dependent.Priority.Add(c.Score)
				return
			}
		}
	}
	if c.Mandatory() {
		dependent.Priority = -model.Infinity
	}
}
