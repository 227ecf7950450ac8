package cluster

import (
	"slices"
	"time"

	"linuxha/internal/replication"
)

// This file says how the scheduler sees replicated resources.

// SealTime is how long after the close of an epoch a plan may count on a copy that has yet to
// answer or to catch up. That lets the preferred node win over the fastest one, and a switchover
// begin while the epoch is open. Afterwards any copy that is ready will do.
const SealTime = 3 * time.Second

// SealTimeLeft returns what remains of SealTime. Nothing does if the clocks are too far apart to tell.
func (d Database) SealTimeLeft(now time.Time) time.Duration {
	if since := now.Sub(d.Closed); since.Abs() < SealTime {
		return SealTime - since
	}
	return 0
}

// The promotion scores that stand for a copy's fitness.
const (
	incumbentScore = "1000"
	candidateScore = "100"
	unfitScore     = "-" + Infinity
)

// Candidates returns the nodes on which a plan may promote a replicated resource, by name.
func (s *State) Candidates(id string, now time.Time) (nodes []string) {
	d, ctx := s.Database(id), s.ReplicationContext(id)
	least := replication.Ready
	if d.Record.IsOpen() || d.SealTimeLeft(now) > 0 {
		least = replication.Expected
	}
	for i := range s.Members {
		if name := s.Members[i].Name; d.Record.Fitness(name, ctx) >= least {
			nodes = append(nodes, name)
		}
	}
	return nodes
}

// IsPrimary reports whether a node is the primary of a replicated resource's open epoch.
func (s *State) IsPrimary(id, node string) bool {
	r := s.Replicated(id)
	return r.IsOpen() && r.Primary.Node == node
}

// HasOnlyCopy reports whether some replicated resource could not be promoted without a node.
func (s *State) HasOnlyCopy(node string) bool {
	return slices.ContainsFunc(s.Agreed().Replicated(), func(id string) bool {
		r := s.Replicated(id)
		return r.System != "" && r.Primary.Node == node && slices.Contains(r.Forecast(node, s.ReplicationContext(id)).Needed, node)
	})
}

// showFitness gives each node the promotion scores that follow from the records. They override
// any that an administrator has set, and no constraint outweighs that of an unfit copy.
func (s *State) showFitness(st *Status, now time.Time) {
	st.Replicated = s.Agreed().Replicated()
	for _, id := range st.Replicated {
		candidates := s.Candidates(id, now)
		for i := range st.Nodes {
			n, score := &st.Nodes[i], unfitScore
			if s.IsPrimary(id, n.Name) {
				score = incumbentScore
			} else if slices.Contains(candidates, n.Name) {
				score = candidateScore
			}
			n.SetPromotionScore(id, score)
		}
	}
}

// followPrimary returns the orders of a virtual IP that serves a replicated resource. The address
// outlasts the demotion, so that clients are served during its checkpoint, and see their
// connections end instead of waiting for a timeout.
func followPrimary(ip VirtualIP) []Order {
	order := func(name, first, then string) Order {
		return Order{ID: ip.ID + name + ip.Serves, First: ip.Serves, FirstAction: first, Then: ip.ID, ThenAction: then, Kind: "Optional", Symmetrical: "false"}
	}
	return []Order{order("-after-", "promote", "start"), order("-outlasts-", "demote", "stop")}
}
