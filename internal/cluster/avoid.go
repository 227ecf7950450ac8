package cluster

import "time"

// AvoidAttribute is the transient attribute of a node that gets no services while another node
// can run them. Its value is the reason. The leader sets and removes it.
const AvoidAttribute = "#avoid"

// A node that was fenced quarantineFencings times within quarantineWindow is avoided.
const (
	quarantineFencings = 3
	quarantineWindow   = time.Hour
)

// Quarantined returns the nodes that the cluster had to fence too often in the recent past.
func (s *State) Quarantined(now time.Time) (nodes []string) {
	counts := map[string]int{}
	counted := map[Incarnation]bool{} // a power fencing may follow a storage fencing
	for i := range s.Fencings {
		f := &s.Fencings[i]
		succeeded := f.ends() && f.Result == FencingOK && !f.Void
		if succeeded && f.Requested == "" && now.Sub(f.Ended) < quarantineWindow && !counted[f.Target] {
			counted[f.Target] = true
			if counts[f.Target.Node]++; counts[f.Target.Node] == quarantineFencings {
				nodes = append(nodes, f.Target.Node)
			}
		}
	}
	return nodes
}
