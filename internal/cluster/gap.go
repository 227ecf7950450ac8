package cluster

import (
	"slices"
	"time"
)

// The details of the event that reports a time without quorum.
const (
	gapFrom = "no_quorum_from"
	gapTo   = "no_quorum_to"
)

// QuorumLost is the detail in which a leader that has regained quorum tells when that was lost, at the earliest.
const QuorumLost = "quorum_lost"

// Gap is a time in which the cluster had no quorum, and recorded nothing.
type Gap struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Event returns the event by which a node reports the gap.
func (g Gap) Event(node string) *Event {
	return &Event{
		Kind: "quorum", Node: node, Text: "the cluster had no quorum for " + g.To.Sub(g.From).Round(time.Second).String() + ", and could not record outages",
		Details: map[string]string{gapFrom: g.From.UTC().Format(time.RFC3339Nano), gapTo: g.To.UTC().Format(time.RFC3339Nano)},
	}
}

// HasHiddenOutages reports whether a service can fail and recover without quorum, which leaves no
// complete trace in the log. A gate closes and opens again without an operation, and commits wait without one.
func (s *State) HasHiddenOutages(v *Service) bool {
	return v.Stateless || slices.ContainsFunc(v.Parts, func(id string) bool {
		hasGate := s.Agreed().blockOf(id) != ""
		return hasGate || s.Agreed().IsReplicated(id) || len(s.Config.ChecksOf(s.Config.FindResource(id))) > 0
	})
}

// GapsKeptSince returns from when on no gap has been dropped.
func (c *Chronicle) GapsKeptSince() time.Time {
	if len(c.Gaps) < MostGaps {
		return time.Time{}
	}
	return c.Gaps[0].From
}

// Gap returns the gap that an event reports, if it reports one.
func (e *Event) Gap() (g Gap, ok bool) {
	from, badFrom := time.Parse(time.RFC3339, e.Details[gapFrom])
	to, badTo := time.Parse(time.RFC3339, e.Details[gapTo])
	return Gap{from, to}, badFrom == nil && badTo == nil
}
