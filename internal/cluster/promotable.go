package cluster

import (
	"slices"
	"time"

	"linuxha/internal/replication"
)

// This file says which copies of a replicated resource can be promoted.

// SealTime is how long after the close of an epoch a plan may count on a copy that has yet to
// answer or to catch up. That lets the preferred node win over the fastest one, and a switchover
// begin while the epoch is open. Afterwards any copy that is ready will do.
const SealTime = 3 * time.Second

// FetchTime replaces SealTime for a fit copy while only unfit ones are ready.
const FetchTime = 30 * time.Second

// SealTimeLeft returns what remains of SealTime. Nothing does if the clocks are too far apart to tell.
func (d Database) SealTimeLeft(now time.Time) time.Duration { return d.timeLeft(SealTime, now) }

// FetchTimeLeft returns what remains of FetchTime.
func (d Database) FetchTimeLeft(now time.Time) time.Duration { return d.timeLeft(FetchTime, now) }

func (d Database) timeLeft(limit time.Duration, now time.Time) time.Duration {
	if since := now.Sub(d.Closed); since.Abs() < limit {
		return limit - since
	}
	return 0
}

// Candidates returns the nodes on which a plan may promote a replicated resource, by name.
func (s *State) Candidates(id string, now time.Time) (nodes []string) {
	d, ctx := s.Database(id), s.ReplicationContext(id)
	least := replication.Ready
	if d.Record.IsOpen() || d.SealTimeLeft(now) > 0 {
		least = replication.Expected
	}
	fit := func(node string) bool { return s.OwnCopyFault(s.Member(node), id) == "" }
	ready := d.Record.Verdict(ctx).Ready
	awaitsFit := len(ready) > 0 && !slices.ContainsFunc(ready, fit) && d.FetchTimeLeft(now) > 0
	for i := range s.Members {
		name := s.Members[i].Name
		if rank := d.Record.Fitness(name, ctx); rank >= least || awaitsFit && rank >= replication.Expected && fit(name) {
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
