package event

import (
	"time"

	"linuxha/internal/cluster"
)

// UsualRestart is how long a restarting daemon's services count as running. Nothing monitors them
// meanwhile, and a watchdog may reset the host.
const UsualRestart = 5 * time.Second

// Bulletin is what the leader knows and the log does not say yet. It travels with the leases, and
// serves only the status: it may hasten their renewal, but no decision may depend on it.
type Bulletin struct {
	Endings []Ending              `json:"endings,omitempty"`
	Silent  []cluster.Incarnation `json:"silent,omitempty"` // members that the leader does not hear, and that are not lost yet
	Failing []FailedCall          `json:"failing,omitempty"`

	Replicas []Replica `json:"replicas,omitempty"`
}

// Ending says that a resource no longer runs on a node as the log has it.
type Ending struct {
	Node    string `json:"node"`
	Counter uint64 `json:"counter"` // of the node's incarnation
	After   int    `json:"after"`   // any result of the resource with a higher call ID outdates this
	Name    string `json:"name"`    // as in histories
	Action  string `json:"action"`  // stop, demote, or the monitor that found it stopped or failed
	Ordered bool   `json:"ordered,omitempty"`
	Over    bool   `json:"over,omitempty"` // the resource is stopped, and nothing else has begun
}

// FailedCall names a device that has failed during a fencing which has not ended.
type FailedCall struct {
	Node   string `json:"node"` // the target
	Device string `json:"device"`
}
