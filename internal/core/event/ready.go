package event

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/panics"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/core/standby"
)

// Ready is what the core wants done. The driver may do everything in it at once
// and in any order: whatever must wait for the disk is held back by the core
// until Persisted. A Persist is handed out only after the one before is durable.
type Ready struct {
	Persist      *Persist
	Messages     []Message
	Operations   []Operation
	Replicas     []ReplicaCall
	Cancels      []string // ids of operations to end: the answer still comes, as OperationDone
	Fences       []FenceCall
	CancelFences []FenceCall // calls to end: the answer still comes, as FenceCalled
	Survey       *Survey
	Tiebreaker   *tiebreaker.Request // see TiebreakerAnswered
	Looks        []string            // members that are not heard: what answers at their addresses? See Looked
	Schedule     *ScheduleRequest
	Preview      *ScheduleRequest // a plan that is only read; it does not supersede Schedule
	Replies      []Reply
	Heartbeat    *Heartbeat // new content for the heartbeat thread; nil: unchanged
	Watchdog     WatchdogAction
	Gates        *[]Gate        // all that this host is to have, set before anything is sent; nil: unchanged
	State        *cluster.State // applied state, if it changed; read-only from here on
	Local        *Local         // this node's own view, if it changed
	Trace        []string       // one line a decision, for logs and the simulator
	Exit         *Exit          // the daemon must end
	Deadline     time.Duration  // on Time.Mono: when to Step(Tick) at the latest; 0: no need
}

// Persist is a batch that must be durable (fsync) before Persisted is stepped.
// Members are applied in this order: Reset, Identity, Snapshot, Entries (which
// overwrite what the log has from their first index on), HardState, CompactTo.
type Persist struct {
	Seq       uint64
	Reset     bool // drop log, snapshot and hard state, for a new lineage or to rejoin
	Identity  *Identity
	Snapshot  *raftpb.Snapshot // Data is an encoded cluster.State
	Entries   []*raftpb.Entry
	HardState *raftpb.HardState
	CompactTo uint64 // entries up to this index may go
}

// Identity is what a node stores of itself beside the log. It survives restarts.
type Identity struct {
	Node    string          `json:"node"`
	RaftID  uint64          `json:"raft_id"`
	Lineage cluster.Lineage `json:"lineage"`
	Counter uint64          `json:"counter"`           // of the newest incarnation
	Boot    string          `json:"boot"`              // in which Counter was drawn
	Machine string          `json:"machine,omitempty"` // what the state is bound to: a copied disk is not used
	// Sure is the boot in which this node has regained the right to decide (SAFETY.md#boot), or has
	// reached a leader.
	Sure string `json:"sure,omitempty"`
	// Unheard is the only other member that has voted, if this node took that right because the
	// member had no power, and has not heard it since. It may have a newer state.
	Unheard string `json:"unheard,omitempty"`
	// Pair is what the other of two voters has confirmed, for the next daemon of this boot (SAFETY.md#deciding-vote).
	Pair PairConfirmed `json:"pair,omitzero"`
	// Third is the former third voter whose abstention may stand in for that confirmation.
	Third FormerThird `json:"third,omitzero"`
	// Abstention is the newest one that this node has promised (format 18).
	Abstention Abstention `json:"abstention,omitzero"`
	// Tiebreaker is this node's newest write to the active record (SAFETY.md#tie-breaker).
	Tiebreaker tiebreaker.Memory `json:"tiebreaker,omitzero"`
	// Calls are the fencings that this node began without a commit, until the log has them.
	Calls []cluster.Fencing `json:"calls,omitempty"`
	// StandbyEnd is the end of this node's standby without quorum, until the log has it.
	StandbyEnd standby.End `json:"standby_end,omitzero"`
	// RemovedBy is the member that has reported this node's removal, which its own log lacks (SAFETY.md#stateless-resources).
	RemovedBy string `json:"removed_by,omitempty"`
	// Forced is why Lineage began with this node as sole voter, until its log says so.
	Forced *Forced `json:"forced,omitempty"`
	// Peers is the newest incarnation and log position seen of each peer, as of not
	// long ago: what peers remember, so that rolled-back state is noticed (SAFETY.md#lost-state).
	Peers []PeerMemory `json:"peers,omitempty"`
}

// PairConfirmed says that the other voter had the voters that held from the entry Voters to the
// entry Through, and no log beyond Term and Index.
type PairConfirmed struct {
	Boot    string `json:"boot"`
	Lineage string `json:"lineage"`
	Voters  uint64 `json:"voters"`
	Through uint64 `json:"through"`
	Term    uint64 `json:"term"`
	Index   uint64 `json:"index"`
}

// FormerThird says that the entry Voters took the vote of RaftID, that the remaining two voters held
// up to the entry Through, and that the other of them was this node's partner in this boot.
type FormerThird struct {
	Boot    string `json:"boot"`
	Lineage string `json:"lineage"`
	RaftID  uint64 `json:"raft_id"`
	Voters  uint64 `json:"voters"`
	Through uint64 `json:"through"`
}

// Forced is the reason of a forced configuration.
type Forced struct {
	Off    []string              `json:"off"`              // nodes that are off
	Result cluster.FencingResult `json:"result"`           // ok or confirmed
	Device string                `json:"device,omitempty"` // that fenced
	By     string                `json:"by,omitempty"`     // the administrator
	// Tiebreaker is true if this node holds the record. No node is known to be off then.
	Tiebreaker bool `json:"tiebreaker,omitempty"`
	// Readmits is the other of two voters, which has given up its state. It is not off.
	Readmits string `json:"readmits,omitempty"`
	// Switched are those of Off that a device has switched off, on his order.
	Switched []string      `json:"switched,omitempty"`
	Took     time.Duration `json:"took,omitempty"`   // from the decision to fence to its success
	Reason   string        `json:"reason,omitempty"` // why the other of two voters was not reachable
	// Error and Failed tell of the calls that failed before the success.
	Error  string                 `json:"error,omitempty"`
	Failed []cluster.FailedDevice `json:"failed_devices,omitempty"`
}

// PeerMemory is what a node remembers of a peer.
type PeerMemory struct {
	Node    string `json:"node"`
	RaftID  uint64 `json:"raft_id"`
	Counter uint64 `json:"counter"`
	Boot    string `json:"boot"`
	Commit  uint64 `json:"commit"` // what it had committed and synced
}

// Stored is what the store holds at start.
type Stored struct {
	Identity  Identity
	HardState *raftpb.HardState
	Snapshot  *raftpb.Snapshot
	Entries   []*raftpb.Entry // after Snapshot, contiguous
	Fresh     bool            // nothing was ever written
	Torn      string          // not "": state was found damaged, and why; it must not be used
}

// Operation is one run of an agent on this node. The driver records it in
// /run/ha before the agent starts; a restarted daemon finds it there.
type Operation struct {
	ID       string           `json:"id"`       // unique on this node, also over restarts
	Name     string           `json:"name"`     // the resource, as agents call it
	Resource string           `json:"resource"` // its configured id
	Instance string           `json:"instance"`
	Agent    cluster.Agent    `json:"agent"`
	Action   string           `json:"action"` // start stop monitor promote demote migrate_to migrate_from notify reload reload-agent
	Params   []cluster.NVPair `json:"params,omitempty"`
	Meta     []cluster.NVPair `json:"meta,omitempty"` // CRM_meta_* without the prefix
	Interval time.Duration    `json:"interval,omitempty"`
	Timeout  time.Duration    `json:"timeout"`
	// SkipDuplicateCheck is set if the former owner has just withdrawn the address, is confirmed off
	// or is revoked. The agent then looks for another holder only after the start.
	SkipDuplicateCheck bool `json:"skip_duplicate_check,omitempty"`
	// Abrupt: a stop or demotion saves nothing, because the resource was or may have been revoked.
	Abrupt bool `json:"abrupt,omitempty"`

	Order uint64 `json:"order,omitempty"` // the number of the leader's request; 0: the executor has decided on it

	// Promotion goes with the action promote of a replicated resource.
	Promotion *replication.Order `json:"promotion,omitempty"`

	// What the history keeps with the result.
	TransitionKey string `json:"transition_key,omitempty"`
	OpDigest      string `json:"op_digest,omitempty"`
	RestartDigest string `json:"restart_digest,omitempty"`
	ForceRestart  string `json:"force_restart,omitempty"`
}

// Notifies tells whether the other instances of its clone are told when o has succeeded:
// a start or promotion where agents want that.
func (o *Operation) Notifies() bool {
	return (o.Action == "start" || o.Action == "promote") && o.meta("notify") == "true"
}

// NotifiesOfEnd is Notifies for a stop or a demotion.
func (o *Operation) NotifiesOfEnd() bool {
	return (o.Action == "stop" || o.Action == "demote") && o.meta("notify") == "true"
}

// TellsOf returns which action a notification tells of that is done, "" if none.
func (o *Operation) TellsOf() string {
	if o.Action != "notify" || o.meta("notify_type") != "post" {
		return ""
	}
	return o.meta("notify_operation")
}

func (o *Operation) meta(name string) string {
	for i := range o.Meta {
		if o.Meta[i].Name == name {
			return o.Meta[i].Value
		}
	}
	return ""
}

// Result is what came of an Operation.
type Result struct {
	ID       string
	Code     int    // OCF result code (0 ok, 7 not running, 8 promoted, ...)
	Status   int    // execution status: 0 done, 1 cancelled, 2 timeout, 4 error (SCHEDULER.md 8)
	Reason   string // the agent's exit reason, for display
	Output   string // bounded to 4 KiB
	Started  time.Time
	Duration time.Duration
	// ExitCode is that of a supervised process that has exited by itself. It is 0 in any other case.
	ExitCode int `json:",omitempty"`
	// Announced is how long after Started the neighbours were first told of an
	// address that was started; 0: there was none.
	Announced time.Duration
	// Withdrawn is true if a stop has removed the address that its parameters name, and no other
	// host was known to have it.
	Withdrawn bool `json:",omitempty"`
	// NotRun: nothing of the operation was carried out.
	NotRun bool
	// Declined: a migrate_to has failed and changed nothing. The resource still runs here, no
	// migration job is left, and it has not run on the target and never will without a new order.
	Declined bool `json:",omitempty"`
	// What a change of parameters will be compared with, if the agent takes over some of
	// them without a restart: the names of the others, and their digest.
	ForceRestart  string
	RestartDigest string
}

// FenceCall is one call of a fence device by this node.
type FenceCall struct {
	ID      uint64              `json:"id"`               // of the cluster.Fencing; otherwise what the core makes of it
	Order   uint64              `json:"order,omitempty"`  // tells the calls of one caller apart
	Caller  string              `json:"caller,omitempty"` // node that calls the device for the leader; "": the leader itself
	Target  cluster.Incarnation `json:"target,omitzero"`
	Device  string              `json:"device"` // resource id
	Agent   cluster.Agent       `json:"agent"`
	Action  string              `json:"action"`           // off, reboot, on; status, list, metadata change nothing
	Params  []cluster.NVPair    `json:"params,omitempty"` // of the device as configured, pcmk_* included: the agent layer derives plug and nodename
	Timeout time.Duration       `json:"timeout"`
	Delay   time.Duration       `json:"delay,omitempty"` // wait before calling (head start)
	Attempt int                 `json:"attempt,omitempty"`
}

// Asks tells whether the call changes nothing: it only asks the device.
func (c *FenceCall) Asks() bool {
	return c.Action == "metadata" || c.Action == "list" || c.Action == "status" || c.Action == "monitor"
}

// ScheduleRequest asks for a Plan; only the newest ID matters.
type ScheduleRequest struct {
	ID     uint64
	Config *cluster.Config
	Status *cluster.Status
	Now    time.Time
	Err    error // instead of Config and Status; the driver answers with it
}

// NewScheduleRequest returns a request with the result of input. If that panics, only this plan fails.
func NewScheduleRequest(id uint64, now time.Time, input func() (*cluster.Config, *cluster.Status)) *ScheduleRequest {
	r := &ScheduleRequest{ID: id, Now: now}
	r.Err = panics.Catch(func() { r.Config, r.Status = input() })
	return r
}

// WatchdogAction is what to do with the watchdog; the zero value is nothing.
type WatchdogAction string

const (
	WatchdogNone    WatchdogAction = ""
	WatchdogArm     WatchdogAction = "arm"
	WatchdogFeed    WatchdogAction = "feed"
	WatchdogRelease WatchdogAction = "release"
)

// Local is what only this node knows, for its status display.
type Local struct {
	Node        string
	Incarnation cluster.Incarnation
	Role        string // leader, follower, candidate, none
	Leader      string // node name, "" none
	Term        uint64
	Lineage     string
	Quorate     bool
	Apart       time.Duration // by how much the leader's clock is ahead, as far as it is known
	Contact     time.Duration // the age of the last lease, on the boot clock; negative: this daemon never had one
	Age         time.Duration // of this daemon
	Restarted   bool          // another daemon has run in this boot
	Unmet       bool          // it has not reached Suspect since it restarted, and so lets that go first
	Endings     []Ending      // its own, and those of the leader's bulletin
	Failing     []FailedCall  // likewise
	Replicas    []Replica     // likewise
	Committed   uint64
	Peers       []PeerView
	Large       bool                      // satellites exchange heartbeats with voters only
	InFlight    []string                  // operations running now
	Own         []cluster.ResourceHistory // unless CanCommit, or if Behind: what this node knows of its resources, which its state lacks; else nil
	Forked      string                    // why nothing is granted: a node is heard whose history and ours have parted; "" if not
	Awaited     []Awaited                 // the members that this node has awaited since its boot, before it may lead
	Removed     string                    // the member that says that this node was removed; "" if none does
	Expected    []string                  // members that only the log holds for up: this daemon is too new to tell, or the leader does not hear them either
	Unheard     string                    // see Identity
	Disk        Disk
	Behind      bool                // it has quorum, but its disk keeps it from applying what others have committed
	Calls       []cluster.Fencing   // that this node began without a commit, and that the log lacks
	Isolated    bool                // it has lost the other of two voters, and does not reach the clients' network
	Holds       []heartbeat.Address // the VRRP addresses that this node holds
	Suspect     string              // the other of two voters, if this node is going to fence it
	Tiebreaker  *tiebreaker.Report  // nil: none is configured or active

	RaftID        uint64
	Borrowed      bool     // it has no state of its own, and shows that of a member
	StandbyEnded  bool     // its standby has ended for stateless resources, which the state does not show yet
	AwaitingForce []string // members without state that only forced quorum can readmit
	AwaitedThird  string   // the absent former third voter, with whose help this node could fence the other of two
	SoleVoter     string   // the only voter, if there is one; the state of a node that has left may not show that yet
	Unwritable    bool     // it has quorum, but too many voters cannot write to their disks

	ClosedGates []string // replicated resources that no client reaches here
	Minority    bool     // it has gates, and hears too few voters to keep them open
}

// CanCommit reports whether the state follows what the nodes report.
func (l *Local) CanCommit() bool { return l.Quorate && !l.Unwritable }

// DiskStall is from how long on a write counts as stalled.
const DiskStall = 2 * time.Second

// Disk is how the disk with a node's state does.
type Disk struct {
	Writing time.Duration // age of the write under way; 0: none is
	Failed  bool
}

// Stalled tells whether the disk holds up commits.
func (d Disk) Stalled() bool { return d.Failed || d.Writing > DiskStall }

// Awaited is a member that has to be heard, or to be surely off, before this node leads.
type Awaited struct {
	Node    string
	Sign    Sign
	Cluster string // SignForeign: the name of that cluster
	Power   string // what a fence device says: on, off, or "" if none does
	Why     string // for display
	// OtherHistory: it is heard, and each of the two has committed what the other lacks.
	OtherHistory bool
}

// PeerView is how this node hears a peer.
type PeerView struct {
	Node      string
	Counter   uint64 // of the incarnation last heard, 0: none
	Boot      string // of that incarnation, while it is heard
	Reachable bool
	Heard     bool   // its heartbeats arrive, whether or not it is reachable
	Blocked   bool   // its heartbeats arrive, but TCP does not pass
	Reason    string // why it is not reachable
	Disk      Disk
	Links     []LinkView
	// Ahead: it is heard, and has committed what is not in this node's history.
	Ahead bool
	// Rebooted: it is reachable in a later boot than the one whose fencing is open.
	Rebooted bool
	// Restarting: it has announced a restart of its daemon, so its silence is not a loss yet.
	Restarting bool
	// Holds are the VRRP addresses that it holds, if it is heard.
	Holds []heartbeat.Address
	// Late: its last heartbeats are missing, so Holds may be outdated.
	Late bool
}

// LinkView is one link to a peer. A link counts only when both ends hear each other.
type LinkView struct {
	Link int
	Up   bool
	Age  time.Duration // since last heard
	Loss float64       // 0..1, over the recent past
}

// Exit ends the daemon.
type Exit struct {
	Code   int
	Reason string
	Rejoin bool // the daemon drops the state, and the node rejoins
	// History is the lineage that it joins; "": whichever a member has.
	History string
	Reset   bool // the host is to be reset at once, without a clean stop (no_quorum = fence, or held for off)
	// DiskFailed: a write to the state disk returned an error.
	DiskFailed bool
	// FalseReport is the alarm to raise after the reset, if a fence device has left this host running.
	FalseReport *cluster.Event
}

// Unwatched reports whether this node and m are two satellites of a large cluster. They exchange no
// heartbeats, so this node knows of m only through the voters.
func (l *Local) Unwatched(s *cluster.State, m *cluster.Member) bool {
	return m.Name != l.Node && l.OnlyVoters(m) && l.OnlyVoters(s.Member(l.Node))
}

// OnlyVoters tells whether m is a satellite of a large cluster.
func (l *Local) OnlyVoters(m *cluster.Member) bool { return l.Large && m != nil && !m.Voter }

// CopiedTo reports whether the identity is known to have been stored on another machine than this one.
func (id *Identity) CopiedTo(machine string) bool {
	return id.Machine != "" && machine != "" && id.Machine != machine
}
