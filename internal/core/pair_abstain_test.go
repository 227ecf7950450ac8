package core

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// A node that still counts itself a voter may have been a candidate or the leader when it abstained.
func TestAnAbstainingNodeCountsNoVotes(t *testing.T) {
	for kind, dropped := range map[raftpb.MessageType]bool{
		raftpb.MsgVoteResp: true, raftpb.MsgAppResp: true, raftpb.MsgHeartbeatResp: true,
		raftpb.MsgApp: false, raftpb.MsgSnap: false, raftpb.MsgHeartbeat: false,
	} {
		if got := helpsOldMajority(kind, true, false); got != dropped {
			t.Errorf("%s for a node with the former voters: dropped is %t, want %t", kind, got, dropped)
		}
		if helpsOldMajority(kind, true, true) {
			t.Errorf("%s is dropped although both nodes have the new voters", kind)
		}
	}
}
