package cluster

import (
	"time"

	"linuxha/internal/cluster/volume"
)

// State is what the cluster has agreed on: the result of applying every
// committed entry of the log in order. Apart from Events and Chronicle, which are for
// display, it is equal on every node at an equal index.
type State struct {
	Lineage  Lineage   `json:"lineage"`
	Former   []Lineage `json:"former,omitempty"` // that Lineage came from, newest first
	Index    uint64    `json:"index"`            // of the last entry applied
	Format   int       `json:"format,omitempty"` // that all members use; 0: the first
	Config   Config    `json:"config"`
	Revision uint64    `json:"revision"` // Index of the entry that last changed Config
	Members  []Member  `json:"members"`  // by name

	FirstLineage string `json:"first_lineage,omitempty"` // once Former has dropped it (format 16)

	Deadlines []Deadline `json:"deadlines,omitempty"` // of holds that end by themselves (format 4)
	Trial     *Trial     `json:"trial,omitempty"`     // Config is yet to be confirmed (format 4)

	Grants   []Grant       `json:"grants,omitempty"`   // by resource instance, role, node
	Fencings []Fencing     `json:"fencings,omitempty"` // open ones, and the newest HistoryLimit ended ones, oldest first
	Culprits []Culprit     `json:"culprits,omitempty"` // resources that a node was fenced for (format 2)
	Devices  []DeviceState `json:"devices,omitempty"`  // what was learnt of fence devices, by id
	Tickets  []Ticket      `json:"tickets,omitempty"`  // by id
	Tokens   []Token       `json:"tokens,omitempty"`   // join tokens not yet used
	Removed  []Removed     `json:"removed,omitempty"`  // Raft ids that must never be heard again
	Moves    []Move        `json:"moves,omitempty"`    // where administrators want resources to run
	Restarts []Restart     `json:"restarts,omitempty"` // under way, oldest first (format 16)
	Rollouts []Rollout     `json:"rollouts,omitempty"` // format 16
	Reboot   *Reboot       `json:"reboot,omitempty"`   // format 17

	// LastGuard is the Index of the newest entry with a Guard (format 20).
	LastGuard uint64 `json:"last_guard,omitempty"`

	Reclassified *Reclassified `json:"reclassified,omitempty"` // format 16

	Databases []Database `json:"databases,omitempty"` // of the replicated resources (format 16)

	GuestDisks []GuestDisks `json:"guest_disks,omitempty"` // format 17

	RuledMaintenance  RuledMaintenance `json:"ruled_maintenance,omitzero"`    // format 18
	RemovedDRBDFences []DRBDFence      `json:"removed_drbd_fences,omitempty"` // oldest first (format 18)

	// Parked: another manager has the services. Until the cluster's maintenance ends, no host is
	// fenced or reset, and no alert is sent (format 18).
	Parked bool `json:"parked,omitempty"`

	Storage []StorageRecord `json:"storage,omitempty"` // format 18

	Volumes []volume.Record `json:"volumes,omitempty"` // of the mirrored volumes (format 19)

	Projects []ProjectRecord `json:"projects,omitempty"` // of Compose (format 20)

	Tiebreaker *Tiebreaker `json:"tiebreaker,omitempty"` // nil: none is active (format 16)

	Stop *ClusterStop `json:"stop,omitempty"` // the whole cluster stops, or has stopped (format 3)

	Access    Access `json:"access,omitzero"`      // who may use the API (format 4)
	KeySerial uint64 `json:"key_serial,omitempty"` // of the newest KeyStep (format 4)

	Transition uint64  `json:"transition"`       // number of the last transition begun
	Events     []Event `json:"events,omitempty"` // newest EventLimit, oldest first
	NextEvent  uint64  `json:"next_event"`       // number of the next event
	NextGrant  uint64  `json:"next_grant"`
	NextFence  uint64  `json:"next_fence"`

	FalseReports []Event `json:"false_reports,omitempty"` // alarms about fence devices that have left Events (only in format 16)

	Outbox Outbox `json:"outbox,omitzero"` // of alerts (format 4)

	Facts     Facts     `json:"facts,omitzero"`     // format 17
	Chronicle Chronicle `json:"chronicle,omitzero"` // format 5

	eventTail *eventTail // who may append to Events in place
	agreed    *Agreed    // what Config says; nil in a state that was not committed
}

const (
	// EventLimit is how many events State keeps.
	EventLimit = 2000
	// HistoryLimit is how many ended fencings State keeps.
	HistoryLimit = 100
)

// Lineage is one unbroken Raft history. Init and each forced configuration
// begin a new one.
type Lineage struct {
	ID     string `json:"id"` // 32 hex digits
	Parent string `json:"parent,omitempty"`
	Branch uint64 `json:"branch,omitempty"` // last index of Parent that belongs to this lineage
}

// Incarnation is one daemon start in one boot.
type Incarnation struct {
	Node    string `json:"node"`
	Counter uint64 `json:"counter"` // synced before use, grows with every start
	Boot    string `json:"boot"`    // the kernel's boot id
}

// IsZero tells whether i names no daemon start.
func (i Incarnation) IsZero() bool { return i == Incarnation{} }

// NodeState is the committed state of a node's newest incarnation.
type NodeState string

const (
	NodeJoining NodeState = "joining" // admitted; its report is awaited
	NodeOnline  NodeState = "online"
	NodeLeaving NodeState = "leaving" // orderly: stops its resources, then goes offline
	NodeLost    NodeState = "lost"    // silent; what it runs is unknown
	NodeFenced  NodeState = "fenced"  // confirmed off
	NodeOffline NodeState = "offline" // left with everything stopped, or never started
)

// Member is a node that belongs to the cluster, with what it last reported.
type Member struct {
	Name        string      `json:"name"`
	RaftID      uint64      `json:"raft_id"` // fresh and random at each join
	Incarnation Incarnation `json:"incarnation"`
	State       NodeState   `json:"state"`
	Since       time.Time   `json:"since"`            // of State, by the leader's clock
	Reason      string      `json:"reason,omitempty"` // why State was entered
	Witness     bool        `json:"witness,omitempty"`
	Voter       bool        `json:"voter,omitempty"`
	Voted       bool        `json:"voted,omitempty"`    // has ever been a voter: a sole voter that boots asks for it first (SAFETY.md#boot)
	Reported    bool        `json:"reported,omitempty"` // this incarnation has reported what runs
	Version     string      `json:"version,omitempty"`  // of the daemon
	Format      int         `json:"format,omitempty"`   // newest that it knows; 0: the first
	Links       []string    `json:"links,omitempty"`    // address on each link, by link number
	CertHash    string      `json:"cert_hash,omitempty"`
	// Cut: fenced by a device that cuts storage or network only: what does not
	// require unfencing may still run there.
	Cut bool `json:"cut,omitempty"`
	// Detached is true for an offline node on which unmanaged services, or those in maintenance, keep
	// running. It keeps its grants and its history (format 4).
	Detached bool `json:"detached,omitempty"`
	// Silent: it was lost only because it became unreachable, and has not been online since (format 16).
	Silent bool `json:"silent,omitempty"`

	// What this incarnation reported of its watchdog: WatchdogWait counts with it.
	WatchdogTimeout time.Duration `json:"watchdog_timeout,omitempty"` // 0: none armed
	Lease           time.Duration `json:"lease,omitempty"`

	Gates []Gate `json:"gates,omitempty"` // of its boot (format 17)

	Attributes []NVPair          `json:"attributes,omitempty"` // transient, by name; gone with the incarnation's boot
	History    []ResourceHistory `json:"history,omitempty"`    // by resource name
	LastCall   int               `json:"last_call,omitempty"`  // newest result of this incarnation in History

	// Unsure names resources that may be active though History was erased: until
	// the next result their grants cannot be released.
	Unsure []string `json:"unsure,omitempty"`
	// MustProbe names the primitives that are probed here after a maintenance, although probes are
	// disabled (format 18).
	MustProbe []string `json:"must_probe,omitempty"`
	// Arriving are resources that migrations bring here.
	Arriving []Arrival `json:"arriving,omitempty"`
	// Declined are migrations from this node that changed nothing (FormatGuests).
	Declined []Decline `json:"declined,omitempty"`
}

// GrantRole is what a grant allows: a role that is not promoted needs no more than
// GrantStarted.
type GrantRole string

const (
	GrantStarted  GrantRole = "Started"
	GrantPromoted GrantRole = "Promoted"
)

// Grant is the right of one incarnation to have a resource in a role. An
// exclusive resource has one; a migration's names both ends.
type Grant struct {
	ID       uint64        `json:"id"`
	Resource string        `json:"resource"` // the configured primitive's id
	Instance string        `json:"instance"` // the scheduler's instance name
	Role     GrantRole     `json:"role"`
	Holders  []Incarnation `json:"holders"` // one, or source and target of a migration
	// WasStateless: it dates from before its resource ceased to be stateless.
	WasStateless bool `json:"was_stateless,omitempty"`
	// Removal is set once its resource is no longer configured (format 16).
	Removal Removal `json:"removal,omitzero"`
	// Succession is set with Removal (format 18).
	Succession Succession `json:"succession,omitzero"`
}

// FencingAction is what fence devices do to a node.
type FencingAction string

const (
	FenceReboot FencingAction = "reboot"
	FenceOff    FencingAction = "off"
	FenceOn     FencingAction = "on" // unfences it, or gives it its power back
)

// FencingResult is how a fencing ended; "" while it is open.
type FencingResult string

const (
	FencingOK        FencingResult = "ok"
	FencingFailed    FencingResult = "failed"
	FencingConfirmed FencingResult = "confirmed" // by an administrator
	FencingAbandoned FencingResult = "abandoned" // no device was called, or another entry stands for the call
)

// Fencing is one request to cut a node off, from its commit to its end.
type Fencing struct {
	ID        uint64        `json:"id"`
	Target    Incarnation   `json:"target"`
	Action    FencingAction `json:"action"`
	Reason    string        `json:"reason"`
	Requested string        `json:"requested,omitempty"` // who asked, if an administrator did
	Caller    string        `json:"caller,omitempty"`    // node that calls the device
	Device    string        `json:"device,omitempty"`
	Attempts  int           `json:"attempts,omitempty"`
	Begun     time.Time     `json:"begun"`
	Ended     time.Time     `json:"ended,omitzero"`
	Result    FencingResult `json:"result,omitempty"`
	Error     string        `json:"error,omitempty"`
	// Cut: only storage or network was cut, the node may go on running: what does
	// not require unfencing is still held by it (SAFETY.md#storage-fencing).
	Cut bool `json:"cut,omitempty"`
	// Void: it says nothing about the target's present state. The target was readmitted after it
	// had failed, or it was recorded afterwards (format 16).
	Void bool `json:"void,omitempty"`
	// Failed are the devices that were called in vain, also if another one then succeeded (format 16).
	Failed []FailedDevice `json:"failed_devices,omitempty"`
	// Watchdog: there is no device, so the target resets itself, or its watchdog does (format 16).
	Watchdog bool `json:"watchdog,omitempty"`
}

// Open tells whether f has not ended.
func (f *Fencing) Open() bool { return f.Result == "" }

// Ticket is the replicated state of one ticket.
type Ticket struct {
	ID          string    `json:"id"`
	Granted     bool      `json:"granted"`
	Standby     bool      `json:"standby,omitempty"`
	LastGranted time.Time `json:"last_granted,omitzero"`
	// Attributes change only by the command TicketAttribute (format 4).
	Attributes map[string]string `json:"attributes,omitempty"`
}

// Token admits one node, once. Only its hash is kept.
type Token struct {
	Hash    string    `json:"hash"`
	Expires time.Time `json:"expires"`
}

// Removed is a Raft id that left the cluster; messages from it never reach Raft.
type Removed struct {
	RaftID uint64 `json:"raft_id"`
	Node   string `json:"node"`
}

// Member returns the member called name, or nil.
func (s *State) Member(name string) *Member {
	if i := s.memberIndex(name); i >= 0 {
		return &s.Members[i]
	}
	return nil
}
