package client

// NamedService is a service as its user named it: a resource together with its virtual IPs and volumes.
type NamedService struct {
	Name string `json:"name"`
	// Resources are its entries in Status.Services: the main one, its virtual IPs, and the parts of its volumes.
	Resources []string    `json:"resources"`
	State     ClientState `json:"state"`
	Label     Label       `json:"label,omitzero"`
	On        []string    `json:"on,omitempty"`        // the nodes at which its clients arrive
	Addresses []string    `json:"addresses,omitempty"` // its virtual IPs
	Volumes   []string    `json:"volumes,omitempty"`   // its entries in Status.Volumes

	// Summary is a sentence with the state and its reason.
	Summary string `json:"summary"`
	// Reason says why it is at risk, down or unknown, or what of a stopped one still runs. Remedy is what an administrator can do about that.
	Reason string `json:"reason,omitempty"`
	Remedy string `json:"remedy,omitempty"`
	Fix    *Mend  `json:"fix,omitempty"` // the command of Remedy, if there is a single one
	// Runbook is the page of the installed manual, with an anchor, that applies to Reason.
	Runbook string `json:"runbook,omitempty"`
	// NeedsAction is set if it fails some or all of its clients, and the cluster is not recovering it.
	NeedsAction bool `json:"needs_action,omitempty"`
	// Unchecked is set if it has no check, so that it counts as served while its process runs.
	Unchecked bool `json:"unchecked,omitempty"`
	// Partial is set if it serves only some of its sites. It is at risk then.
	Partial bool `json:"partial,omitempty"`
	// SitesDown are the sorted names of the checks whose sites are down, while it serves others.
	SitesDown []string `json:"sites_down,omitempty"`
}

// ClientState is what the clients of a service get. A node without quorum can only report what it
// sees itself: other nodes may be serving what it calls down.
type ClientState string

const (
	StateUp ClientState = "up"
	// StateAtRisk is a service that is served, but has no fit spare, or would stop at the loss of one more node.
	StateAtRisk  ClientState = "at-risk"
	StateDown    ClientState = "down"
	StateStopped ClientState = "stopped" // on request
	// StateUnknown is a service that no node is known to serve, but that one may. It never counts as up.
	StateUnknown ClientState = "unknown"
)
