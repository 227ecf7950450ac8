package client

// Database is the replication state of a database that the cluster manages itself.
type Database struct {
	ID       string        `json:"id"`       // of the service
	Resource string        `json:"resource"` // the primitive in it
	State    DatabaseState `json:"state"`
	Label    Label         `json:"label,omitzero"`  // Its word is a whole phrase.
	Why      string        `json:"why,omitempty"`   // it takes no commits
	Needs    []string      `json:"needs,omitempty"` // the nodes that a promotion waits for

	Epoch    uint64 `json:"epoch,omitempty"`    // counts the promotions
	Timeline uint32 `json:"timeline,omitempty"` // of the newest primary
	Primary  string `json:"primary,omitempty"`
	// Confirmations is how many replicas must have a commit before it is acknowledged. At 0 the
	// primary commits alone.
	Confirmations int `json:"confirmations"`
	// Protected means that a replica could be promoted without loss if the primary's host failed now.
	Protected bool `json:"protected"`

	Copies     []Copy `json:"copies"`
	Connection string `json:"connection,omitempty"` // a libpq connection string for clients, without a user
	JDBC       string `json:"jdbc,omitempty"`       // the same hosts as a JDBC URL, if there is no virtual IP
	// PromoteAfter is what a failover from a lost node waits for: fencing, sealing or lease.
	PromoteAfter string `json:"promote_after,omitempty"`
	// AddressDown names the virtual IP in Connection if that does not work although the primary does.
	AddressDown string `json:"address_down,omitempty"`
	// Writable means that clients can commit through Connection: the state is serving, and the address works.
	Writable bool `json:"writable"`
}

// DatabaseState is whether a database takes commits. Only DatabaseServing does.
type DatabaseState string

const (
	DatabaseServing   DatabaseState = "serving"
	DatabaseWaiting   DatabaseState = "waiting"   // it has a primary, whose commits wait or fail
	DatabaseCreating  DatabaseState = "creating"  // or being adopted
	DatabasePromoting DatabaseState = "promoting" // a start, failover or switchover is under way
	DatabaseBlocked   DatabaseState = "blocked"   // no copy can be promoted safely
	DatabaseStopped   DatabaseState = "stopped"   // on purpose
	DatabaseUnknown   DatabaseState = "unknown"   // the node that answers has no quorum, or the primary is not monitored
)

// Copy is one node's data of a database.
type Copy struct {
	Node     string    `json:"node"`
	State    CopyState `json:"state"`
	Label    Label     `json:"label,omitzero"`
	Confirms bool      `json:"confirms,omitempty"`  // its confirmation of a commit counts
	Lag      uint64    `json:"lag_bytes,omitempty"` // WAL that a streaming replica has yet to replay
	// Done and Total are the bytes of a creation, rewind or rebuild. Total is 0 if it is unknown.
	Done    uint64 `json:"done_bytes,omitempty"`
	Total   uint64 `json:"total_bytes,omitempty"`
	Problem string `json:"problem,omitempty"` // why it makes no progress

	RestartDue []string `json:"restart_due,omitempty"` // changed settings that need a restart

	Findings   []CopyFinding `json:"findings,omitempty"`
	Unarchived int           `json:"unarchived,omitempty"`        // complete WAL files that the node has yet to archive
	DiskUsed   int           `json:"disk_used_percent,omitempty"` // of its fullest file system
	Slots      []Slot        `json:"slots,omitempty"`             // without the cluster's own
}

// CopyFinding is a fault that the inspection of a copy has found.
type CopyFinding struct {
	Kind string `json:"kind"`
	Text string `json:"text"`
	Hint string `json:"hint,omitempty"`
}

// Slot is a replication slot on one copy.
type Slot struct {
	Name    string `json:"name"`
	Logical bool   `json:"logical,omitempty"`
	Follows bool   `json:"follows,omitempty"` // it is meant to exist on every copy
	Usable  bool   `json:"usable,omitempty"`  // its consumer could continue on this copy
	Offset  uint64 `json:"offset,omitempty"`  // the oldest WAL that it needs
	Stale   bool   `json:"stale,omitempty"`   // another primary may have removed catalog rows that it needs
}

// CopyState is what a copy is doing.
type CopyState string

const (
	CopyPrimary    CopyState = "primary"
	CopyStreaming  CopyState = "streaming"  // a replica that receives WAL from the primary
	CopyConnecting CopyState = "connecting" // a replica that is to receive WAL, and does not yet
	CopyRevoked    CopyState = "revoked"    // it may still run, behind its gate
	CopySealed     CopyState = "sealed"     // a replica without a source
	CopyStarting   CopyState = "starting"   // its server is starting, recovering or not responding
	CopyCreating   CopyState = "creating"
	CopyRestoring  CopyState = "restoring"  // an adopted backup is being recovered
	CopySuperseded CopyState = "superseded" // its data is from before the last adoption, and waits for a rebuild
	CopyRewinding  CopyState = "rewinding"
	CopyRebuilding CopyState = "rebuilding"
	CopyEmpty      CopyState = "empty"    // the node has no data yet
	CopyUnusable   CopyState = "unusable" // its directory has other data, which is never touched
	CopyFull       CopyState = "full"     // a replica whose disk has no room, and which does not stream
	CopyStopped    CopyState = "stopped"
	CopyOffline    CopyState = "offline"
	CopyUnknown    CopyState = "unknown"
)

// Database returns the database that is the service or primitive called id, or nil.
func (s *Status) Database(id string) *Database {
	for i := range s.Databases {
		if d := &s.Databases[i]; d.ID == id || d.Resource == id {
			return d
		}
	}
	return nil
}
