package replication

import "slices"

// Policy is what the administrator has configured for a database.
type Policy struct {
	// Nodes are the nodes that keep a copy, sorted by name.
	Nodes []string `json:"nodes,omitempty"`
	// NeverPrimary are those among them that are never promoted and confirm no commits.
	NeverPrimary []string `json:"never_primary,omitempty"`
	// Adopt is the node whose existing data becomes the database. It matters only until then.
	Adopt string `json:"adopt,omitempty"`
	// Synchronous is the number of replicas that confirm a commit, if that many are available.
	Synchronous int `json:"synchronous,omitempty"`
	// SynchronousMin is the number below which commits wait. At 0 the primary continues alone.
	SynchronousMin int `json:"synchronous_min,omitempty"`
}

// promotable reports whether a node may be the primary, and so may confirm commits.
func (p Policy) promotable(node string) bool {
	return slices.Contains(p.Nodes, node) && !slices.Contains(p.NeverPrimary, node)
}

// set returns the set that the policy asks for with these members.
func (p Policy) set(members []Member) Set {
	k := max(p.SynchronousMin, min(p.Synchronous, len(members)))
	if k == 0 {
		return Set{}
	}
	return Set{K: k, Members: members}
}

// Presence is what the cluster's log says about a node and its instance of the database.
type Presence int

const (
	// Off means that the node is confirmed off, has left, or is not a member.
	Off Presence = iota
	// Lost means that the node's state is unknown: it is lost, being fenced, or still joining.
	Lost
	// Excluded means that the node is online, and its instance is stopped and will stay so (standby).
	Excluded
	// Idle means that the node is online, and its instance is not started or has failed.
	Idle
	// Up means that the node is online and its instance is started, with or without data.
	Up
)

// Context is what the rules need from the rest of the cluster's state. It must be derived from
// committed state only, so that all nodes decide alike.
type Context struct {
	Policy
	// Presence has an entry for each node that is not Off.
	Presence map[string]Presence
	// Revoked are the nodes whose servers may still run as primaries, although they have lost that role.
	Revoked []string
	// Unreachable are the lost nodes, if the database does not wait for their fencing.
	Unreachable []string
	// Unmanaged are the nodes on which an administrator may start and stop servers.
	Unmanaged []string
	// Left are the nodes that are Off because they were shut down, and not after a failure.
	Left []string
}

func (c Context) up(node string) bool { return c.Presence[node] == Up }

// present reports whether a node runs its server, or could start it.
func (c Context) present(node string) bool { return c.up(node) || c.Presence[node] == Idle }

func (c Context) unmanaged(node string) bool { return slices.Contains(c.Unmanaged, node) }

// confirmedOff reports whether a node was removed, or is off after a failure.
func (c Context) confirmedOff(node string) bool {
	return c.Presence[node] == Off && !slices.Contains(c.Left, node)
}
