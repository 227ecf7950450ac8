package forecast

import (
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/readiness"
)

func TestAServiceThatMayRunOnANode(t *testing.T) {
	for state, serving := range map[cluster.NodeState]bool{
		cluster.NodeJoining: true, cluster.NodeLost: false, cluster.NodeOffline: false, cluster.NodeFenced: false,
	} {
		s := &cluster.State{Members: []cluster.Member{{Name: "a", State: state}}}
		got := convert(s, []client.ServiceStatus{{ID: "web", State: client.ServiceUnknown, Wanted: true, MaybeOn: []string{"a"}}})
		if (got[0].State == readiness.Serving) != serving {
			t.Errorf("on a node that is %s, it is %s", state, got[0].State)
		}
	}
}
