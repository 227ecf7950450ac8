package transition

import (
	"slices"

	"linuxha/internal/cluster"
)

// HoldsPrerequisite reports whether a member holds a resource that an ordering constraint may
// make others wait for. Resource sets, tags and templates are not resolved: with a constraint
// that uses them, any resource counts.
func HoldsPrerequisite(s *cluster.State, m *cluster.Member) bool { return holdsFirst(s, m, false) }

// HoldsSolePrerequisite leaves out the instances of clones that also run on another member.
func HoldsSolePrerequisite(s *cluster.State, m *cluster.Member) bool {
	return holdsFirst(s, m, true)
}

func holdsFirst(s *cluster.State, m *cluster.Member, sole bool) bool {
	here := func(g cluster.Grant) bool {
		return slices.ContainsFunc(g.Holders, func(h cluster.Incarnation) bool { return h.Node == m.Name })
	}
	hasStandIn := func(g *cluster.Grant) bool {
		return !s.Exclusive(g.Instance) && slices.ContainsFunc(s.Grants, func(o cluster.Grant) bool { return o.Resource == g.Resource && !here(o) })
	}
	for i := range s.Config.Orders {
		first := s.Config.FindResource(s.Config.Orders[i].First)
		for k := range s.Grants {
			if g := &s.Grants[k]; here(*g) && (first == nil || contains(first, g.Resource)) && !(sole && hasStandIn(g)) {
				return true
			}
		}
	}
	return false
}

// HoldsPrimary reports whether a member holds the promoted role of any clone.
func HoldsPrimary(s *cluster.State, m *cluster.Member) bool {
	return slices.ContainsFunc(s.Grants, func(g cluster.Grant) bool { return g.Role == cluster.GrantPromoted && g.Holders[0].Node == m.Name })
}

// contains reports whether r is the resource id, or a group or clone around it.
func contains(r *cluster.Resource, id string) bool {
	return r.ID == id || slices.ContainsFunc(r.Children, func(child cluster.Resource) bool { return contains(&child, id) })
}
