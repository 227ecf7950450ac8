package placement

import (
	"slices"

	"linuxha/internal/cluster"
)

// orderStopsOfFailedPrimaries lets the dependents of a promotion stop before a failed primary does. They
// normally stop before its demotion. But a failed probe shows no role, so the recovery has no demotion, and
// the stop of a device that is still mounted would fail and fence the node.
func orderStopsOfFailedPrimaries(s *cluster.State, c *cluster.Config) {
	for _, o := range s.Config.Orders {
		if o.FirstAction == "promote" && hasFailedPrimary(s, o.First) {
			c.Orders = append(slices.Clip(c.Orders), cluster.Order{
				ID: o.ID + "-stop", First: o.Then, FirstAction: "stop", Then: o.First, ThenAction: "stop", Kind: "Optional", Symmetrical: "false",
			})
		}
	}
}

// hasFailedPrimary reports whether an instance of a clone has the grant of the promoted role, and has failed.
func hasFailedPrimary(s *cluster.State, clone string) bool {
	v := s.Agreed().ServiceOf(clone)
	if v == nil {
		return false
	}
	for _, id := range v.Parts {
		for i := range s.Members {
			m := &s.Members[i]
			if cluster.HoldsPromotedRole(s, id, m.Name) && cluster.InstanceOn(s, m, id).Phase == cluster.InstanceFailed {
				return true
			}
		}
	}
	return false
}
