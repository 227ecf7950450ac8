package cluster

import (
	"cmp"
	"slices"
)

// maxFormer is how many former lineages the state keeps. With a tie-breaker, a flapping link
// begins a new one each time.
const maxFormer = 64

// Origin is the cluster's first lineage, which names its tie-breaker record.
func (s *State) Origin() string {
	oldest := s.Lineage.ID
	if n := len(s.Former); n > 0 {
		oldest = s.Former[n-1].ID
	}
	return cmp.Or(s.FirstLineage, oldest)
}

func (a *applier) fork(l *Lineage) *Rejection {
	if l.ID == a.s.Lineage.ID {
		return nil // the snapshot that it began from said so already
	}
	if l.ID == "" || l.Parent != a.s.Lineage.ID || l.Branch >= a.s.Index {
		return reject(RefusedInvalid, "lineage %s does not branch from this one (%s) below index %d", l.ID, a.s.Lineage.ID, a.s.Index)
	}
	a.s.Former = append([]Lineage{a.s.Lineage}, a.s.Former...)
	a.s.Lineage = *l
	if a.s.FormatInUse() < FormatTiebreaker {
		a.event(Event{Kind: "quorum", Severity: "warning", Text: "the surviving node goes on alone"})
		return nil
	}
	if a.s.Tiebreaker == nil { // else the event of the take says so
		a.event(Event{Kind: "quorum", Severity: "warning", Text: "the surviving node continues alone"})
	}
	if len(a.s.Former) > maxFormer {
		a.s.FirstLineage, a.s.Former = a.s.Origin(), a.s.Former[:maxFormer]
	}
	// The earlier Raft IDs of a member belong to former lineages, whose messages are dropped anyway.
	a.s.Removed = slices.DeleteFunc(slices.Clone(a.s.Removed), func(r Removed) bool { return a.s.Member(r.Node) != nil })
	return nil
}
