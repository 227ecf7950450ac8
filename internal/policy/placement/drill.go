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
