package placement

import (
	"slices"

	"linuxha/internal/cluster"
)

// banMovedSpeakers stops the speakers that must not win the election of a VRRP address that is being
// moved. It stops none unless a target can keep the address.
func banMovedSpeakers(s *cluster.State, c *cluster.Config) {
	for _, move := range s.Moves {
		if !cluster.MovesSpeakers(s, move) || move.Stays() {
			continue
		}
		address := s.Agreed().ServiceOf(move.Resource)
		takesIt := func(m cluster.Member) bool { return IsTarget(s, move, &m) && CanKeep(s, address, m.Name) }
		if !slices.ContainsFunc(s.Members, takesIt) {
			continue
		}
		for i := range s.Members {
			if m := &s.Members[i]; !IsTarget(s, move, m) && !s.IsWitness(m) {
				ban := cluster.Location{ID: "move-" + move.Resource + "-off-" + m.Name, Resource: move.Resource, Node: m.Name, Score: "-" + cluster.Infinity}
				c.Locations = append(slices.Clip(c.Locations), ban)
			}
		}
	}
}

// IsTarget reports whether a move may end on a member.
func IsTarget(s *cluster.State, move cluster.Move, m *cluster.Member) bool {
	if move.Node != "" {
		return m.Name == move.Node
	}
	return m.Name != move.Away && !s.IsWitness(m)
}

// CanKeep reports whether a node's speaker, and the service behind it, work and are not about to stop.
func CanKeep(s *cluster.State, address *cluster.Service, node string) bool {
	needed := []*cluster.Service{address}
	if served, balanced := s.Behind(address.ID); served != nil && !balanced {
		needed = append(needed, served)
	}
	for _, v := range needed {
		on, _ := s.Serving(v)
		leaves := func(part string) bool { return s.Vacates(node, part) }
		if !slices.Contains(on, node) || slices.ContainsFunc(v.Parts, leaves) {
			return false
		}
	}
	return true
}
