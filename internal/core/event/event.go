// Package event is the boundary of the core: what happens to a node (Event) and
// what the node's brain wants done (Ready). Drivers, agents and the simulator
// know the core by these types only.
package event

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/request"
	"linuxha/internal/core/heartbeat"
)

// Time is one moment on the three clocks that the core knows.
type Time struct {
	Mono time.Duration // CLOCK_MONOTONIC: stands still in suspend
	Boot time.Duration // CLOCK_BOOTTIME: leases are counted on it
	Wall time.Time     // only for displays, and for rules with dates
}

// Event is something that happened. Each comes to Core.Step with its Time.
type Event interface{ isEvent() }

// Tick: the deadline of the last Ready has come, or nothing else woke the loop.
type Tick struct{}

// Recorded is the first event after a start: what the driver found in /run/ha,
// left by an earlier daemon of this boot. It is empty after a boot.
type Recorded struct {
	InFlight []Operation // begun and not ended: their end still comes as OperationDone
	Active   []Operation // the start, promote or migrate_from last begun of each resource not stopped since, or the probe that found it active
	Lost     bool        // records of this boot are gone: more may be active, until everything was probed
}

// HeartbeatReceived is an authentic, fresh heartbeat of a peer.
type HeartbeatReceived struct {
	Link   int // 0-based
	Packet heartbeat.Packet
}

// MessageReceived came over an authenticated stream; Peer is the node whose
// certificate opened the stream, and must match Message.From.Node.
type MessageReceived struct {
	Peer    string
	Message Message
}

// LinkChanged: the carrier of this node's link came or went.
type LinkChanged struct {
	Link    int
	Carrier bool
}

// Persisted: the batch with this number, and all before it, are durable. With
// Err the disk failed: the node must not go on as if it had written.
type Persisted struct {
	Seq uint64
	Err error
	// Retries: the disk is full, and the driver repeats the batch until it can report success.
	Retries bool
	// NoRoom: the batch has fitted into the file, but its disk is full.
	NoRoom bool
}

// OperationDone is an agent's answer.
type OperationDone struct{ Result Result }

// ResourceNotice: something watched by an agent changed by itself (a process
// ended, an address vanished): the executor looks at once.
type ResourceNotice struct {
	Name   string // of the resource, as agents call it
	Reason string
}

// AddressHeld: this node's VRRP speaker has taken or given up its address.
type AddressHeld struct {
	Resource  string
	Holds     bool
	Elsewhere bool // it hears a master, which may be a router outside the cluster
	OnMember  bool // it hears a master, which can only be a member
	Unfit     bool // it is no master, and its service, checks or interfaces would not serve clients
	NoLink    bool // an interface of its sync group is missing, down or refuses the address
}

// Stated replaces what this node's heartbeats say about its services.
type Stated struct{ Flags []heartbeat.Address }

// FenceCalled is a fence device's answer.
type FenceCalled struct {
	Call   FenceCall
	OK     bool
	Error  string
	Took   time.Duration
	Output string // bounded; list and status output
	// Actions are what the agent says that it can, if it was asked for metadata.
	Actions []cluster.AdvisedAction
}

// Scheduled answers Ready.Schedule.
type Scheduled struct {
	ID   uint64
	Plan *cluster.Plan
	Err  error
}

// Requested is a request of an administrator or of an agent's helper command. A Reply with the same
// ID answers it.
type Requested struct {
	ID      uint64
	Request Request
}

// WatchdogState is what the watchdog driver really did.
type WatchdogState struct {
	Armed   bool
	Timeout time.Duration // what the driver really set
	Err     error
}

// Stopping: the daemon was asked to stop. Restart means that it will be back
// shortly and services go on.
type Stopping struct{ Restart bool }

func (Tick) isEvent()              {}
func (Recorded) isEvent()          {}
func (HeartbeatReceived) isEvent() {}
func (MessageReceived) isEvent()   {}
func (LinkChanged) isEvent()       {}
func (Persisted) isEvent()         {}
func (OperationDone) isEvent()     {}
func (ResourceNotice) isEvent()    {}
func (AddressHeld) isEvent()       {}
func (Stated) isEvent()            {}
func (FenceCalled) isEvent()       {}
func (Scheduled) isEvent()         {}
func (Requested) isEvent()         {}
func (WatchdogState) isEvent()     {}
func (Stopping) isEvent()          {}

// See package request.
type (
	Request      = request.Request
	FenceRequest = request.FenceRequest
	Refusal      = request.Refusal
)

// Reply answers a Requested.
type Reply struct {
	ID    uint64
	Index uint64 // of the entry that carried it out
	Err   *Refusal
	Off   []string // of ForceQuorum: the members that show no sign of life, and are excluded
	Text  string   // of ForceQuorum: what may be lost
	// Admitted is the member as committed, if the request admitted one.
	Admitted *cluster.Member
}

// Machine turns events into work: a core, or what stands in for it on a host without state.
type Machine interface {
	Step(now Time, ev Event)
	Ready() Ready
	// RestsUntil returns the time until which Ready need not be called, or 0 if it is due. It holds
	// only if nothing but heartbeats has been stepped since the last call of Ready.
	RestsUntil() time.Duration
}
