package read

import (
	"cmp"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// readColocations reads the configured colocation constraints.
func (rn *Input) readColocations() {
	for i := range rn.Config.Colocations {
		rn.readColocation(&rn.Config.Colocations[i])
	}
}

func (rn *Input) readColocation(c *cluster.Colocation) {
	if c.Rule != nil && !rn.Eval.Passes(c.Rule, settings.Context{}) {
		return
	}
	total := model.ParseScore(c.Score, 0)
	if len(c.Sets) > 0 {
		rn.colocateSets(c, total, rn.expandSets(c.Sets))
		return
	}
	dependents, primaries, grouped, bothGrouped, ok := rn.expandPair(c.Resource, c.With)
	switch {
	case !ok:
		rn.Warn("colocation constraint " + c.ID + " is ignored: it names a resource that does not exist")
	case bothGrouped:
		rn.Warn("colocation constraint " + c.ID + " is ignored: two templates or tags cannot be colocated")
	case grouped:
		dependents.Role, primaries.Role = c.Role, c.WithRole
		rn.colocateSets(c, total, []cluster.ResourceSet{dependents, primaries})
	default:
		dependent := rn.constraintResource(c.Resource)
		rn.AddColocation(&model.Colocation{ID: c.ID, Score: total, Attribute: c.NodeAttribute, Configured: true,
			Dependent: dependent, DependentRole: colocationRole(c.Role),
			Primary: rn.constraintResource(c.With), PrimaryRole: colocationRole(c.WithRole),
			Influence: influence(c, dependent)})
	}
}

// influence is the constraint's setting, by default the dependent's "critical".
func influence(c *cluster.Colocation, dependent *model.Resource) bool {
	return settings.TrueOr(c.Influence, dependent.Critical)
}

// colocationRole reads a role; Started is the same as none.
func colocationRole(text string) settings.Role {
	if r := settings.ParseRole(text); r != settings.RoleStarted {
		return r
	}
	return settings.RoleUnknown
}

// colocateSets colocates within each set, and each set with its successor.
func (rn *Input) colocateSets(c *cluster.Colocation, total model.Score, sets []cluster.ResourceSet) {
	for i := range sets {
		rn.colocateWithin(c, total, &sets[i])
		if i > 0 {
			rn.colocateNeighbours(c, total, &sets[i-1], &sets[i])
		}
	}
}

func isSequential(s *cluster.ResourceSet) bool {
	return s.Sequential == "" || settings.IsTrue(s.Sequential)
}

// colocateWithin colocates the members of one set: with positive score each with
// its predecessor, with negative score each with every earlier one.
func (rn *Input) colocateWithin(c *cluster.Colocation, total model.Score, s *cluster.ResourceSet) {
	if s.Score != "" {
		total = model.ParseScore(s.Score, 0)
	}
	if total == 0 || !isSequential(s) {
		return
	}
	members := rn.setMembers(s)
	for i, m := range members {
		switch {
		case m == nil: // it and what follows do not count
			rn.Warn("resource set " + s.ID + " of colocation constraint " + c.ID + " counts only up to " + s.Resources[i] + ", which does not exist")
			return
		case i == 0:
		case total < 0:
			for _, earlier := range members[:i] {
				rn.colocateMembers(c, cmp.Or(s.ID, c.ID), total, m, s.Role, earlier, s.Role)
			}
		case s.Ordering == "" || s.Ordering == "group":
			rn.colocateMembers(c, cmp.Or(s.ID, c.ID), total, m, s.Role, members[i-1], s.Role)
		default:
			rn.colocateMembers(c, cmp.Or(s.ID, c.ID), total, members[i-1], s.Role, m, s.Role)
		}
	}
}

// colocateNeighbours makes the earlier set depend on the later one: of a
// sequential earlier set its first member, of a sequential later one its last;
// otherwise each.
func (rn *Input) colocateNeighbours(c *cluster.Colocation, total model.Score, earlier, later *cluster.ResourceSet) {
	dependents, primaries := rn.setMembers(earlier), rn.setMembers(later)
	if len(dependents) == 0 || len(primaries) == 0 {
		return
	}
	if isSequential(earlier) {
		dependents = dependents[:1]
	}
	if isSequential(later) {
		primaries = primaries[len(primaries)-1:]
	}
	for _, d := range dependents {
		for _, p := range primaries {
			if d == nil || p == nil {
				continue
			}
			rn.colocateMembers(c, c.ID, total, d, earlier.Role, p, later.Role)
		}
	}
}

func (rn *Input) colocateMembers(c *cluster.Colocation, id string, total model.Score, d *model.Resource, dRole string, p *model.Resource, pRole string) {
	rn.AddColocation(&model.Colocation{ID: id, Score: total, Configured: true,
		Dependent: d, DependentRole: colocationRole(dRole), Primary: p, PrimaryRole: colocationRole(pRole),
		Influence: influence(c, d)})
}

// setMembers are the members of a set, nil for one that does not exist.
func (rn *Input) setMembers(s *cluster.ResourceSet) []*model.Resource {
	out := make([]*model.Resource, len(s.Resources))
	for i, id := range s.Resources {
		out[i] = rn.constraintResource(id)
	}
	return out
}

// builtinColocations adds the colocations inside groups, of contents with their
// containers, and in bundles, and keeps what must not nest off remote nodes.
func (rn *Input) builtinColocations() {
	for _, r := range rn.Resources {
		rn.colocateInside(r)
	}
}

func (rn *Input) colocateInside(r *model.Resource) {
	switch {
	case r.IsPrimitive():
		rn.colocateWithContainer(r)
	case r.IsGroup():
		for i, m := range r.Children {
			rn.colocateInside(m)
			if i > 0 && r.Group.Colocated {
				rn.AddColocation(&model.Colocation{ID: "group " + r.ID, Score: model.Infinity,
					Dependent: m, Primary: r.Children[i-1], Influence: m.Critical})
			}
		}
	case r.IsClone():
		for _, c := range r.Children {
			rn.colocateInside(c)
		}
	case r.IsBundle():
		rn.colocateReplicas(r)
	}
}

func (rn *Input) colocateReplicas(b *model.Resource) {
	for _, p := range b.Bundle.Replicas {
		rn.colocateInside(p.Container)
		if p.Address != nil {
			rn.colocateInside(p.Address)
			rn.AddColocation(&model.Colocation{ID: "bundle " + b.ID, Score: model.Infinity,
				Dependent: p.Address, Primary: p.Container, Influence: true})
		}
		if p.Connection != nil {
			rn.colocateInside(p.Connection)
		}
	}
	if b.Bundle.Inner != nil {
		rn.colocateInside(b.Bundle.Inner)
	}
}

// bundleConnectionScore is how strongly a bundle's connection prefers its
// container's host: not a requirement, so that the container may run on a
// remote node.
const bundleConnectionScore = 10000

func (rn *Input) colocateWithContainer(r *model.Resource) {
	if !r.Managed {
		return
	}
	nested := r.IsConnection && r.Parent != nil && r.Parent.IsBundle()
	if k := r.Container; k != nil {
		guest := rn.connectionInside(k)
		if k.IsConnection {
			guest = k
		}
		switch {
		case !r.IsConnection && guest != nil:
			for i, n := range rn.Nodes {
				if n.Connection != guest && r.Allowed[i] != model.Absent {
					rn.Note(r, n, "container "+k.ID, -model.Infinity)
					r.Allowed[i] = -model.Infinity
				}
			}
		default:
			if r.IsConnection && !nested {
				rn.avoidRemoteNodes(k)
			}
			total := model.Infinity
			if nested {
				total = bundleConnectionScore
			}
			rn.AddColocation(&model.Colocation{ID: "container " + k.ID, Score: total,
				Dependent: r, Primary: k, Influence: true})
		}
	}
	if r.IsConnection || r.IsFence {
		rn.avoidRemoteNodes(r)
	}
}

// connectionInside returns the guest node's connection among the contents of a
// container, or nil.
func (rn *Input) connectionInside(container *model.Resource) *model.Resource {
	for _, c := range container.Contents {
		if c.IsConnection {
			return c
		}
	}
	return nil
}

// avoidRemoteNodes bans r from nodes reached through a connection.
func (rn *Input) avoidRemoteNodes(r *model.Resource) {
	for i, n := range rn.Nodes {
		if n.Connection != nil && r.Allowed[i] != model.Absent {
			rn.Note(r, n, "not on remote nodes", -model.Infinity)
			r.Allowed[i] = -model.Infinity
		}
	}
}
