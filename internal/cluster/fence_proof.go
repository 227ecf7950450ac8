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
	r, orders := s.Chronicle.Node(node), s.Chronicle.Orders
	for _, e := range orders {
		if e.Node == node && e.Details[OrderedBy] == shortened(joinOf(node)) {
			replaced = e.Time
		}
	}
	if r == nil || r.Fenced == nil {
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
