package consensus

import (
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// ProposeAsConf appends data as a change of the configuration that leaves the voters as they are.
// So it counts for ConfPending and ConfIndex, and its commit is synced.
func (n *Node) ProposeAsConf(data []byte) error {
	nothing := &raftpb.ConfChangeSingle{Type: raftpb.ConfChangeUpdateNode.Enum(), NodeId: &n.id}
	return n.ProposeConf(&raftpb.ConfChangeV2{Changes: []*raftpb.ConfChangeSingle{nothing}, Context: data})
}

// Payload returns what Propose or ProposeAsConf has put into a committed entry; nil if nothing.
func Payload(e *raftpb.Entry) []byte {
	if e.GetType() == raftpb.EntryNormal {
		return e.GetData()
	}
	change := &raftpb.ConfChangeV2{}
	if e.GetType() != raftpb.EntryConfChangeV2 || proto.Unmarshal(e.GetData(), change) != nil {
		return nil // Take has failed on such an entry before
	}
	return change.GetContext()
}
