package replication

import (
	"fmt"
	"slices"
)

// CopyID identifies one life of a node's data. Data that is emptied, rewound, rebuilt or set back gets
// a new one, so that it cannot answer for commits that its predecessor confirmed (R8).
type CopyID uint64

// Member is a particular copy on a node.
type Member struct {
	Node string `json:"node"`
	Copy CopyID `json:"copy"`
}

// Name returns the name under which the member confirms commits in an epoch. A copy gets it only
// after the check of R6. It consists of lower-case letters, digits and underscores.
func (m Member) Name(epoch uint64) string { return fmt.Sprintf("ha_e%d_c%d", epoch, m.Copy) }

// Set says that a commit is acknowledged once K of the members have flushed it. With K = 0 the primary
// commits alone. With fewer than K members, even none, every commit must wait.
type Set struct {
	// Serial is unique within a record and never 0.
	Serial  uint64   `json:"serial"`
	K       int      `json:"k"`
	Members []Member `json:"members,omitempty"` // sorted by node
}

// Names returns the names under which the members confirm commits in an epoch.
func (s Set) Names(epoch uint64) []string {
	names := make([]string, len(s.Members))
	for i, m := range s.Members {
		names[i] = m.Name(epoch)
	}
	return names
}

// Nodes returns the members' nodes.
func (s Set) Nodes() []string {
	nodes := make([]string, len(s.Members))
	for i, m := range s.Members {
		nodes[i] = m.Node
	}
	return nodes
}

func (s Set) has(m Member) bool { return slices.Contains(s.Members, m) }

// same reports whether two sets demand the same.
func (s Set) same(other Set) bool { return s.K == other.K && slices.Equal(s.Members, other.Members) }

// coveredBy reports whether every group of K members includes one that is heard (R4). That is
// never so for K = 0.
func (s Set) coveredBy(heard func(Member) bool) bool {
	silent := 0
	for _, m := range s.Members {
		if !heard(m) {
			silent++
		}
	}
	return silent < s.K
}
