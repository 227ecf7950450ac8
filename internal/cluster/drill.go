package cluster

import "time"

// Drill is a fail-over that people have asked for to see that it works (format 5).
type Drill struct {
	ID       uint64        `json:"id"` // index of the entry that began it
	Service  string        `json:"service"`
	Fence    bool          `json:"fence,omitempty"` // its node is fenced; otherwise the service is stopped there
	By       string        `json:"by"`
	From     string        `json:"from"`
	To       string        `json:"to"`       // where it is expected; once it has passed, where it went
	Expected time.Duration `json:"expected"` // outage
	Begun    time.Time     `json:"begun"`

	Ended  time.Time     `json:"ended,omitzero"`
	Result DrillResult   `json:"result,omitempty"`
	Outage time.Duration `json:"outage,omitempty"` // as measured
	Error  string        `json:"error,omitempty"`  // why it has failed
}

// DrillResult is how a drill ended; "" while it is under way.
type DrillResult string

const (
	DrillPassed DrillResult = "passed"
	DrillFailed DrillResult = "failed"
)
