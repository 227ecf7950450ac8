package client

// HandoverQuestion asks a node for its part in 'ha migrate'.
type HandoverQuestion struct {
	Do     string         `json:"do"`     // one of a fixed set of actions
	Record HandoverRecord `json:"record"` // of the command that asks
}

// HandoverRecord is the progress of a migration from or to Pacemaker. Every node stores it.
type HandoverRecord struct {
	Serial   int    `json:"serial"` // grows with every write, so that a newer command ends an older one
	Phase    string `json:"phase,omitempty"`
	Accepted bool   `json:"accepted,omitempty"` // the administrator has accepted the differences of the import
	// Revision is that of the imported configuration, and Blocks are the digests of its blocks, by title.
	Revision uint64            `json:"revision,omitempty"`
	Blocks   map[string]string `json:"blocks,omitempty"`
}

// HandoverView is a node's answer to a HandoverQuestion.
type HandoverView struct {
	Record    HandoverRecord      `json:"record"`
	Paused    bool                `json:"paused,omitempty"`    // the CIB on its disk is in maintenance mode
	Obstacles []string            `json:"obstacles,omitempty"` // to a migration without downtime
	Devices   map[string][]string `json:"devices,omitempty"`   // with which Pacemaker would fence, by target
}

// OtherManagerRuns is the code of a ConfigProblem: a running cluster manager controls the resource too.
const OtherManagerRuns = "other-manager"
