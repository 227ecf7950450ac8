// Package plugin is the interface between the daemon and its built-in agents and features.
// CONTRIBUTING.md has the checklists for adding them.
package plugin

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/traffic"
)

// Agent manages all resources of one built-in type on this node. Its methods are called
// concurrently. Parameters arrive with their files read.
type Agent interface {
	// Run performs one of the actions of the agent's description, with the result codes of OCF.
	// It returns when ctx ends. A stop must work whatever the parameters are.
	Run(ctx context.Context, op event.Operation) event.Result
	// Prepare reports what would keep a start from succeeding on this node. It needs no grant:
	// it is also called for proposed configurations, and while the resource runs here or
	// elsewhere. So it must start nothing, and return within seconds.
	Prepare(ctx context.Context, op event.Operation) []cluster.AgentProblem
	// Repair rewrites the agent's records that have vanished from the run directory, and
	// returns their number.
	Repair() (int, error)
	// Close ends all watching. The resources keep running.
	Close()
}

// Adopter is an Agent whose resources are processes.
type Adopter interface {
	// Adopt takes over a process that an earlier daemon started, after the records were lost.
	// It returns false if the process is not one of this agent.
	Adopt(spawn.Left) (bool, error)
}

// Finder is an Agent whose resources can also be started without the cluster.
type Finder interface {
	// Find returns the command that stops the resource if it is active here, and otherwise "".
	// Unlike a probe it adopts nothing.
	Find(ctx context.Context, op event.Operation) (stop string, err error)
}

// Announcer is an Agent that tells the network where its resources are.
type Announcer interface {
	// AnnounceAgain repeats that for those that are started here. It does not block.
	AnnounceAgain()
}

// Replicator is an Agent that keeps a copy of a database on each node, as package replication
// directs. The daemon makes one call at a time for a resource, and only while its instance is
// started. Execute never overlaps a start, stop, promotion or demotion; Inspect and monitors may
// overlap anything. Both return soon after ctx ends. The action promote gets Operation.Promotion.
type Replicator interface {
	// Inspect reports on this node's copy, and changes nothing.
	Inspect(ctx context.Context, op event.Operation) (replication.Report, error)
	// Execute carries out an order, or starts it as a job that outlasts ctx.
	Execute(ctx context.Context, op event.Operation, order replication.Order) error
}

// Host is what an agent gets from the daemon when it is opened.
type Host struct {
	Node    string   // this node's name
	Run     string   // the run directory; an agent keeps its records in a subdirectory
	Boot    string   // this boot's id
	Program string   // this binary
	Links   []string // this node's addresses on the cluster links, with or without a port

	Active []event.Operation // by which an earlier daemon of this boot made resources active
	Lost   bool              // that daemon's records are gone, so more may be active

	Daemon Node // nil outside a daemon

	// Agent returns another built-in agent to build on. It must come earlier in the registry.
	Agent func(cluster.Agent) Agent
	// UnitFamily returns the systemd units that start and stop as the resource of a unit, including its own.
	UnitFamily func(ctx context.Context, unit string) ([]string, error)
	// Health tells from memory how a resource, group or clone does on this node.
	Health func(id string) Health
	// Compare tells from memory how that compares with the other nodes, for the holder of a virtual IP.
	Compare func(id, address string) traffic.Judgement
	// Restarting tells whether another daemon follows this one at once.
	Restarting func() bool
	// GatewayLost tells whether a virtual IP has lost the gateway or the default route of one of its interfaces.
	// holderOnly is set if the host has that gateway only while it holds the address.
	GatewayLost func(id string) (lost, holderOnly bool)
	// Secrets returns what all nodes derive for a purpose from each cluster key in use, that of the
	// active key first. A rotation of the keys changes them. It is nil outside a daemon.
	Secrets func(purpose string) [][32]byte
	// Granted reports whether this node may repair the instance of an operation in place: it holds the
	// grant and a lease, and the resource is managed. It is nil outside a daemon.
	Granted func(event.Operation) bool
	// Exited fails a start that still waits for the checks of a process that has ended. It may be nil.
	Exited func(name, how string)
	// WhileServing runs the work with which a stop or demotion begins, and during which the instance still serves.
	WhileServing func(name string, work func())
	// Announced reports when a start first told the network of the resource.
	Announced func(resource string, at time.Time)
	Log       *slog.Logger
}

// ErrDaemonStops is the cause that ends an operation's context when the daemon exits.
// What the operation has started keeps running.
var ErrDaemonStops = errors.New("the daemon stops")

// ProbeGrace is how long a restarted daemon trusts that a service is as its predecessor left it.
// Its Health is Absent until it is probed.
const ProbeGrace = 10 * time.Second

// PrepareAdoption is the action of a Prepare for cluster.AgentUse.Adopt.
const PrepareAdoption = "prepare-adoption"

// State returns the replicated state, which is empty outside a daemon.
func (h Host) State() *cluster.State {
	if h.Daemon == nil {
		return &cluster.State{}
	}
	state, _ := h.Daemon.State()
	return state
}

// Configured reports whether the configuration has a resource. It is false outside a daemon.
func (h Host) Configured(id string) bool { return h.State().Config.FindResource(id) != nil }

// Notify passes a notice to the core, if there is a daemon.
func (h Host) Notify(notice event.Notice) {
	if h.Daemon != nil {
		h.Daemon.Notify(notice)
	}
}

// MonitorNow is Notify for the packages that take a function for their notices.
func (h Host) MonitorNow(notice event.ResourceNotice) { h.Notify(notice) }

// NoteFinding has what an agent has found shown and reported at once, if there is a daemon.
func (h Host) NoteFinding() {
	if h.Daemon != nil {
		h.Daemon.Wake(StatusAndReports)
	}
}
