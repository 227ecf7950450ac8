package transition

import (
	"slices"

	"linuxha/internal/cluster"
)

// HoldsPrerequisite reports whether a member holds a resource that an ordering constraint may
// make others wait for. Resource sets, tags and templates are not resolved: with a constraint
// that uses them, any resource counts.
func HoldsPrerequisite(s *cluster.State, m *cluster.Member) bool {
	return slices.ContainsFunc(s.Config.Orders, func(o cluster.Order) bool { return holdsFirst(s, m, &o) })
}

// DependedOn reports whether a plan without a member may stop resources elsewhere. Unlike
// HoldsPrerequisite, it leaves out the replicas of a clone if others wait only for its primary.
func DependedOn(s *cluster.State, m *cluster.Member) bool {
	return HoldsPrimary(s, m) || slices.ContainsFunc(s.Config.Orders, func(o cluster.Order) bool {
		primaryOnly := len(o.Sets) == 0 && (o.FirstAction == "promote" || o.FirstAction == "demote")
		return !primaryOnly && holdsFirst(s, m, &o)
	})
}

func holdsFirst(s *cluster.State, m *cluster.Member, o *cluster.Order) bool {
	first := s.Config.FindResource(o.First)
	for k := range s.Grants {
		if g := &s.Grants[k]; g.HeldBy(m.Name) && (first == nil || first.Contains(g.Resource)) {
			return true
		}
	}
	return false
}

// HoldsPrimary reports whether a member holds the promoted role of any clone.
func HoldsPrimary(s *cluster.State, m *cluster.Member) bool {
	return slices.ContainsFunc(s.Grants, func(g cluster.Grant) bool { return g.Role == cluster.GrantPromoted && g.Holders[0].Node == m.Name })
}
