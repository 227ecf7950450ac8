package cluster

import (
	"fmt"
	"time"

	"linuxha/internal/cluster/tiebreaker"
)

// Tiebreaker is the active tie-breaker: the record that decides which of two nodes may continue
// alone (SAFETY.md#tie-breaker). One that is configured is not active until the leader has written its record.
type Tiebreaker struct {
	ID    string           `json:"id"` // of the record
	Store tiebreaker.Store `json:"store"`
	Since time.Time        `json:"since"`
}

// TiebreakerChange activates a record, or with an empty ID deactivates the tie-breaker. It travels
// in an entry that Raft treats as a change of voters (T5).
type TiebreakerChange struct {
	ID     string           `json:"id,omitempty"`
	Store  tiebreaker.Store `json:"store,omitzero"`
	Reason string           `json:"reason,omitempty"` // for a deactivation or a replacement
	Fault  bool             `json:"fault,omitempty"`  // no administrator has caused it
}

func (a *applier) tiebreaker(c *TiebreakerChange) *Rejection {
	e := Event{Kind: "quorum"}
	switch was := a.s.Tiebreaker; {
	case c.ID == "" && was == nil:
		return reject(RefusedConflict, "no tie-breaker is active")
	case c.ID == "":
		a.s.Tiebreaker, e.Text = nil, "the tie-breaker is inactive: "+c.Reason
	default:
		a.s.Tiebreaker = &Tiebreaker{ID: c.ID, Store: c.Store, Since: a.time}
		e.Text = fmt.Sprintf("the tie-breaker is active (%s %s)", c.Store.Kind(), c.Store.Address())
		if was != nil {
			e.Text = "the tie-breaker's record was rewritten because " + c.Reason
		}
	}
	if c.Fault {
		e.Severity = "warning"
	}
	a.event(e)
	return nil
}

// TiebreakerStore returns the store that the nodes use now, or nil. New S3 keys and a new timeout
// apply at once; a new address or witness token only after the active tie-breaker was deactivated.
func (s *State) TiebreakerStore() *tiebreaker.Store {
	if t := s.Tiebreaker; t != nil && !t.Store.SameRecord(s.Config.Tiebreaker) {
		return &t.Store
	}
	return s.Config.Tiebreaker
}

// TiebreakerID returns the ID of the active record, or "".
func (s *State) TiebreakerID() string {
	if s.Tiebreaker == nil {
		return ""
	}
	return s.Tiebreaker.ID
}

// Lease is how long a node may go without an answer from a leader that has quorum (SAFETY.md#lease).
func (c *Config) Lease() time.Duration {
	if c.Tiebreaker == nil {
		return c.Detection.StallTime()
	}
	return max(c.Detection.StallTime(), c.Tiebreaker.MinLease())
}

// Lease is Config.Lease, and also covers an active tie-breaker that is no longer configured.
func (s *State) Lease() time.Duration {
	if s.Tiebreaker == nil {
		return s.Config.Lease()
	}
	return max(s.Config.Lease(), s.TiebreakerStore().MinLease())
}
