package cluster

import (
	"hash/crc32"
	"strconv"
)

// NodeID returns the id of a node: the one that it is configured with, else a number
// that follows from its name, since many programs expect one that never changes.
func (s *State) NodeID(name string) string {
	for i := range s.Config.Nodes {
		n := &s.Config.Nodes[i]
		repeatsName := n.ID == name && n.Kind == NodeCluster
		if n.Name == name && n.ID != "" && !repeatsName {
			return n.ID
		}
	}
	return strconv.FormatUint(uint64(max(crc32.ChecksumIEEE([]byte(name))&0x7fffffff, 1)), 10)
}
