package client

import "time"

// Migration is a live migration that is under way.
type Migration struct {
	Source string `json:"source"`
	Target string `json:"target"`
	// Done of Total bytes need no further transfer. Done can fall; Total is 0 until it is known.
	Done    uint64 `json:"done"`
	Total   uint64 `json:"total"`
	Summary string `json:"summary"` // "migrating to beta: 61 % of 8.0 GiB"
}

// Percent returns how much of the migration is done.
func (m *Migration) Percent() int { return int(min(m.Done, m.Total) * 100 / max(m.Total, 1)) }

// Migrated is the last live migration that brought a resource to its node.
type Migrated struct {
	Source   string        `json:"source"`
	Target   string        `json:"target"`
	Ended    time.Time     `json:"ended"`
	Duration time.Duration `json:"duration"`
	Pause    time.Duration `json:"pause,omitempty"` // for how long the guest did not run; 0: unknown
}

// DeclinedMigration is a recent live migration that failed and left the resource running on its source.
type DeclinedMigration struct {
	Source string    `json:"source"`
	Target string    `json:"target"`
	Reason string    `json:"reason"`
	At     time.Time `json:"at"`
}
