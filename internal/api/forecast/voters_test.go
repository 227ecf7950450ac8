package forecast

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

func TestAPreviewCompletesTheChangeOfVoters(t *testing.T) {
	before := &cluster.State{}
	for i, name := range []string{"a", "b", "c", "d"} {
		before.Members = append(before.Members, cluster.Member{Name: name, RaftID: uint64(i + 1), State: cluster.NodeOnline, Voter: name != "d"})
	}
	next := *before
	next.Config.Nodes = []cluster.Node{{Name: "a", NoVote: true}}
	var voters []string
	for _, m := range withVoters(readiness.Facts{State: &next, Leader: "a"}, before).State.Members {
		if m.Voter {
			voters = append(voters, m.Name)
		}
	}
	if !slices.Equal(voters, []string{"b", "c", "d"}) || !before.Members[0].Voter {
		t.Errorf("the voters would be %v, and those of before are %v", voters, before.Members)
	}
}
