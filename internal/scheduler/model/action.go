package model

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Tasks of actions. Points use further names (running, stopped, ...).
const (
	TaskStart       = "start"
	TaskStop        = "stop"
	TaskPromote     = "promote"
	TaskDemote      = "demote"
	TaskMonitor     = "monitor" // a probe if the interval is 0
	TaskMigrateTo   = "migrate_to"
	TaskMigrateFrom = "migrate_from"
	TaskReload      = "reload-agent"
	TaskCancel      = "cancel"
	TaskNotify      = "notify"
	TaskDelete      = "delete" // clean-up
	TaskClearFail   = "clear_failcount"
	TaskForget      = "lrm_delete" // erase history after a shutdown lock
	TaskFence       = "stonith"
	TaskShutdown    = "do_shutdown"

	TaskRunning  = "running"
	TaskStopped  = "stopped"
	TaskPromoted = "promoted"
	TaskDemoted  = "demoted"
	TaskNotified = "notified"
)

// ActionKey identifies an action: creating it again finds the existing one.
// Keys hold indices (-1: none), so that lookups cost no string building.
type ActionKey struct {
	resource int
	key      string
	interval int64 // ms
	node     int
}

// Action is something to be done, or a point in time that others relate to.
type Action struct {
	ID       int
	Task     string
	Key      string    // the task, or for notifications and global points a longer name
	Resource *Resource // nil for fencing, shutdown and global points
	Node     *Node     // nil for points, and for what has no node
	Interval int64     // ms

	ActionFlags
	Always     bool // in the graph even if optional
	Reschedule bool // a running recurring monitor that is to be started afresh
	Dangling   bool // the stop that a migration still lacks
	NeedsAny   bool // a point that needs only minimum of its relations of kind min
	OnDC       bool // done by the coordinator: needs no node that is up
	Visit      int  // generation in which a walk came by
	GraphID    int  // its id in the plan, 0 if it is not in there

	Requires settings.Requirement
	delay    int64 // ms, before fencing
	ExpectRC int
	Detail   string // fence kind, notify type-task, cancelled task
	Reason   string
	Cause    cluster.Cause
	Minimum  int // of a point with NeedsAny: how many of its firsts must be runnable
	Ready    int // of a point with NeedsAny: how many are
	Op       *Operation
	Entry    *cluster.HistoryEntry // the history entry a monitor or cancel is about
	Meta     map[string]string

	Before []*Relation // relations in which this is the then
	After  []*Relation // relations in which this is the first
}

// ActionFlags are the properties of an action that relations change.
type ActionFlags struct {
	Optional   bool
	Runnable   bool
	Pseudo     bool // nothing is done: implied, or a synchronisation point
	Migratable bool // part of a live migration
}

// OnFail is what to do when an operation fails, ascending by severity
// (SCHEDULER.md 6).
type OnFail uint8

const (
	FailIgnore OnFail = iota
	FailDemote
	FailRestart
	FailResetRemote
	FailRestartContainer
	FailMigrate // ban
	FailBlock
	FailStop
	FailStandby
	FailFence
)

// Operation is one configured operation of one resource, evaluated.
type Operation struct {
	id                 string
	Name               string
	Interval           int64              // ms
	settings.Operation                    // with what blocks and defaults add
	own                settings.Operation // as said at the operation itself
	// Duplicate: another operation has the same name and interval, so that
	// neither is scheduled.
	Duplicate bool
	config    *cluster.Operation // as written
	merged    map[string]string  // properties of element, meta blocks, op_defaults; nil: those of the element are all
	Varies    bool               // properties depend on rules, so that they may differ by node
	onNode    map[*Node]*Operation
}
