package placement

import (
	"slices"

	"linuxha/internal/cluster"
)

// banDrilledSpeaker stops the speaker that a drill takes a VRRP address from.
func banDrilledSpeaker(s *cluster.State, c *cluster.Config) {
	if d := s.OpenDrill(); d != nil && d.StopsSpeaker() {
		c.Locations = append(slices.Clip(c.Locations), cluster.Location{ID: "drill-" + d.Service, Resource: d.Service, Node: d.From, Score: "-" + cluster.Infinity})
	}
}

// banMovedSpeakers stops the speakers that must not win the election of a VRRP address that is being
// moved. It stops none unless a speaker is left to take the address.
func banMovedSpeakers(s *cluster.State, c *cluster.Config) {
	for _, move := range s.Moves {
		if !cluster.MovesSpeakers(s, move) || move.Stays() {
			continue
		}
		isTarget := func(node string) bool { return node == move.Node || move.Node == "" && node != move.Away }
		speakers, _ := s.Serving(s.Agreed().ServiceOf(move.Resource))
		if !slices.ContainsFunc(speakers, isTarget) {
			continue
		}
		for i := range s.Members {
			if m := &s.Members[i]; !isTarget(m.Name) && !s.IsWitness(m) {
				ban := cluster.Location{ID: "move-" + move.Resource + "-off-" + m.Name, Resource: move.Resource, Node: m.Name, Score: "-" + cluster.Infinity}
				c.Locations = append(slices.Clip(c.Locations), ban)
			}
		}
	}
}
