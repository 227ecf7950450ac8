package replication

import (
	"fmt"
	"slices"
)

// Position is the end of a record in a write-ahead log (WAL). The zero value means "unknown".
type Position struct {
	Timeline uint32 `json:"timeline"`
	Offset   uint64 `json:"offset"`
}

// IsZero reports whether the position is unknown.
func (p Position) IsZero() bool { return p == Position{} }

func (p Position) String() string {
	return fmt.Sprintf("%X/%X on timeline %d", p.Offset>>32, uint32(p.Offset), p.Timeline)
}

// Branch is a timeline and the offset at which it left its parent. The first one starts at 0.
type Branch struct {
	Timeline uint32 `json:"timeline"`
	Start    uint64 `json:"start,omitempty"`
}

// History is the ancestry of a timeline, oldest first. Its last branch is that timeline.
type History []Branch

// historyLimit bounds a history in the cluster's log. A copy that has missed more failovers than
// this counts as diverged.
const historyLimit = 64

// Timeline returns the newest timeline, or 0 for an empty history.
func (h History) Timeline() uint32 {
	if len(h) == 0 {
		return 0
	}
	return h[len(h)-1].Timeline
}

// Includes reports whether the WAL up to p is a prefix of this history.
func (h History) Includes(p Position) bool {
	i := slices.IndexFunc(h, func(b Branch) bool { return b.Timeline == p.Timeline })
	return i >= 0 && (i == len(h)-1 || p.Offset <= h[i+1].Start)
}

// continues reports whether a copy with the history own, which ends at p, can follow h (R6).
// Comparing the branch point too catches a timeline number that was used twice before an adoption.
func (h History) continues(own History, p Position) bool {
	return len(own) > 0 && h.Includes(p) && slices.Contains(h, own[len(own)-1])
}

// holds reports whether a WAL with this history, which ends at end, contains everything up to p.
func (h History) holds(end, p Position) bool {
	return p.IsZero() || p.Offset <= end.Offset && h.Includes(p)
}

// recent returns a copy of the newest branches.
func (h History) recent() History {
	return slices.Clone(h[max(0, len(h)-historyLimit):])
}
