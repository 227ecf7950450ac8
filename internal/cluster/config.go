// Package cluster is the plain data that everything else meets at: what an
// administrator asked for (Config), what is known of nodes and resources
// (Status), what the cluster has agreed on (State), and the replicated commands
// that change the State. It imports nothing of ours and does no I/O.
//
// Comments here and elsewhere cite the safety rules as "SAFETY.md#lease" and the
// scheduler's semantics as "SCHEDULER.md 11". Those are sections of
// docs/internals/SAFETY.md and internal/scheduler/SCHEDULER.md.
package cluster

import (
	"time"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/cluster/tiebreaker"
)

// Config is everything that an administrator can say. It covers all that a
// Pacemaker CIB's configuration section can say; the names of options,
// meta-attributes and operation attributes are Pacemaker's modern ones with
// "-", whatever the spelling in the source text. Order within slices is the
// order of the document: ties in scheduling are decided by it.
type Config struct {
	Name      string     `json:"name,omitempty"`      // the cluster's name
	Detection Detection  `json:"detection"`           // failure detection times
	Watchdog  *Watchdog  `json:"watchdog,omitempty"`  // nil: none
	Origin    Origin     `json:"origin,omitempty"`    // which defaults hold where nothing is said
	Options   []AttrSet  `json:"options,omitempty"`   // cluster options (no-quorum-policy, ...)
	Nodes     []Node     `json:"nodes,omitempty"`     // cluster, and configured remote, nodes
	Resources []Resource `json:"resources,omitempty"` // top level: primitives, groups, clones, bundles
	Templates []Resource `json:"templates,omitempty"` // primitives to copy from
	Tags      []Tag      `json:"tags,omitempty"`

	Locations   []Location   `json:"locations,omitempty"`
	Colocations []Colocation `json:"colocations,omitempty"`
	Orders      []Order      `json:"orders,omitempty"`
	TicketRules []TicketRule `json:"ticket_rules,omitempty"`

	ResourceDefaults  []AttrSet      `json:"resource_defaults,omitempty"`  // meta-attributes (rsc_defaults)
	OperationDefaults []AttrSet      `json:"operation_defaults,omitempty"` // op_defaults
	FencingLevels     []FencingLevel `json:"fencing_levels,omitempty"`
	Alerts            []Alert        `json:"alerts,omitempty"`
	ACLRoles          []ACLRole      `json:"acl_roles,omitempty"`
	ACLTargets        []ACLTarget    `json:"acl_targets,omitempty"`

	Tiebreaker *tiebreaker.Store `json:"tiebreaker,omitempty"` // nil: none (format 16)
	Files      []FileSet         `json:"files,omitempty"`      // format 17

	index *resourceIndex // nil: there is none
}

// Origin says whose defaults hold where a Config is silent.
type Origin string

const (
	// OriginNative: resource-stickiness defaults to 1, and without a fence
	// device starts and moves still work (ignoring the loss of recovery).
	OriginNative Origin = ""
	// OriginCIB: Pacemaker's defaults; fencing enabled without a device means
	// that every resource is unmanaged.
	OriginCIB Origin = "cib"
)

// Detection holds the heartbeat times.
type Detection struct {
	Preset   string        `json:"preset,omitempty"`    // extreme, fast, normal, patient, or "" if the times are given
	Interval time.Duration `json:"interval,omitempty"`  // between heartbeats on one link
	DeadTime time.Duration `json:"dead_time,omitempty"` // silence after which a peer is lost
}

// Presets are the named detection times.
var Presets = map[string]Detection{
	"extreme": {Preset: "extreme", Interval: 10 * time.Millisecond, DeadTime: 40 * time.Millisecond},
	"fast":    {Preset: "fast", Interval: 50 * time.Millisecond, DeadTime: 200 * time.Millisecond},
	"normal":  {Preset: "normal", Interval: 100 * time.Millisecond, DeadTime: time.Second},
	"patient": {Preset: "patient", Interval: time.Second, DeadTime: 10 * time.Second},
}

// Resolve returns the times that d means: those of its preset, or its own; an
// empty d is "normal".
func (d Detection) Resolve() Detection {
	if p, ok := Presets[d.Preset]; ok {
		return p
	}
	if d.Interval <= 0 || d.DeadTime <= 0 {
		return Presets["normal"]
	}
	return d
}

// StallTime is the shortest lease, and how long a peer's stream may stand still: four dead times, and at least 1 s.
func (d Detection) StallTime() time.Duration {
	return max(4*d.Resolve().DeadTime, time.Second)
}

// Softdog, as the device of a Watchdog, is the kernel's software watchdog, whose module the daemon loads.
const Softdog = "softdog"

func usesSoftdog(c *Config) bool { return c.Watchdog != nil && c.Watchdog.Device == Softdog }

// Watchdog is a device that resets the host when it is not fed in time.
type Watchdog struct {
	Device  string        `json:"device"`
	Timeout time.Duration `json:"timeout"`
}

// Node is what the configuration says of one node. A node may exist without
// such an entry (it appears by joining).
type Node struct {
	ID          string    `json:"id,omitempty"` // Pacemaker's node id; defaults to Name
	Name        string    `json:"name"`
	Kind        NodeKind  `json:"kind,omitempty"`
	Witness     bool      `json:"witness,omitempty"` // votes, runs no resources
	NoVote      bool      `json:"no_vote,omitempty"` // runs resources, does not vote (format 16)
	Score       string    `json:"score,omitempty"`   // preference of every resource for this node; "": 0
	Attributes  []AttrSet `json:"attributes,omitempty"`
	Utilization []AttrSet `json:"utilization,omitempty"`
}

// NodeKind distinguishes full cluster nodes from those reached by a connection.
type NodeKind string

const (
	NodeCluster NodeKind = ""
	NodeRemote  NodeKind = "remote"
	NodeGuest   NodeKind = "guest"  // runs inside a resource
	NodeBundle  NodeKind = "bundle" // inside a bundle's container
)

// What options and attributes are set by, and the agents that conditions look at.
// Package settings defines and evaluates them.
type (
	Agent        = settings.Agent
	AttrSet      = settings.AttrSet
	NVPair       = settings.NVPair
	Rule         = settings.Rule
	Condition    = settings.Condition
	AttrExpr     = settings.AttrExpr
	DateExpr     = settings.DateExpr
	ResourceExpr = settings.ResourceExpr
	OpExpr       = settings.OpExpr
)

// Tag names several configuration objects at once.
type Tag struct {
	ID         string   `json:"id"`
	References []string `json:"references"`
}
