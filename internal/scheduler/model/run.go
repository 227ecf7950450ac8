// Package model is what all phases of the scheduler share: nodes, resources, what
// constrains them, and actions with what waits for what. It knows what the
// configuration says of each of them, and decides nothing.
package model

import (
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Run is the state of one scheduling run, which all phases share.
type Run struct {
	Config  *cluster.Config
	Status  *cluster.Status
	Now     time.Time
	Eval    *settings.Evaluator // of the configuration, now
	Opts    Options
	Options settings.Cluster

	Nodes      []*Node          // naturally sorted by name; Nodes[i].Index == i
	NodeByName map[string]*Node // by lower-case name
	NodeByID   map[string]*Node

	Resources []*Resource // top level, in list order (SCHEDULER.md 2)
	All       []*Resource // every resource and instance, by index
	ByID      map[string]*Resource

	defaultOps map[opKey]*Operation // of operations that are not configured
	refs       *cluster.References  // what configuration elements refer to, once needed

	Locations   []*Location
	Colocations int // how many count

	Actions   []*Action // Actions[i].ID == i+1
	ActionMap map[ActionKey]*Action
	Orderings []*Ordering

	actionSlab   Slab[Action]
	orderingSlab Slab[Ordering]
	relationSlab Slab[Relation]

	Quorate      bool
	FencingReady bool // fencing is enabled and a device (or watchdog) exists
	Unfencing    bool // something requires or provides unfencing

	Factors map[*Resource][]Factor // contributions to scores, for reasons
	Plan    *cluster.Plan
}

// New returns a run in which nothing was read yet.
func New(config *cluster.Config, status *cluster.Status, now time.Time, opts Options) *Run {
	rn := &Run{
		Config: config, Status: status, Now: now, Opts: opts,
		NodeByName: map[string]*Node{}, NodeByID: map[string]*Node{}, ByID: map[string]*Resource{},
		Factors: map[*Resource][]Factor{}, Plan: &cluster.Plan{},
	}
	rn.Eval = &settings.Evaluator{Now: now, References: func() *settings.References { return &rn.References().References }}
	if config.Origin == cluster.OriginCIB {
		rn.Eval.Conditions = settings.ChangeAll
	}
	return rn
}

// IndexNodes sorts the nodes and numbers them. All nodes, bundle nodes
// included, exist by then; no score vector does.
func (rn *Run) IndexNodes() {
	sortNodes(rn.Nodes)
	for i, n := range rn.Nodes {
		n.Index = i
	}
}

// AddNode makes a node known. Only before IndexNodes.
func (rn *Run) AddNode(n *Node) {
	rn.Nodes = append(rn.Nodes, n)
	rn.NodeByName[strings.ToLower(n.Name)] = n
	rn.NodeByID[n.ID] = n
}

// Node finds a node by name, whatever the case, or nil.
func (rn *Run) Node(name string) *Node { return rn.NodeByName[strings.ToLower(name)] }

// AddResource numbers a new resource (not its children) and makes it findable.
func (rn *Run) AddResource(r *Resource) {
	r.Index = len(rn.All)
	rn.All = append(rn.All, r)
	rn.ByID[r.ID] = r
}

// Warn records something that the administrator should know.
func (rn *Run) Warn(text string) { rn.Plan.Warnings = append(rn.Plan.Warnings, text) }

// Options tune what a run reports; they never change a decision.
type Options struct {
	Scores  bool // fill Plan.Scores
	Reasons bool // fill Plan.Reasons
}

// References indexes the configuration the first time that something refers.
func (rn *Run) References() *cluster.References {
	if rn.refs == nil {
		rn.refs = cluster.NewReferences(rn.Config)
	}
	return rn.refs
}

// TicketRule makes one resource depend on a ticket (SCHEDULER.md 30).
type TicketRule struct {
	Ticket string
	Role   settings.Role
	Policy cluster.LossPolicy
	// Missing: it is not granted, or in standby.
	Missing bool
}
