package cluster

import (
	"slices"

	"linuxha/internal/replication"
	"linuxha/internal/settings"
)

// mayTakeOver reports whether a node's instance of a resource may ever do the work of another one.
func (s *State) mayTakeOver(node, id string) bool {
	return !s.Agreed().IsReplicated(id) || !slices.Contains(s.replicationPolicy(id).NeverPrimary, node)
}

// inSync reports whether a node's instance has the resource's current data, as any has that is not
// replicated.
func (s *State) inSync(node, id string) bool {
	return !s.Agreed().IsReplicated(id) || s.hasData(node, id) && (s.Replicated(id).Phase == replication.Serving || !s.mayTakeOver(node, id))
}

// hasData reports whether the log shows a copy as the newest primary, or as confirming its commits.
// That lasts through a failover. Of a copy that never confirms, it shows only that it is complete.
func (s *State) hasData(node, id string) bool {
	r := s.Replicated(id)
	if !s.mayTakeOver(node, id) {
		return !r.Copies[node].Flushed.IsZero()
	}
	return node == r.Primary.Node || r.Confirms(node)
}

// placeReadAddress keeps a virtual IP that is colocated with the replicas of a replicated resource
// on a copy that can answer. A started instance may have no data yet, or be far behind.
func (s *State) placeReadAddress(c *Config, ip string) {
	for _, id := range s.Agreed().Replicated() {
		if !slices.ContainsFunc(c.Colocations, func(x Colocation) bool {
			return x.Resource == ip && x.WithRole == settings.RoleUnpromoted.String() && s.Agreed().ServiceOf(x.With) == s.Agreed().ServiceOf(id)
		}) {
			continue
		}
		s.prefer(c, ip, "in-sync", healthScore, func(m *Member) bool { return s.hasData(m.Name, id) })
	}
}
