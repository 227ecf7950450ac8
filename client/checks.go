package client

// CheckStatus is one health check of a primitive.
type CheckStatus struct {
	Name    string        `json:"name"`              // its site, port, program or path
	Results []CheckResult `json:"results,omitempty"` // of the nodes on which the primitive is active or starting
}

// CheckResult is the state of a health check on one node.
type CheckResult struct {
	Node   string     `json:"node"`
	State  CheckState `json:"state"`
	Reason string     `json:"reason,omitempty"`
}

// CheckState is whether a health check passes.
type CheckState string

const (
	CheckPassing    CheckState = "passing"
	CheckWarning    CheckState = "warning"  // the storage is slow or full
	CheckStarting   CheckState = "starting" // it has not passed since the start, and still has time
	CheckFailing    CheckState = "failing"
	CheckOverloaded CheckState = "overloaded" // it fails, and the failure has followed the traffic to this node
	CheckPaused     CheckState = "paused"     // by maintenance
	CheckUnknown    CheckState = "unknown"    // the node is unreachable, or has not reported which of its checks fails
)
