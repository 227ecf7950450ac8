package client

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Tiebreaker is the tie-breaker as the answering node sees it. It has no credentials.
type Tiebreaker struct {
	Kind    string          `json:"kind"` // disk, s3 or witness
	Address string          `json:"address"`
	State   TiebreakerState `json:"state"`
	Summary string          `json:"summary"`               // what the state means, for display
	Active  bool            `json:"active"`                // the cluster relies on it; otherwise it behaves as without one
	Since   time.Time       `json:"active_since,omitzero"` // of the current record

	Nodes    []TiebreakerNode `json:"nodes,omitempty"`    // absent if it is unused
	Error    string           `json:"error,omitempty"`    // why the last request of the answering node failed
	Degraded string           `json:"degraded,omitempty"` // what failed although that request worked: a disk of three, or a lookup
	Invalid  string           `json:"invalid,omitempty"`  // why the record does not count

	// Listed are the nodes that may continue alone, as last read. It is absent without a valid record.
	Listed      []string  `json:"listed,omitempty"`
	ListedSince time.Time `json:"listed_since,omitzero"`
}

// TiebreakerState is the most important fact about a tie-breaker.
type TiebreakerState string

const (
	TiebreakerReady       TiebreakerState = "ready"       // either node may continue alone
	TiebreakerTaken       TiebreakerState = "taken"       // the record lists only one node
	TiebreakerUnreachable TiebreakerState = "unreachable" // from at least one node
	TiebreakerInvalid     TiebreakerState = "invalid"     // the record does not count
	TiebreakerUnknown     TiebreakerState = "unknown"     // active, but a node's result is missing
	TiebreakerInactive    TiebreakerState = "inactive"    // not yet or no longer active
	TiebreakerUnused      TiebreakerState = "unused"      // the cluster has more than two nodes, or one that may not vote
)

// TiebreakerNode is one node's access to the store.
type TiebreakerNode struct {
	Name    string        `json:"name"`
	Store   StoreAccess   `json:"store"`
	Latency time.Duration `json:"latency,omitempty"` // of its last request, in whole milliseconds
}

// StoreAccess is the result of a node's last request to the store.
type StoreAccess string

const (
	StoreReachable   StoreAccess = "reachable"
	StoreUnreachable StoreAccess = "unreachable"
	StoreUnknown     StoreAccess = "unknown" // no request has ended yet, or the node's heartbeats do not arrive
)

// With returns the nodes whose last request had a result.
func (t *Tiebreaker) With(access StoreAccess) (nodes []string) {
	for _, n := range t.Nodes {
		if n.Store == access {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}

// Excludes reports whether the record is valid and does not list a node.
func (t *Tiebreaker) Excludes(node string) bool {
	return t.Listed != nil && !slices.Contains(t.Listed, node)
}

// Detail names the store, and the latency of each node that reaches it, for display.
func (t *Tiebreaker) Detail() string {
	var nodes []string
	for _, n := range t.Nodes {
		switch {
		case n.Store == StoreReachable && n.Latency == 0:
			nodes = append(nodes, n.Name+" <1 ms")
		case n.Store == StoreReachable:
			nodes = append(nodes, fmt.Sprintf("%s %d ms", n.Name, n.Latency.Milliseconds()))
		case n.Store == StoreUnreachable && t.State != TiebreakerUnreachable: // else the summary names it
			nodes = append(nodes, n.Name+" fails")
		}
	}
	return strings.TrimSuffix(t.Kind+" "+t.Address+"; "+strings.Join(nodes, ", "), "; ")
}
