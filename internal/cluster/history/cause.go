package history

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// This file decides why a service is down, and whether that was planned.

// failure is the outage that a failed operation begins.
func (c *recorder) failure(id, node string, e *cluster.HistoryEntry) *cluster.Span {
	return &cluster.Span{From: c.time.Add(c.servedDuring(e) - e.Took()), State: cluster.SpanUnplanned, Why: e.Failure(id, node)}
}

// servedDuring is the part of a failed operation that was no outage: a resource runs while it migrates.
func (c *recorder) servedDuring(e *cluster.HistoryEntry) time.Duration {
	if e.Operation != "migrate_to" {
		return 0
	}
	return e.Took()
}

// lostWithTarget returns the outage of a resource that a source has handed over to a node that was
// then lost, or nil. The records have it on the source until its stop there.
func (c *recorder) lostWithTarget(source *cluster.Member, resource string) *cluster.Span {
	if source == nil {
		return nil
	}
	target := c.s.Member(source.HistoryOf(resource).MigratedTo())
	if target == nil || target.State == cluster.NodeOnline || c.Node(target.Name) == nil {
		return nil
	}
	for _, s := range slices.Backward(c.Node(target.Name).Spans) {
		if s.State == string(cluster.NodeOnline) {
			break
		}
		if s.Cause != "" {
			return &cluster.Span{From: s.From, State: cluster.SpanUnplanned, Why: target.Name + " was lost", Cause: s.Cause}
		}
	}
	return nil
}

// inTransit reports whether a service is being restarted, moved or evacuated. If its start has
// to wait for the fencing of a lost node, the outage is unplanned from then on.
func (c *recorder) inTransit(v *cluster.Service) bool {
	if v == nil || v.Stopped || c.s.Stop != nil {
		return false
	}
	spans := c.Service(v).Spans
	evacuated := len(spans) > 1 && slices.ContainsFunc(spans[len(spans)-2].On, func(node string) bool {
		m := c.s.Member(node)
		return m != nil && (m.State == cluster.NodeLeaving || c.s.Standby(node))
	})
	return c.restartOf(v) != nil ||
		slices.ContainsFunc(c.before.Moves, func(m cluster.Move) bool { return c.s.IsMoving(m, v) }) ||
		evacuated && slices.ContainsFunc(c.before.Grants, func(g cluster.Grant) bool { return c.s.Agreed().ServiceOf(g.Resource) == v })
}

// unfencedLoss returns the outage of a service in transit that has to wait for a lost node, or nil
// if there is no such node. A fencing on request is no loss.
func (c *recorder) unfencedLoss(v *cluster.Service) *cluster.Span {
	for i := range c.s.Members {
		m := &c.s.Members[i]
		if m.State != cluster.NodeLost || c.Service(v).Now().State != cluster.SpanPlanned || !c.inTransit(v) || !waitsForFencing(c.s, m, v) {
			continue
		}
		if f := c.s.OpenFencing(m.Name); f == nil || f.Requested == "" {
			return &cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: m.Name + " was lost", Cause: m.Incarnation.Cause()}
		}
	}
	return nil
}

// stopped says why a part of a service was stopped or demoted, and since when it has not served.
func (c *recorder) stopped(v *cluster.Service, node string, e *cluster.HistoryEntry) *cluster.Span {
	s := &cluster.Span{From: c.time.Add(-e.Took()), State: cluster.SpanPlanned}
	moves := func(m cluster.Move) bool { return c.s.IsMoving(m, v) || followsMove(c.s, m, v) }
	m := c.s.Member(node)
	switch d, fault := cmp.Or(c.before.OpenDrill(), c.s.OpenDrill()), evictionCause(c.s, m, v); {
	case e.Unordered():
		return c.quorumLoss(node, e)
	case d != nil && d.Concerns(v.ID) && d.Recovered.IsZero(): // a watch stops nothing
		s.Why = "a drill by " + d.By
	case c.restartOf(v) != nil:
		s.Why = "a restart by " + c.restartOf(v).By
	case v.Stopped:
		s.Why = toldToStop
	case c.s.Stop != nil:
		s.Why = "the whole cluster was stopped"
	case slices.ContainsFunc(c.before.Moves, moves):
		s.Why = "it was moved"
	case c.s.Standby(node):
		s.Why = node + " went into standby"
	case m != nil && m.State == cluster.NodeLeaving:
		s.Why = node + " left"
	case fault != "":
		s.State, s.Why = cluster.SpanUnplanned, fault
	case c.Upset != nil && s.From.Sub(c.Upset.From) < aftermath:
		s.State, s.Why, s.Cause = c.Upset.State, c.Upset.Why, c.Upset.Cause
	case len(c.Drills) > 0 && c.Drills[len(c.Drills)-1].Service == v.ID && s.From.Sub(c.Drills[len(c.Drills)-1].Ended) < 2*time.Second:
		s.Why = "the end of a drill"
	default:
		s.Why, s.Code = "the configuration asked for it", cluster.OutageReconfigured
	}
	return s
}

// aftermath is for how long a failure is blamed for stops that nothing else explains.
const aftermath = 5 * time.Minute

// endAftermath ends that earlier, when a node has come or the configuration has changed, unless a
// service is still down for the failure.
func (c *recorder) endAftermath() {
	if c.Upset != nil && !slices.ContainsFunc(c.Services, func(r *cluster.Record) bool { return r.Now().Why == c.Upset.Why }) {
		c.Upset = nil
	}
}

// quorumLoss is the outage of what a node has stopped while nothing could be committed. Only its own clock knows when.
func (c *recorder) quorumLoss(node string, e *cluster.HistoryEntry) *cluster.Span {
	return &cluster.Span{From: c.began(e), State: cluster.SpanUnplanned, Why: node + " had no quorum"}
}

// began returns when an operation began, by the clock of its node.
func (c *recorder) began(e *cluster.HistoryEntry) time.Time {
	if at := time.Unix(e.LastRun, 0).UTC(); e.LastRun > 0 && at.Before(c.time) {
		return at
	}
	return c.time
}

// foundDown returns the outage of a service that a member has served before its report.
func (c *recorder) foundDown(v *cluster.Service, m *cluster.Member) *cluster.Span {
	last := v.Parts[len(v.Parts)-1]
	if h := m.HistoryOf(last); h != nil && h.Newest() != nil {
		e := h.Newest()
		switch ends := e.Operation == "stop" || e.Operation == "demote"; {
		case ends && e.Failed() && !e.Unordered():
			return c.failure(last, m.Name, e)
		case ends:
			return c.stopped(v, m.Name, e)
		}
	}
	found := &cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: "it was found stopped on " + m.Name}
	for _, part := range v.Parts {
		h := m.HistoryOf(part)
		if h == nil || h.Newest() == nil {
			continue
		}
		if e := h.Newest(); e.Failed() || e.FoundDead() {
			if e.Failed() {
				found.Why = c.failure(part, m.Name, e).Why
			}
			c.Upset = new(*found)
			if from := c.began(e).Add(c.servedDuring(e)); from.Before(c.time) {
				found.From = from
			}
			break
		}
	}
	return found
}

// waitsForFencing reports whether the start of a service waits for the fencing of a member, if that is lost.
// It restates the scheduler's sparedBy.
func waitsForFencing(s *cluster.State, m *cluster.Member, v *cluster.Service) bool {
	if v.Stateless {
		return false
	}
	ids, ok := s.Involved(m)
	return !ok || slices.Contains(ids, v.ID) || slices.ContainsFunc(v.Parts, func(id string) bool { return s.Unprobed(m, id) })
}

// evictionCause returns the fault on m that makes a service with a virtual IP leave it, or "".
func evictionCause(s *cluster.State, m *cluster.Member, v *cluster.Service) string {
	if m == nil {
		return ""
	}
	if s.RunsBehindLostGateway(m, v) || slices.ContainsFunc(v.Parts, func(id string) bool { return s.LostItsClients(m, id) }) {
		return m.Name + " lost the clients' network"
	}
	failsOnlyHere := func(id string) bool { return cluster.OwnFinding(s, m, id).Withdrawn() }
	for _, id := range v.Parts {
		if served, _ := s.Behind(id); served != nil && slices.ContainsFunc(served.Parts, failsOnlyHere) {
			return served.ID + " was unhealthy on " + m.Name
		}
	}
	return ""
}

// followsMove reports whether m moves the service behind an address, which has to follow it.
func followsMove(s *cluster.State, m cluster.Move, address *cluster.Service) bool {
	a := s.Agreed()
	return slices.ContainsFunc(a.PlacedAddresses(), func(ip cluster.VirtualIP) bool {
		return a.ServiceOf(ip.ID) == address && s.IsMoving(m, a.ServiceOf(ip.Serves))
	})
}

// restartOf returns the restart of a service, also if this entry has ended it.
func (c *recorder) restartOf(v *cluster.Service) *cluster.Restart {
	return cmp.Or(c.before.RestartOf(c.before.Agreed().ServiceOf(v.ID)), c.s.RestartOf(v))
}
