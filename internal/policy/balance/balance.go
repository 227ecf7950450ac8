// Package balance decides which node serves a connection to a balanced virtual IP.
//
// A hash of the client's address and port selects a bucket. Each bucket has a fixed order of all
// possible nodes (rendezvous hashing), and every packet visits the running instances in that order.
// The first that accepts new connections takes a SYN. Any other packet stops at the node that has
// its connection. So nodes need not change their tables at the same moment, and no connection
// changes hands when an instance comes or goes.
package balance

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
)

// Buckets is the number of buckets.
const Buckets = 256

// Node has a running instance.
type Node struct {
	Name    string
	Accepts bool // new connections
}

// Route is where one node sends the packets of one bucket. Its values are names of nodes.
type Route struct {
	First string // gets the packets from clients
	Next  string // gets those that this node does not take; "" if it is the last
	Owner string // takes those that no node has taken
}

// Table has one node's routes, by bucket.
type Table [Buckets]Route

// Seed returns the seed of the packet hash for a virtual IP. It is never 0, which nftables replaces.
func Seed(address string) uint32 { return uint32(hash(address, 0)) | 1 }

func hash(name string, bucket int) uint64 {
	sum := sha256.Sum256(append([]byte{byte(bucket)}, name...))
	return binary.BigEndian.Uint64(sum[:])
}

// NewTable returns the table of the node self, which need not be among the nodes. If no node
// accepts connections, all of them get their share. Without any node, self keeps all packets.
func NewTable(self string, nodes []Node) (t Table) {
	type ranked struct {
		Node
		rank uint64
	}
	if len(nodes) == 0 {
		nodes = []Node{{Name: self}}
	}
	order := make([]ranked, len(nodes))
	for bucket := range t {
		for i, n := range nodes {
			order[i] = ranked{n, hash(n.Name, bucket)}
		}
		slices.SortFunc(order, func(a, b ranked) int { return cmp.Compare(a.rank, b.rank) })
		owner := max(slices.IndexFunc(order, func(n ranked) bool { return n.Accepts }), 0)
		t[bucket] = Route{First: order[0].Name, Owner: order[owner].Name}
		own := hash(self, bucket)
		if next := slices.IndexFunc(order, func(n ranked) bool { return n.rank > own }); next >= 0 {
			t[bucket].Next = order[next].Name
		}
	}
	return t
}

// Shares returns each node's percentage of the new connections.
func Shares(nodes []Node) map[string]int {
	shares := map[string]int{}
	for _, r := range NewTable("", nodes) {
		shares[r.Owner]++
	}
	for name, buckets := range shares {
		shares[name] = (100*buckets + Buckets/2) / Buckets
	}
	return shares
}
