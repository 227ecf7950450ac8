package cluster

import (
	"time"

	"linuxha/internal/tiebreaker"
)

// Tiebreaker is the active tie-breaker: the record that decides which of two nodes may continue
// alone (SAFETY.md 16). One that is configured is not active until the leader has written its record.
type Tiebreaker struct {
	ID    string           `json:"id"` // of the record
	Store tiebreaker.Store `json:"store"`
	Since time.Time        `json:"since"`
}

// Origin is the cluster's first lineage, which names its record.
func (s *State) Origin() string {
	if n := len(s.Former); n > 0 {
		return s.Former[n-1].ID
	}
	return s.Lineage.ID
}
