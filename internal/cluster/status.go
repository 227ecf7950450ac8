package cluster

import "time"

// Status is what is known of nodes and resources at one moment: the input of
// scheduling beside the Config. It is what Pacemaker keeps in a CIB's status
// section; in a running cluster State.Status derives it.
type Status struct {
	Quorate       bool   `json:"quorate"`
	QuorumPanic   bool   `json:"quorum_panic,omitempty"`   // no-quorum-panic on the cib element
	Coordinator   string `json:"coordinator,omitempty"`    // dc-uuid: node id of the deciding node
	HaveWatchdog  bool   `json:"have_watchdog,omitempty"`  //
	FencingUsable bool   `json:"fencing_usable,omitempty"` // native clusters: some device can fence
	// DemotionsKeepDigests: in native clusters the entry of a demotion has the digests of
	// the parameters that the instance runs with, not of those that it was demoted with.
	DemotionsKeepDigests bool `json:"demotions_keep_digests,omitempty"`
	// PlansDuringProbes: a native leader plans again without waiting for the probes in flight.
	PlansDuringProbes bool `json:"plans_during_probes,omitempty"`
	// RoleChangesEndMonitors: a native node ends an instance's monitors by itself when it promotes or demotes it.
	RoleChangesEndMonitors bool `json:"role_changes_end_monitors,omitempty"`
	// FailuresHoldDependents: in native clusters a failed start or promotion satisfies no ordering, even if it is unmanaged.
	FailuresHoldDependents bool `json:"failures_hold_dependents,omitempty"`
	// BlockedInstancesStay: in native clusters a failed and blocked instance keeps its place, even without a fail count.
	BlockedInstancesStay bool `json:"blocked_instances_stay,omitempty"`
	// RemovalsComeFirst: in native clusters a new resource waits for the stop of what may be its former name.
	RemovalsComeFirst bool `json:"removals_come_first,omitempty"`
	// Renames has the new names of the removed primitives that may still be active.
	Renames map[string]string `json:"renames,omitempty"`
	// Successors has the primitives that may replace each of the other removed ones.
	Successors map[string][]string `json:"successors,omitempty"`
	// Kept are primitives that do not stop merely because they have another agent.
	Kept []string `json:"kept,omitempty"`

	Nodes   []NodeStatus   `json:"nodes,omitempty"`
	Tickets []TicketStatus `json:"tickets,omitempty"`
	Untold  []End          `json:"untold,omitempty"` // of which the other instances have yet to be notified

	SoftBans  []SoftBan  `json:"soft_bans,omitempty"`  // native clusters only; the last is lifted first
	StartBans []StartBan `json:"start_bans,omitempty"` // native clusters only
	// Migrations are completed before their resources are placed again. Native clusters only.
	Migrations []Migration `json:"migrations,omitempty"`
	// Unmigratable are the instances that can move only by a stop and a start. Native clusters only.
	Unmigratable []string `json:"unmigratable,omitempty"`

	// Replicated are the primitives whose promotion depends on no other instance's start or stop.
	Replicated []string `json:"replicated,omitempty"`

	// ExecutionDate is the moment stored with a recorded status; zero if none.
	ExecutionDate time.Time `json:"execution_date,omitzero"`
}

// End is a stop or a demotion of a clone's instance, by its agent or with its host.
type End struct {
	Action   string `json:"action"`
	Instance string `json:"instance"`
	Node     string `json:"node"`
}

// Resource is the configured id of the instance.
func (e End) Resource() string { return ConfiguredID(e.Instance) }

// NodeStatus is one node's part of the status (a node_state element). The five
// texts keep Pacemaker's values, where a time and a boolean may stand for each
// other; "" means that the attribute is absent, which is not the same as false.
type NodeStatus struct {
	ID       string `json:"id,omitempty"`
	Name     string `json:"name"`
	Remote   bool   `json:"remote,omitempty"`   // remote_node="true"
	InCCM    string `json:"in_ccm,omitempty"`   // member of the cluster: true/false or a time (0 = no)
	Crmd     string `json:"crmd,omitempty"`     // daemon: online/offline or a time (0 = offline)
	Join     string `json:"join,omitempty"`     // member pending down banned
	Expected string `json:"expected,omitempty"` // member down
	// RemoteMaintenance and NodeFenced are node_in_maintenance and node_fenced.
	RemoteMaintenance string `json:"remote_maintenance,omitempty"`
	NodeFenced        string `json:"node_fenced,omitempty"`

	Attributes  []AttrSet         `json:"attributes,omitempty"`  // transient ones
	Utilization []AttrSet         `json:"utilization,omitempty"` // transient capacities
	History     []ResourceHistory `json:"history,omitempty"`

	// Detached: the node is offline, and what its history shows goes on there as in maintenance.
	Detached bool `json:"detached,omitempty"`

	// FenceReason, if set, is why the node has to be fenced although it is online.
	FenceReason string `json:"fence_reason,omitempty"`

	// MustProbe are the primitives that are probed here, if unknown, even when probes are disabled.
	MustProbe []string `json:"must_probe,omitempty"`

	// Ending are the stops and demotions that the leader awaits here, by the names in History.
	Ending []NVPair `json:"ending,omitempty"`

	Handover Handover `json:"handover,omitzero"`

	// Confined: of the resources whose state is known on this lost node, only those in Involved
	// wait for its fencing. Native clusters only, since that follows from the grants.
	Confined bool     `json:"confined,omitempty"`
	Involved []string `json:"involved,omitempty"` // top-level resources
}

// Handover is what a native leader knows about a node's instances of promotable clones. Without it,
// all of a clone's starts precede its promotions. Instances have the names that the history uses.
type Handover struct {
	// Primaries are the primitives, by their configured ids, that are, or may be, promoted here.
	Primaries []string `json:"primaries,omitempty"`
	// Seasoned instances have been running since their clone last had a primary.
	Seasoned []string `json:"seasoned,omitempty"`
	// Contested are those whose primary has failed, and whose promotion still depends on the scores.
	Contested []string `json:"contested,omitempty"`
	// Failing are those whose newest start has failed.
	Failing []string `json:"failing,omitempty"`
	// Starting are those whose start is in progress, and which a promotion may pass.
	Starting []string `json:"starting,omitempty"`
	// Passed are those that have yet to be notified of a promotion that passed their start.
	Passed []string `json:"passed,omitempty"`
	// Finished pairs instances with the start or promotion that is shown as under way only because
	// the others have yet to be notified of it.
	Finished []NVPair `json:"finished,omitempty"`
}

// SetPromotionScore overrides the score that an agent or an administrator has set for a primitive.
func (n *NodeStatus) SetPromotionScore(id, score string) {
	n.Attributes = append([]AttrSet{{Pairs: []NVPair{{Name: "master-" + id, Value: score}}}}, n.Attributes...)
}

// ResourceHistory is what one node knows of one resource (lrm_resource).
type ResourceHistory struct {
	ID         string         `json:"id"` // the name that agents and operations use
	Agent      Agent          `json:"agent"`
	Container  string         `json:"container,omitempty"`
	LockTime   string         `json:"shutdown_lock,omitempty"` // epoch seconds, "" if none
	Operations []HistoryEntry `json:"operations,omitempty"`
	// Stop is how the resource is to be stopped that is not configured any more: as was said
	// when it was removed (format 3). Nil: nothing was.
	Stop *Operation `json:"stop,omitempty"`
	// Dependencies are those that it had when it was removed (format 16).
	Dependencies []Dependency `json:"dependencies,omitempty"`
	// Stale: the resource was inactive here, but may have been started by hand since (format 16).
	Stale bool `json:"stale,omitempty"`
}

// HistoryEntry is the latest result of one operation (lrm_rsc_op).
type HistoryEntry struct {
	ID            string `json:"id,omitempty"`
	Key           string `json:"key,omitempty"` // operation_key: RESOURCE_OPERATION_INTERVAL
	Operation     string `json:"operation"`
	IntervalMS    int64  `json:"interval_ms,omitempty"`
	CallID        int    `json:"call_id"`                  // -1: pending
	RC            int    `json:"rc"`                       // OCF result code; -1 unset
	Status        int    `json:"status"`                   // execution status: -1 pending, 0 done, ... (SCHEDULER.md 8)
	TransitionKey string `json:"transition_key,omitempty"` // ACTION:TRANSITION:EXPECTED_RC:UUID
	TransitionMag string `json:"transition_magic,omitempty"`
	LastRun       int64  `json:"last_run,omitempty"`       // epoch seconds
	LastRCChange  int64  `json:"last_rc_change,omitempty"` // epoch seconds; -1: unknown
	ExecTime      string `json:"exec_time,omitempty"`
	QueueTime     string `json:"queue_time,omitempty"`
	ExitReason    string `json:"exit_reason,omitempty"`
	OnNode        string `json:"on_node,omitempty"`

	// Parameter digests; the lists are the names that the digests cover.
	OpDigest      string `json:"op_digest,omitempty"`
	RestartDigest string `json:"restart_digest,omitempty"`
	SecureDigest  string `json:"secure_digest,omitempty"`
	ForceRestart  string `json:"force_restart,omitempty"` // op-force-restart: space-separated names
	SecureParams  string `json:"secure_params,omitempty"` // op-secure-params

	MigrateSource string   `json:"migrate_source,omitempty"`
	MigrateTarget string   `json:"migrate_target,omitempty"`
	FeatureSet    string   `json:"feature_set,omitempty"` // crm_feature_set
	UnderWay      bool     `json:"under_way,omitempty"`   // pending: a start or promotion that the leader awaits, and plans as still to be done
	Extra         []NVPair `json:"extra,omitempty"`
}

// TicketStatus is the state of one ticket.
type TicketStatus struct {
	ID          string   `json:"id"`
	Granted     string   `json:"granted,omitempty"` // boolean text; "" absent
	Standby     string   `json:"standby,omitempty"`
	LastGranted string   `json:"last_granted,omitempty"`
	Extra       []NVPair `json:"extra,omitempty"`
}
