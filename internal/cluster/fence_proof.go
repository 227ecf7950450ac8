package cluster

import (
	"slices"
	"time"
)

// joinOf is who has ordered a Replacement. It is stored, so it must not change.
func joinOf(node string) string { return "join of " + node }

// Replacement returns the event that records the join of a new host under a name that the cluster
// has known before. It is an order, so the chronicle keeps it longer than other events.
func Replacement(node string) *Event {
	text := node + " joins again and may be another machine: check that its fence device controls the new host"
	return &Event{Kind: "node", Severity: "warning", Node: node, Text: text, Details: Ordered(joinOf(node))}
}

// ProvenFencing returns the last fencing of a node if it says something about the host that
// has this name now. Otherwise replaced is the time at which that host joined, if it is known.
func (s *State) ProvenFencing(node string) (proof *FenceProof, replaced time.Time) {
	r, orders, replaced := s.Chronicle.Node(node), s.Chronicle.Orders, s.lastReplaced(node)
	if r == nil || r.Fenced == nil || s.lastSurvived(node).After(r.Fenced.Time) {
		return nil, replaced
	}
	proof = r.Fenced
	// A fencing that was pending at the join ends later, but it is still one of the old host.
	tookPart := func(x Span) bool { return x.From.After(replaced) && x.From.Before(proof.Time) }
	// The event of a replacement may have been dropped since.
	forgotten := len(orders) == mostOrders && orders[0].Time.After(proof.Time) && slices.ContainsFunc(s.Removed, func(x Removed) bool { return x.Node == node })
	if forgotten || r.Since.After(proof.Time) || !replaced.IsZero() && !slices.ContainsFunc(r.Spans, tookPart) {
		return nil, replaced
	}
	return proof, time.Time{}
}

// UntestedReplacement reports whether a host has joined under a known name, and has not returned
// from a fencing since. Until then, nothing shows which machine its device switches.
func (s *State) UntestedReplacement(m *Member) bool {
	return !s.lastReplaced(m.Name).IsZero() && s.untested(m)
}

// UntestedRepair reports the same of a host that a device has left running.
func (s *State) UntestedRepair(m *Member) bool {
	return !s.lastSurvived(m.Name).IsZero() && s.untested(m)
}

func (s *State) untested(m *Member) bool {
	if proof, _ := s.ProvenFencing(m.Name); proof != nil && m.State != NodeFenced {
		return false
	}
	// Any change of the device ends its proof, and one that is slower than the watchdog gives none.
	replaced, survived := s.lastReplaced(m.Name), s.lastSurvived(m.Name)
	return !slices.ContainsFunc(s.Fencings, func(f Fencing) bool {
		return f.Target.Node == m.Name && f.Target.Boot != m.Incarnation.Boot && f.ends() && f.Begun.After(replaced) && f.Begun.After(survived) &&
			!f.Watchdog && (f.Result == FencingOK || f.Error == WatchdogFirst && len(f.Failed) == 0)
	})
}

func (s *State) lastReplaced(node string) (at time.Time) {
	for _, e := range s.Chronicle.Orders {
		if e.Node == node && e.Details[OrderedBy] == shortened(joinOf(node)) {
			at = e.Time
		}
	}
	return at
}

// lastSurvived returns the time of the last alarm about a device that has left a node running.
func (s *State) lastSurvived(node string) (at time.Time) {
	for _, events := range [][]Event{s.FalseReports, s.Events} {
		for i := range events {
			if e := &events[i]; e.Node == node && e.Details[Belied] != "" {
				at = e.Time
			}
		}
	}
	return at
}
