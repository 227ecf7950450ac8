package cluster

import (
	"slices"
	"strconv"
	"time"
)

// AvoidAttribute is the transient attribute of a node that gets no services while another node
// can run them. Its value is the reason. The leader sets and removes it.
const AvoidAttribute = "#avoid"

// avoidScore is added to all other nodes. It outweighs usual preferences and stickiness, but not
// a move, and the sum over a large group stays finite.
const avoidScore = 10_000

// A node that was fenced quarantineFencings times within quarantineWindow is avoided.
const (
	quarantineFencings = 3
	quarantineWindow   = time.Hour
)

// Quarantined returns the nodes that the cluster had to fence too often in the recent past.
func (s *State) Quarantined(now time.Time) (nodes []string) {
	counts := map[string]int{}
	for i := range s.Fencings {
		f := &s.Fencings[i]
		if f.ends() && f.Result == FencingOK && f.Requested == "" && !f.Void && now.Sub(f.Ended) < quarantineWindow {
			if counts[f.Target.Node]++; counts[f.Target.Node] == quarantineFencings {
				nodes = append(nodes, f.Target.Node)
			}
		}
	}
	return nodes
}

// MayAvoid tells whether nodes can be avoided. They cannot beside a promotable resource: the
// score could outweigh its agent's word on which replica has the newest data.
func (s *State) MayAvoid() bool {
	return !slices.ContainsFunc(s.Agreed().Services(), func(v *Service) bool { return v.Promotable })
}

// avoid raises the score of all nodes but the avoided ones, which so remain eligible.
func (s *State) avoid(nodes []Node) {
	avoided := func(m Member) bool { return m.Attribute(AvoidAttribute) != "" }
	if !slices.ContainsFunc(s.Members, avoided) || !s.MayAvoid() {
		return
	}
	for i := range nodes {
		n := &nodes[i]
		score, err := strconv.Atoi(n.Score)
		if m := s.Member(n.Name); m != nil && !avoided(*m) && (n.Score == "" || err == nil && score >= 0) {
			n.Score = strconv.Itoa(score + avoidScore)
		}
	}
}
