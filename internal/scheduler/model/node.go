package model

import (
	"math/bits"
	"sort"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Node is one machine, remote node, guest or bundle container, with its state
// as known now (SCHEDULER.md 7).
type Node struct {
	Index  int // position in Run.Nodes, and in every ScoreVector
	ID     string
	Name   string
	Kind   cluster.NodeKind
	Status *cluster.NodeStatus // nil: never seen

	Score       Score             // base score of every resource here
	Attrs       map[string]string // permanent attributes overlaid by transient ones
	Utilization Amounts           // capacity; what is placed is subtracted during placement

	Online      bool
	Unclean     bool // must be fenced before what may run there is taken over
	Unseen      bool // no status at all, or history not to be trusted
	Standby     bool
	KeepsGuest  bool // although it is in standby: the guest could not migrate, or is arriving
	Maintenance bool
	Avoided     bool // it gets a resource only if no other node may run that
	Pending     bool // joining: nothing may run there yet, nor is it fenced
	Shutdown    bool // leaving in an orderly way
	ExpectedUp  bool
	IsDC        bool
	ClusterName string
	NoProbes    bool // resource-discovery-enabled=false, where that is allowed

	HasFailures bool // some fail-count attribute is set
	HistoryRead bool // its resource history has been read

	// Remote, guest and bundle nodes.
	Connection    *Resource                 // the primitive whose start makes the node online
	ReadBefore    int                       // of a bundle node that the configuration lists: how many resources were read before it was known for one
	RequiresReset bool                      // remote_requires_reset: recover by its container or by fencing
	WasFenced     bool                      // node_fenced: fenced since the connection was last seen
	Failures      map[string][]FailureCount // by resource name without instance number
	Priority      int                       // fencing priority: sum over its active resources
	BlamedOn      []string                  // resources whose failure here asks for its fencing
	FenceReason   string                    // why it is unclean, for action reasons
	FencePrio     bool                      // lost from membership: priority-fencing-delay applies

	Active []*Resource // primitives active there now, in the order found
	Count  int         // number of resources assigned, for balance
}

// Attribute looks up an attribute of the node itself, the special ones of rules included.
func (n *Node) Attribute(name string) (string, bool) {
	switch name {
	case "#uname":
		return n.Name, true
	case "#id":
		return n.ID, true
	case "#kind":
		switch {
		case n.IsGuest():
			return "container", true
		case n.IsRemote():
			return "remote", true
		}
		return "cluster", true
	case "#is_dc":
		return strconv.FormatBool(n.IsDC), true
	case "#cluster-name":
		return n.ClusterName, n.ClusterName != ""
	case "#site-name":
		if site, ok := n.Attrs[settings.SiteName.Name]; ok {
			return site, true
		}
		return n.ClusterName, n.ClusterName != ""
	}
	v, ok := n.Attrs[name]
	return v, ok
}

func (n *Node) IsCluster() bool { return n.Kind == cluster.NodeCluster }
func (n *Node) IsRemote() bool  { return n.Kind == cluster.NodeRemote }

// IsGuest tells whether the node runs inside a resource of this cluster (bundle
// nodes included).
func (n *Node) IsGuest() bool {
	return n.Kind == cluster.NodeGuest || n.Kind == cluster.NodeBundle
}

func (n *Node) IsBundle() bool { return n.Kind == cluster.NodeBundle }

// BehindConnection tells whether the node is reached through a connection.
func (n *Node) BehindConnection() bool { return n.Kind != cluster.NodeCluster }

// Container is the resource that a guest or bundle node runs inside, or nil.
func (n *Node) Container() *Resource {
	if !n.IsGuest() || n.Connection == nil {
		return nil
	}
	return n.Connection.Container
}

// Available tells whether the node may run resources at all (SCHEDULER.md 7).
// Guests that are not online yet count separately: see mayRun.
func (n *Node) Available() bool {
	return n.Online && !n.Shutdown && !n.Unclean && (!n.Standby || n.KeepsGuest) && !n.Maintenance && !n.Pending
}

// sortNodes sorts by name naturally: without case, digit runs as numbers.
func sortNodes(nodes []*Node) {
	sort.SliceStable(nodes, func(i, j int) bool { return naturalLess(nodes[i].Name, nodes[j].Name) })
}

// naturalLess compares without case, and runs of digits by their value.
func naturalLess(a, b string) bool {
	a, b = strings.ToLower(a), strings.ToLower(b)
	i, j := 0, 0
	for i < len(a) && j < len(b) {
		if isDigit(a[i]) && isDigit(b[j]) {
			si, sj := i, j
			for i < len(a) && isDigit(a[i]) {
				i++
			}
			for j < len(b) && isDigit(b[j]) {
				j++
			}
			da, db := strings.TrimLeft(a[si:i], "0"), strings.TrimLeft(b[sj:j], "0")
			if len(da) != len(db) {
				return len(da) < len(db)
			}
			if da != db {
				return da < db
			}
			continue
		}
		if a[i] != b[j] {
			return a[i] < b[j]
		}
		i++
		j++
	}
	return len(a)-i < len(b)-j
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// NodeSet is a set of nodes, by index.
type NodeSet []uint64

func (s NodeSet) Has(n *Node) bool {
	return n != nil && n.Index/64 < len(s) && s[n.Index/64]&(1<<(n.Index%64)) != 0
}

func (s *NodeSet) Put(n *Node) {
	for n.Index/64 >= len(*s) {
		*s = append(*s, 0)
	}
	(*s)[n.Index/64] |= 1 << (n.Index % 64)
}

func (s *NodeSet) PutAll(o NodeSet) {
	for len(*s) < len(o) {
		*s = append(*s, 0)
	}
	for i, w := range o {
		(*s)[i] |= w
	}
}

func (s NodeSet) Len() int {
	total := 0
	for _, w := range s {
		total += bits.OnesCount64(w)
	}
	return total
}

// State names what n is, the gravest first.
func (n *Node) State() string {
	switch {
	case n.Unclean:
		return "unclean"
	case n.Pending:
		return "pending"
	case n.Standby && n.Online:
		return "standby"
	case n.Maintenance && n.Online:
		return "maintenance"
	case n.Online:
		return "online"
	}
	return "offline"
}

// ShutdownRequested tells whether the node was asked to leave.
func (n *Node) ShutdownRequested() bool {
	v := n.Attrs["shutdown"]
	return v != "" && v != "0"
}

// failureKey is one failing operation's share in the fail count of a resource.
type FailureCount struct {
	Name  string // as written, maybe with an instance number
	Count Score
	Last  int64 // epoch seconds, 0 if unknown
}

// AvailableWithGuest is available, and for a guest node also requires that its
// container has a place.
func (n *Node) AvailableWithGuest() bool {
	if !n.Available() {
		return false
	}
	if k := n.Container(); k != nil && k.Assigned == nil {
		return false
	}
	return true
}

// BundleHost is the node that a bundle node's container is assigned to, n itself
// if it is another kind of node.
func (n *Node) BundleHost() *Node {
	if !n.IsBundle() {
		return n
	}
	if k := n.Container(); k != nil {
		return k.Assigned
	}
	return nil
}

// Unavailable says why n cannot run anything, "" if it can.
func (n *Node) Unavailable() string {
	switch {
	case n.Available():
		return ""
	case n.Unclean:
		return "awaiting fencing"
	case !n.Online:
		return "offline"
	case n.Shutdown:
		return "shutting down"
	case n.Pending:
		return "still joining"
	case n.Standby:
		return "in standby"
	}
	return "in maintenance"
}
