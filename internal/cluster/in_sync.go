package cluster

import (
	"slices"

	"linuxha/internal/replication"
	"linuxha/internal/settings"
)

// Confirms reports whether a node's copy of a replicated resource is a member of every set that may
// be in force. That lasts through a failover, until the next epoch opens.
func (s *State) Confirms(node, id string) bool {
	r := s.Replicated(id)
	return len(r.Sets) > 0 && !slices.ContainsFunc(r.Sets, func(set replication.Set) bool { return !slices.Contains(set.Members, r.Member(node)) })
}

// inSync reports whether the log shows a copy of a replicated resource as its primary, or as
// confirming its commits. Of a copy that never confirms, it shows only that it is complete.
func (s *State) inSync(node, id string) bool {
	r := s.Replicated(id)
	if slices.Contains(s.replicationPolicy(id).NeverPrimary, node) {
		return !r.Copies[node].Flushed.IsZero()
	}
	return r.Phase == replication.Serving && (s.Confirms(node, id) || node == r.Primary.Node)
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
		r, never := s.Replicated(id), s.replicationPolicy(id).NeverPrimary
		s.prefer(c, ip, "in-sync", healthScore, func(m *Member) bool {
			// Unlike inSync, this holds through a failover, during which replicas answer reads.
			return m.Name == r.Primary.Node || s.Confirms(m.Name, id) || slices.Contains(never, m.Name) && s.inSync(m.Name, id)
		})
	}
}
