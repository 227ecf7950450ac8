package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"linuxha/internal/cluster/settings"
)

// A rolling restart takes the instances of a clone through the steps of a restart one at a time,
// in the order of Restart.Rolling. It halts at the first failure.

// SettleTime returns how long a restarted instance must stay healthy before the next one stops:
// as long as its checks need to fail. A path check says nothing about the new process.
func (s *State) SettleTime(parts []string, limit time.Duration) time.Duration {
	longest := time.Second // the first result of the checks can reach the log later than that of the start
	for _, id := range parts {
		if r := s.Config.FindResource(id); r != nil {
			checks := s.Config.ChecksOf(r)
			// A liveness check takes long to fail, and the pages beside it fail first.
			hasPages := s.FormatInUse() >= FormatObservations && slices.ContainsFunc(checks, settings.RequestsPage)
			for _, c := range checks {
				isRedundant := hasPages && settings.IsLiveness(c)
				if c = c.WithDefaults(); c.Path == "" && !isRedundant {
					longest = max(longest, s.failTime(c))
				}
			}
		}
	}
	return min(longest, limit)
}

// failTime is how long a check can take to fail, if its last probe times out.
func (s *State) failTime(c Check) time.Duration {
	if s.FormatInUse() < FormatObservations {
		return time.Duration(c.Fall)*c.Interval + c.Timeout
	}
	return settings.DetectionTime(c) + c.Timeout
}

// RollingOrder returns the nodes of a clone in the order of a rolling restart, with the instances
// that serve nobody first. It returns nil if the resource is restarted all at once.
func (s *State) RollingOrder(id string) []string {
	v, r := s.Agreed().ServiceOf(id), s.Config.FindResource(id)
	if v != nil && len(v.Parts) == 1 && s.Agreed().IsReplicated(v.Parts[0]) {
		return s.replicasFirst(v.Parts[0])
	}
	if !s.rolls(v) || slices.ContainsFunc(v.Parts, func(part string) bool { return !r.Contains(part) }) {
		return nil
	}
	if active := s.ActiveOn(r); len(active) > 1 {
		return s.ailingFirst(active, v.Parts)
	}
	return nil
}

// rolls reports whether a service has instances that can be restarted one at a time.
func (s *State) rolls(v *Service) bool {
	if v != nil && v.VRRP {
		return s.FormatInUse() >= FormatGuard
	}
	return s.FormatInUse() >= FormatBalancer && v.IsPlainClone() && !s.Exclusive(v.Parts[0])
}

// RollsAt returns the node whose turn it is in a rolling restart of a service, or "".
func (s *State) RollsAt(v *Service) string {
	if x := s.RestartOf(v); x != nil && x.Rolling != nil && x.Step != RestartWaiting {
		return x.Node
	}
	return ""
}

// replicasFirst returns the order for a replicated resource. The primary's turn is the one
// switchover. It returns nil without a primary, or if no other instance may ever take its place.
func (s *State) replicasFirst(id string) []string {
	record, active := s.Replicated(id), s.ActiveOn(s.Config.FindResource(id))
	replicas := slices.DeleteFunc(slices.Clone(active), func(node string) bool { return node == record.Primary.Node })
	if !record.IsOpen() || len(replicas) == len(active) || !slices.ContainsFunc(replicas, func(node string) bool { return s.mayTakeOver(node, id) }) {
		return nil
	}
	return append(s.ailingFirst(replicas, []string{id}), record.Primary.Node)
}

// ailingFirst orders nodes so that an instance that does not recover halts the restart before a
// working one is stopped.
func (s *State) ailingFirst(nodes, parts []string) []string {
	var ailing, healthy []string
	for _, node := range nodes {
		if s.ServesAll(s.Member(node), parts) {
			healthy = append(healthy, node)
		} else {
			ailing = append(ailing, node)
		}
	}
	return append(ailing, healthy...)
}

// ServesAll reports whether all these primitives serve on m, pass their checks, and have their data.
// Unlike Instance.Healthy it looks at other nodes, because a check that fails everywhere does not
// count: see OwnFinding.
func (s *State) ServesAll(m *Member, parts []string) bool {
	return !slices.ContainsFunc(parts, func(id string) bool {
		return !InstanceOn(s, m, id).Serves() || OwnFinding(s, m, id).Withdrawn() || !s.inSync(m.Name, id)
	})
}

// Roll returns x as a rolling restart in its first step, or unchanged without an order.
func (x Restart) Roll(order []string) Restart {
	if len(order) > 0 {
		x.Rolling, x.Node = order, order[0]
	}
	return x
}

// followRolling advances a rolling restart by what an entry has done.
func (a *applier) followRolling(x Restart, r *Resource, failure string) {
	m, v := a.s.Member(x.Node), a.s.Agreed().ServiceOf(x.Resource)
	switch {
	case failure != "":
		a.endRestart(x, failure)
	case m != nil && m.State == NodeLost && a.s.skipsTurn(x, m):
		a.skipTurn(x)
	case m == nil || m.State == NodeLost || m.Off():
		a.abandonRestart(x, x.Node+" has left meanwhile")
	case v == nil || v.Stopped:
		a.endRestart(x, "it was told to stop meanwhile")
	case x.Step == RestartWaiting:
	case x.Step == RestartStopping:
		if !slices.Contains(a.s.ActiveOn(r), m.Name) && !m.unsureOf(r) {
			a.setStep(x, RestartStarting, x.Limit)
		}
	case a.s.Vacates(m.Name, x.Parts[0]):
		a.rollOn(x)
	case x.Step == RestartStarting && a.s.ServesAll(m, x.Parts):
		a.setStep(x, RestartSettling, a.s.SettleTime(x.Parts, x.Limit))
	case x.Step == RestartSettling && !a.s.ServesAll(m, x.Parts):
		a.setStep(x, RestartStarting, x.Limit)
	}
}

// skipsTurn reports whether a rolling restart leaves out a node that was lost before its instance
// had stopped. A later loss halts the restart, because the new process may have caused it.
func (s *State) skipsTurn(x Restart, m *Member) bool {
	counts := func(id string) bool { return !s.Bypasses(m, id) }
	return s.FormatInUse() >= FormatLostInstances && !x.hasStopped() && !slices.ContainsFunc(x.Parts, counts)
}

// skipTurn takes the node out of the order, so that a failure of its former process halts nothing.
func (a *applier) skipTurn(x Restart) {
	a.event(Event{
		Kind: "resource", Severity: "warning", Resource: x.Resource, Details: map[string]string{RestartSkipped: strconv.FormatUint(x.ID, 10)},
		Text: fmt.Sprintf("the restart of %s leaves out %s, which is lost", x.Resource, x.Node),
	})
	turn := slices.Index(x.Rolling, x.Node)
	if turn == len(x.Rolling)-1 {
		a.endRestart(x, "")
		return
	}
	x.Rolling = slices.Delete(slices.Clone(x.Rolling), turn, turn+1)
	x.Node = x.Rolling[turn]
	a.setStep(x, RestartWaiting, x.Limit)
}

// rollOn goes to the next node, or ends the restart.
func (a *applier) rollOn(x Restart) {
	next := slices.Index(x.Rolling, x.Node) + 1
	if next == len(x.Rolling) {
		a.endRestart(x, "")
		return
	}
	x.Node = x.Rolling[next]
	if a.s.decidesStopsInLog() {
		a.legacyTurn(x)
		return
	}
	a.setStep(x, RestartWaiting, x.Limit)
}

// failedCheckIn describes a check or monitor that has failed in an entry, on a node whose instance
// was already restarted. A check that failed before does not count: the new process may not listen yet.
func (x Restart) failedCheckIn(before, after *State, e *Entry) string {
	restarted := x.Rolling[:slices.Index(x.Rolling, x.Node)+1]
	if !x.hasStopped() {
		restarted = restarted[:len(restarted)-1]
	}
	for _, c := range e.Commands {
		for _, id := range x.Parts {
			if c := c.Attribute; c != nil && slices.Contains(restarted, c.Node) {
				if f := newFinding(before, after, c, id); f.State == CheckFailed {
					return f.Describe(id, c.Node)
				}
			}
			if h := c.History; h != nil && ConfiguredID(h.Resource) == id && slices.Contains(restarted, h.Incarnation.Node) && h.Entry.Failed() {
				return fmt.Sprintf("%s of %s failed on %s", h.Entry.Operation, id, h.Incarnation.Node)
			}
		}
	}
	return ""
}

// newFinding returns what c reports of a primitive, unless that has failed before, or fails everywhere.
func newFinding(before, after *State, c *AttributeChange, id string) Finding {
	was, m := before.Member(c.Node), after.Member(c.Node)
	if c.Name == checksReport.Name(id) && was != nil && m != nil {
		for _, r := range ReportedChecks(after, m, id).Results {
			isNew := r.State == CheckFailed && CheckFinding(before, was, id, r.Key).State != CheckFailed
			if isNew && PassesElsewhere(after, m.Name, id, r.Key) {
				return Finding{r.State, r.Reason}
			}
		}
	}
	known := before.FormatInUse() >= FormatRestartFindings && was != nil && before.Finding(was, id).State == CheckFailed
	if c.Name != findingReport.Name(id) || known {
		return Finding{}
	}
	if m != nil && ServesInPart(after, m, id) {
		return Finding{}
	}
	return parseFinding(c.Value)
}

// stillUnhealthy describes a failed check of the instance that a rolling restart waits for. One that
// failed before the restart has until the time limit to pass.
func (s *State) stillUnhealthy(x Restart) string {
	m := s.Member(x.Node)
	if m == nil || x.Rolling == nil || x.Step != RestartStarting {
		return ""
	}
	for _, id := range x.Parts {
		if f := OwnFinding(s, m, id); f.State == CheckFailed && m.MayRun(id) {
			return f.Describe(id, m.Name)
		}
	}
	return ""
}
