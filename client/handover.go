package client

// HandoverQuestion asks a node for its part in 'ha migrate'.
type HandoverQuestion struct {
	Do     string         `json:"do"`     // one of a fixed set of actions
	Record HandoverRecord `json:"record"` // of the command that asks
}

// HandoverRecord is the progress of a migration from or to Pacemaker. Every node stores it.
type HandoverRecord struct {
	Serial   int      `json:"serial"` // grows with every write, so that a newer command ends an older one
	Phase    string   `json:"phase,omitempty"`
	Accepted bool     `json:"accepted,omitempty"` // the administrator has accepted the differences of the import
	AtBoot   []string `json:"at_boot,omitempty"`  // the nodes on which Pacemaker was enabled before
	// Revision is that of the imported configuration, and Blocks are the digests of its blocks, by title.
	Revision uint64            `json:"revision,omitempty"`
	Blocks   map[string]string `json:"blocks,omitempty"`
	// The versions of the two configurations when the record was written.
	SinceRevision uint64 `json:"since_revision,omitempty"`
	SinceEpoch    uint64 `json:"since_epoch,omitempty"`
	Managed       uint64 `json:"managed,omitempty"` // a later revision at which this node saw ha out of maintenance
	// Parked has an entry for each time that version 0.6 removed ha's fencing and alerts, until they
	// are restored. Later versions set State.Parked instead.
	Parked []ParkedSettings `json:"parked,omitempty"`
}

// ParkedSettings identifies the settings that ha had before it made way for Pacemaker.
type ParkedSettings struct {
	Revision uint64    `json:"revision"`          // for the blocks, which may hold secrets
	Options  []AttrSet `json:"options,omitempty"` // the history lacks those that commands have set
}

// ManagerActivity is what a node knows of the maintenance of Pacemaker or ha.
type ManagerActivity struct {
	Version uint64 `json:"version"`           // of its configuration: the revision, or the CIB's epoch
	Manages bool   `json:"manages,omitempty"` // it runs, and is out of maintenance
	Managed uint64 `json:"managed,omitempty"` // the last version since the node's record without maintenance
}

// HandoverView is a node's answer to a HandoverQuestion.
type HandoverView struct {
	Record    HandoverRecord      `json:"record"`
	Paused    bool                `json:"paused,omitempty"`    // the CIB on its disk is in maintenance mode
	AtBoot    bool                `json:"at_boot,omitempty"`   // Pacemaker is enabled
	Obstacles []string            `json:"obstacles,omitempty"` // to a migration without downtime
	Devices   map[string][]string `json:"devices,omitempty"`   // with which Pacemaker would fence, by target
	Inputs    map[string][]byte   `json:"inputs,omitempty"`    // the newest of Pacemaker's scheduler, by file name
	HA        ManagerActivity     `json:"ha,omitzero"`
	Pacemaker ManagerActivity     `json:"pacemaker,omitzero"`

	HAAtBoot    bool              `json:"ha_at_boot,omitempty"`  // ha is enabled
	Links       map[string]string `json:"links,omitempty"`       // Corosync's own addresses, by link number
	Differences []string          `json:"differences,omitempty"` // between the two managers on this host
}

// OtherManagerRuns is the code of a ConfigProblem: a running cluster manager controls the resource too.
const OtherManagerRuns = "other-manager"
