package event

import "linuxha/internal/cluster/replication"

// ReplicaCall has an agent carry out an order for this node's copy of a replicated resource, and
// then inspect it. Ready.Cancels may name its ID. It is answered by ReplicaInspected in any case.
type ReplicaCall struct {
	ID        string
	Operation Operation          // has the name and the parameters that the instance runs with
	Order     *replication.Order // nil: only inspect
}

// ReplicaInspected answers a ReplicaCall.
type ReplicaInspected struct {
	ID         string
	Report     replication.Report
	OrderError string // the order has failed; Report is valid all the same
	Error      string // the inspection has failed
}

// ReplicaChanged asks for an inspection: the agent's report would now be different.
type ReplicaChanged struct{ Name string }

func (ReplicaInspected) isEvent() {}
func (ReplicaChanged) isEvent()   {}

// Replica is the newest report on a node's copy of a replicated resource, for the status.
type Replica struct {
	Node     string             `json:"node"`
	Resource string             `json:"resource"`
	Report   replication.Report `json:"report"` // without its history
	Problem  string             `json:"problem,omitempty"`
}
