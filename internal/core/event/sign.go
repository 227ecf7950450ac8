package event

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// Sign is what answers at the addresses of an unreachable member. Most signs are not authenticated, so
// a sign may keep a node from acting, but never shows that the member is reachable or off.
type Sign string

const (
	SignNone    Sign = ""        // nothing answers
	SignRefuses Sign = "refuses" // some kernel answers, and no daemon of ha does
	SignForeign Sign = "foreign" // a node of another cluster answers
	SignOurs    Sign = "ours"    // the member's own daemon answers, by its certificate
	SignIdle    Sign = "idle"    // the same, and it says that it has no quorum
	SignAsks    Sign = "asks"    // the member has no state, and asks to be let in
	SignRemoved Sign = "removed" // the member takes part in a cluster with quorum, which this node was removed from
)

// Looked is what was found at the addresses of a member (Ready.Looks), or SignAsks of one
// that came by itself.
type Looked struct {
	Node    string
	Sign    Sign
	Cluster string // SignForeign: the name of that cluster
	Lineage string // SignAsks: the history that it wants to take part in, "": any; SignIdle: its own, "": unknown
	Boot    string // SignAsks: in which it asks
	Clone   bool   // SignAsks: it may be another host than the member's own
	Copied  bool   // SignAsks: its state was stored on another machine
	Former  string // SignAsks: the last lineage that it took part in, "": unknown

	RemovedIDs []uint64 // SignIdle: the Raft IDs with this node's name that the member's log has removed
}

func (Looked) isEvent() {}

// RemovedIDs returns the former Raft IDs of a node, for Looked.
func RemovedIDs(s *cluster.State, node string) []uint64 {
	var ids []uint64
	for _, r := range s.Removed {
		if r.Node == node {
			ids = append(ids, r.RaftID)
		}
	}
	return ids
}

// Say tells on what it rests that the nodes are off which were left out.
func (f *Forced) Say() string {
	unchecked := slices.DeleteFunc(slices.Clone(f.Off), func(name string) bool { return slices.Contains(f.Switched, name) })
	var parts []string
	if len(f.Off) == 0 {
		parts = append(parts, "no node is excluded")
	}
	if len(f.Switched) > 0 {
		parts = append(parts, "a fence device switched off "+strings.Join(f.Switched, ", "))
	}
	if len(unchecked) > 0 {
		parts = append(parts, "not verified to be off: "+strings.Join(unchecked, ", "))
	}
	return strings.Join(parts, "; ")
}
