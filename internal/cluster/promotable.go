package cluster

import (
	"slices"
	"strconv"
	"time"

	"linuxha/internal/cluster/replication"
)

// This file says which copies of a replicated resource can be promoted.

// SealTime is how long after the close of an epoch a plan may count on a copy that has yet to
// answer or to catch up. That lets the preferred node win over the fastest one, and a switchover
// begin while the epoch is open. Afterwards any copy that is ready will do.
const SealTime = 3 * time.Second

// FetchTime replaces SealTime for a fit copy while an unfit one might be promoted instead.
const FetchTime = 30 * time.Second

// SealTimeLeft returns what remains of SealTime. Nothing does if the clocks are too far apart to tell.
func (d Database) SealTimeLeft(now time.Time) time.Duration {
	return remainsOf(SealTime, now.Sub(d.Closed))
}

// HandoverTimeLeft is SealTimeLeft, or longer if a promotion needs the answer of a last primary that
// will stay stopped afterwards.
func HandoverTimeLeft(s *State, d Database, now time.Time) time.Duration {
	m := s.Member(d.Record.Primary.Node)
	canAnswer := m != nil && m.HasJoined()
	if d.Record.Unattended && canAnswer && s.Vacates(m.Name, d.Resource) {
		return remainsOf(FetchTime, now.Sub(d.Closed))
	}
	return d.SealTimeLeft(now)
}

// FetchTimeLeft returns what remains of FetchTime, which starts again with the first answer.
func (d Database) FetchTimeLeft(now time.Time) time.Duration {
	return max(remainsOf(FetchTime, now.Sub(d.Closed)), remainsOf(FetchTime, now.Sub(d.Answered)))
}

// lastPrimaryTime is how long after the first answer a cold start waits for that of the last primary.
const lastPrimaryTime = 10 * time.Second

// ColdStartPause returns how much longer a promotion waits for a last primary that was only stopped. A
// tool such as pg_upgrade may have extended its WAL since, and that copy would then need a rebuild.
func ColdStartPause(s *State, d Database, now time.Time) time.Duration {
	m := s.Member(d.Record.Primary.Node)
	wasStopped := !d.Record.IsOpen() && !d.Record.Interrupted && d.Answered.Sub(d.Closed) > SealTime
	if m == nil || !wasStopped {
		return 0
	}
	_, answered := d.Record.Answers[m.Name]
	failed := slices.ContainsFunc(FailingOn(m), func(instance string) bool { return matchesResource(instance, d.Resource) })
	if answered || failed || s.Vacates(m.Name, d.Resource) {
		return 0
	}
	return remainsOf(lastPrimaryTime, now.Sub(d.Answered))
}

func remainsOf(limit, since time.Duration) time.Duration {
	if since.Abs() < limit {
		return limit - since
	}
	return 0
}

// Candidates returns the nodes on which a plan may promote a replicated resource, by name.
func (s *State) Candidates(id string, now time.Time) (nodes []string) {
	d, ctx := s.Database(id), s.ReplicationContext(id)
	least := replication.Ready
	if d.Record.IsOpen() || HandoverTimeLeft(s, d, now) > 0 {
		least = replication.Expected
	}
	faulty := func(node string) bool { return s.OwnCopyFault(s.Member(node), id) != "" }
	fit := func(node string) bool { return !faulty(node) && !s.Vacates(node, id) }
	// This holds from the close on, because a plan for an unfit copy would get its grant with the first answer.
	awaitsFit := !d.Record.IsOpen() && d.FetchTimeLeft(now) > 0 &&
		slices.ContainsFunc(ctx.Nodes, func(node string) bool { return faulty(node) && d.Record.Fitness(node, ctx) >= least }) &&
		!slices.ContainsFunc(d.Record.Verdict(ctx).Ready, fit)
	crashed := AwaitedPrimary(s, id, now)
	for i := range s.Members {
		name := s.Members[i].Name
		mayGetReady := func() bool { return d.Record.MayGetReady(name, ctx) || s.startsCopy(&s.Members[i], id) }
		awaitedAsFit := awaitsFit && fit(name) && mayGetReady()
		if d.Record.Fitness(name, ctx) >= least || name == crashed || awaitedAsFit {
			nodes = append(nodes, name)
		}
	}
	return nodes
}

// startsCopy reports whether the server on m is down, but likely to start in time for the next promotion.
// If the scheduler does not start it there, no plan waits for it either.
func (s *State) startsCopy(m *Member, id string) bool {
	const mostFailures = 2
	if s.Replicated(id).IsOpen() || !s.mayTakeOver(m.Name, id) || s.replicaPresence(m, id) != replication.Idle {
		return false
	}
	failures := 0
	for c := range m.FailCounts() {
		if !matchesResource(c.Instance, id) {
			continue
		}
		n, err := strconv.Atoi(c.Value)
		if failures += n; err != nil || failures > mostFailures {
			return false
		}
	}
	return true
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
