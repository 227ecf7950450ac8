package model

import (
	"sort"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Resource is one configured resource, or one instance of it. Collectives have
// children: a group its members, a clone its instances (each a primitive or
// group), a bundle its inner clone if any (containers, addresses and
// connections hang in BundleData).
type Resource struct {
	Index  int    // in order of creation, over all resources
	ID     string // "web", or "web:0" for an instance
	Kind   cluster.ResourceKind
	Config *cluster.Resource // with its template's content merged in; nil for some implied ones
	Parent *Resource
	// HistoryName is what agents, history and node attributes call it: the id,
	// or for anonymous instances the id without number or the name found in
	// history.
	HistoryName string
	Renamed     bool // history calls it by another name than the id
	Agent       cluster.Agent
	Children    []*Resource

	Clone  *CloneData  // clones only
	Group  *GroupData  // groups only
	Bundle *BundleData // bundles only

	// Configuration, evaluated.
	Meta        settings.Values    // meta-attributes by name, defaults and inherited ones included
	Options     *settings.Resource // the same, evaluated
	Ops         []*Operation
	Utilization Amounts
	Priority    Score // changed by promotion
	Stickiness  Score
	Threshold   int   // migration-threshold; infinity: none; 0: never
	FailTimeout int64 // failure-timeout in seconds; 0: failures never expire

	// FailsForGood: a failure that blocks r was found, and with it nothing expires.
	FailsForGood bool
	OnMultiple   settings.MultipleActive
	Requires     settings.Requirement
	Target       settings.Role // target-role; RoleUnknown if none
	RemoteName   string        // the guest node that it creates (remote-node), or the remote node that it connects to
	// Reconnect is a remote connection's reconnect_interval in ms.
	Reconnect int64
	LockNode  *Node // shutdown lock
	LockTime  int64 // epoch seconds

	// Container is the resource that this one runs inside; contents the other way.
	Container *Resource
	Contents  []*Resource

	// Flags.
	Managed         bool
	Blocked         bool
	Maintenance     bool
	Critical        bool
	Notify          bool
	Unique          bool // instance of a globally unique clone, or not an instance at all
	Removed         bool // not configured any more, or an instance too many
	RemovedInstance bool // removed, as an instance beyond clone-max
	RemovedFiller   bool // stand-in for history of something not configured
	Promotable      bool // the clone, and its instances
	IsFence         bool // a fence device
	IsConnection    bool // connection of a remote, guest or bundle node
	IsReplica       bool // a bundle's container
	AllowMigrate    bool // allow-migrate, and not revoked by history
	Failed          bool
	FailureIgnored  bool
	MustStop        bool // with failed: stop and start
	StartPending    bool
	StopUnexpected  bool // multiple-active=stop_unexpected is being applied
	Restarting      bool

	// Now.
	Role          settings.Role // highest over the nodes where it is active
	Active        []*Node
	ActiveAgain   int     // how often what is in it was found where it is active, unmanaged: instances go on from there later (a quirk)
	Known         NodeSet // nodes where its state is known
	Dangling      []*Node // sources of migrations that lack only their stop
	PartialSource *Node   // half-done live migration
	PartialTarget *Node
	PendingTask   string // operation in flight, "" if none
	PendingNode   *Node
	UnderWay      bool   // it is a start or promotion of the leader that plans, and as if still to be done
	EndingTask    string // a stop or demotion that this leader awaits: it cannot be called off
	EndingNode    *Node
	History       []*NodeHistory // per node where it has any, in the order read

	// Constraints.
	ThisWith  []*Colocation // this one is the dependent
	WithThis  []*Colocation // this one is the primary
	Locations []*Location
	Tickets   []*TicketRule

	// Placement.
	Allowed       ScoreVector
	Discovery     []Discovery // nil: always, everywhere
	Exclusive     bool        // some location constraint has exclusive discovery
	Placed        bool        // decided, be it to run nowhere
	Assigned      *Node
	AssignedScore Score         // on assigned, when it was chosen
	Counts        []int32       // clones and bundles: instances placed per node; then promoted ones
	NextRole      settings.Role // RoleUnknown: not decided
	Promotion     Score         // by which an instance competes for promotion

	// Actions, in order of creation.
	Actions []*Action
	byKey   []keyedActions // the one-off ones

	paramCache map[*Node]*parameters // by node; nil: without rules, for all
	paramRules ruleUse
	ParamTwin  *Resource // the instance that evaluates parameters for this one
}

// CloneData is what only clones have.
type CloneData struct {
	Max             int // instances in total
	NodeMax         int // instances per node
	Min             int
	PromotedMax     int
	PromotedNodeMax int
	Ordered         bool
	Independent     bool // a restart in place need not wait for another instance's stop, which may drain for minutes
	Interleave      bool
	Template        *cluster.Resource // the child that instances are made of
	Total           int               // instances created so far
}

// GroupData is what only groups have.
type GroupData struct {
	Ordered   bool
	Colocated bool
}

// BundleData is what only bundles have.
type BundleData struct {
	Spec        *cluster.BundleSpec
	Replicas    []*Replica
	PerHost     int
	PromotedMax int
	Inner       *Resource // the clone of the primitive inside, or nil
}

// Replica is one container of a bundle with what belongs to it.
type Replica struct {
	Number     int
	Container  *Resource
	Address    *Resource // or nil
	Connection *Resource // or nil
	Child      *Resource // instance of the inner primitive, or nil
	Node       *Node     // the bundle node, or nil
	Addr       string
}

// NodeHistory is what one node's history says of one resource.
type NodeHistory struct {
	Node *Node
	// Name is the history's own name of the resource (lrm_resource id).
	Name    string
	Source  *cluster.ResourceHistory
	Entries []*cluster.HistoryEntry // sorted, oldest first
	// Start is the index in entries of the operation since which it is active
	// (last start or migrate_from, or what stands for it), and stop that of the
	// last successful stop; -1 if none.
	Start, Stop int
	// Compared are the entries that were the first of their operation to have their
	// digests compared, where there are several.
	Compared []*cluster.HistoryEntry
}

func (r *Resource) IsPrimitive() bool { return r.Kind == cluster.Primitive }
func (r *Resource) IsGroup() bool     { return r.Kind == cluster.Group }
func (r *Resource) IsClone() bool     { return r.Kind == cluster.Clone }
func (r *Resource) IsBundle() bool    { return r.Kind == cluster.Bundle }

// Top returns the outermost ancestor, r itself if it has none. For what is in
// a bundle, that is the bundle.
func (r *Resource) Top() *Resource {
	for r.Parent != nil {
		r = r.Parent
	}
	return r
}

// TopInBundle returns the outermost ancestor that is not a bundle: for an
// instance inside a bundle, its inner clone.
func (r *Resource) TopInBundle() *Resource {
	for r.Parent != nil && !r.Parent.IsBundle() {
		r = r.Parent
	}
	return r
}

// InClone tells whether r is, at some level, an instance of a clone or inside one.
func (r *Resource) InClone() bool {
	for p := r.Parent; p != nil; p = p.Parent {
		if p.IsClone() {
			return true
		}
	}
	return false
}

// IsInstance tells whether r is directly an instance of a clone.
func (r *Resource) IsInstance() bool { return r.Parent != nil && r.Parent.IsClone() }

// AnonymousInstance tells whether r belongs to an anonymous clone.
func (r *Resource) AnonymousInstance() bool { return r.InClone() && !r.Unique }

// ActiveOn tells whether r, or for collectives some descendant, is active on n.
func (r *Resource) ActiveOn(n *Node) bool {
	for _, a := range r.Active {
		if a == n {
			return true
		}
	}
	return false
}

// Current returns the node where r is now (SCHEDULER.md 8, "the current node"), or
// nil: the source of a half-done migration if it is active there still, else the
// first active node, where clean ones come first if r does not require fencing.
func (r *Resource) Current() *Node {
	if len(r.Active) == 0 {
		return nil
	}
	if r.PartialSource != nil {
		if r.ActiveOn(r.PartialSource) {
			return r.PartialSource
		}
		return r.Active[0]
	}
	if !r.Requires.Fencing() {
		for _, n := range r.Active {
			if n.Online && !n.Unclean {
				return n
			}
		}
	}
	return r.Active[0]
}

// Parts are the resources directly in r: its children, and for a bundle also
// the addresses, containers and connections of its replicas.
func (r *Resource) Parts() []*Resource {
	if r.Bundle == nil {
		return r.Children
	}
	all := append([]*Resource(nil), r.Children...)
	for _, p := range r.Bundle.Replicas {
		for _, m := range [...]*Resource{p.Address, p.Container, p.Connection} {
			if m != nil {
				all = append(all, m)
			}
		}
	}
	return all
}

// Primitives calls f for r if it is a primitive, else for all primitives in it,
// a bundle's containers, addresses and connections included.
func (r *Resource) Primitives(f func(*Resource)) {
	if r.IsPrimitive() {
		f(r)
		return
	}
	if r.Bundle != nil {
		for _, p := range r.Bundle.Replicas {
			for _, m := range []*Resource{p.Address, p.Child, p.Container, p.Connection} {
				if m != nil {
					f(m)
				}
			}
		}
		return
	}
	for _, c := range r.Children {
		c.Primitives(f)
	}
}

// BaseID strips an instance number: "web:0" gives "web".
func BaseID(id string) string {
	i := strings.LastIndexByte(id, ':')
	if i <= 0 || i == len(id)-1 {
		return id
	}
	for _, c := range []byte(id[i+1:]) {
		if !isDigit(c) {
			return id
		}
	}
	return id[:i]
}

// State is the present role of r: of a group or clone, the highest of any part.
// A bundle has none of its own.
func (r *Resource) State() settings.Role {
	switch {
	case r.IsPrimitive():
		return max(r.Role, settings.RoleStopped)
	case r.IsBundle():
		return settings.RoleUnknown
	}
	highest := settings.RoleUnknown
	for _, c := range r.Children {
		highest = max(highest, c.State())
	}
	return highest
}

// ConfiguredID is the id that r has in the configuration: without the number of
// an instance.
func (r *Resource) ConfiguredID() string {
	if r.InClone() {
		return BaseID(r.ID)
	}
	return r.ID
}

// Bundled tells whether r belongs to a bundle.
func (r *Resource) Bundled() bool { return r.Top().IsBundle() }

// InstanceNumber is the number after the colon of an instance's id.
func InstanceNumber(r *Resource) int {
	i := strings.LastIndexByte(r.ID, ':')
	n, err := strconv.Atoi(r.ID[i+1:])
	if err != nil {
		// A container: its number is at the end.
		end := len(r.ID)
		for end > 0 && isDigit(r.ID[end-1]) {
			end--
		}
		n, _ = strconv.Atoi(r.ID[end:])
	}
	return n
}

// InBundle tells whether r is part of a bundle.
func (r *Resource) InBundle() bool {
	t := r.Top()
	return t != r && t.IsBundle()
}

// CloneOf is the innermost clone that r is an instance of or inside, or nil.
func (r *Resource) CloneOf() *Resource {
	for p := r.Parent; p != nil; p = p.Parent {
		if p.IsClone() {
			return p
		}
	}
	return nil
}

// ReplicaOfChild is the replica of a bundle that r is the service inside of, or
// nil.
func (r *Resource) ReplicaOfChild() *Replica {
	if r.Parent == nil || r.Parent.Parent == nil || !r.Parent.Parent.IsBundle() {
		return nil
	}
	for _, p := range r.Parent.Parent.Bundle.Replicas {
		if p.Child == r {
			return p
		}
	}
	return nil
}

// SetActive gives r the role of something that runs, and no more is known.
func (r *Resource) SetActive() {
	if top := r.TopInBundle(); top.IsClone() && top.Promotable {
		r.Role = settings.RoleUnpromoted
	} else {
		r.Role = settings.RoleStarted
	}
}

// AnyBlocked tells whether r or something in it is blocked.
func AnyBlocked(r *Resource) bool {
	if r.Blocked {
		return true
	}
	for _, c := range r.Parts() {
		if AnyBlocked(c) {
			return true
		}
	}
	return false
}

// ByNumber returns the instances of a clone by ascending number, which is the
// order in which they were created.
func ByNumber(instances []*Resource) []*Resource {
	sorted := append([]*Resource(nil), instances...)
	sort.SliceStable(sorted, func(i, j int) bool { return InstanceNumber(sorted[i]) < InstanceNumber(sorted[j]) })
	return sorted
}
