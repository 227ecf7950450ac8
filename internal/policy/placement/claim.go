package placement

import (
	"slices"

	"linuxha/internal/cluster"
)

// leaveFailedClaims steers an address away from the nodes that cannot claim it. The cause may be the
// provider's, so it stays if any other resource would have to move or restart with it.
func leaveFailedClaims(s *cluster.State, c *cluster.Config, ip cluster.VirtualIP) {
	if ip.Claimed && movesAlone(s, ip) {
		prefer(s, c, ip.ID, "can-claim", claimScore, func(m *cluster.Member) bool { return !m.CannotClaim(ip.ID) })
	}
}

func movesAlone(s *cluster.State, ip cluster.VirtualIP) bool {
	own, served := s.Agreed().ServiceOf(ip.ID), s.Agreed().ServiceOf(ip.Serves)
	if own == nil || own.Kind != cluster.Primitive || served != nil && !served.IsPlainClone() {
		return false
	}
	names := func(id string) bool {
		return id == ip.ID || id != "" && id == s.Config.FindResource(ip.ID).Template ||
			slices.ContainsFunc(s.Config.Tags, func(t cluster.Tag) bool { return t.ID == id && slices.Contains(t.References, ip.ID) })
	}
	inSet := func(set cluster.ResourceSet) bool { return slices.ContainsFunc(set.Resources, names) }
	return !slices.ContainsFunc(s.Config.Orders, func(o cluster.Order) bool { return names(o.First) || slices.ContainsFunc(o.Sets, inSet) }) &&
		!slices.ContainsFunc(s.Config.Colocations, func(x cluster.Colocation) bool {
			return names(x.With) || names(x.Resource) && x.Influence != "false" || slices.ContainsFunc(x.Sets, inSet)
		})
}
