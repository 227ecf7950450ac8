package cluster

import (
	"slices"

	"linuxha/internal/cluster/replication"
)

// mayTakeOver reports whether a node's instance of a resource may ever do the work of another one.
func (s *State) mayTakeOver(node, id string) bool {
	return !s.Agreed().IsReplicated(id) || !slices.Contains(s.replicationPolicy(id).NeverPrimary, node)
}

// inSync reports whether a node's instance has the resource's current data, as any has that is not
// replicated.
func (s *State) inSync(node, id string) bool {
	if !s.Agreed().IsReplicated(id) {
		return true
	}
	if !s.HasData(node, id) {
		return false
	}
	return s.Replicated(id).Phase == replication.Serving || !s.mayTakeOver(node, id)
}

// HasData reports whether the log shows a copy as the newest primary, or as confirming its commits.
// That lasts through a failover. Of a copy that never confirms, it shows only that it is complete.
func (s *State) HasData(node, id string) bool {
	r := s.Replicated(id)
	if !s.mayTakeOver(node, id) {
		return !r.Copies[node].Flushed.IsZero()
	}
	return node == r.Primary.Node || r.Confirms(node)
}
