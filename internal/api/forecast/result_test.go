package forecast

import (
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

func TestAServiceThatMayRunOnANode(t *testing.T) {
	history := []cluster.ResourceHistory{{ID: "web"}}
	for name, tt := range map[string]struct {
		state   cluster.NodeState
		history []cluster.ResourceHistory
		serving bool
	}{
		"restarting its daemon": {cluster.NodeJoining, history, true},
		"joining after a boot":  {cluster.NodeJoining, nil, false},
		"lost":                  {cluster.NodeLost, history, false},
		"offline":               {cluster.NodeOffline, nil, false},
		"fenced":                {cluster.NodeFenced, nil, false},
	} {
		s := &cluster.State{Members: []cluster.Member{{Name: "a", State: tt.state, History: tt.history}}}
		got := convert(s, []client.ServiceStatus{{ID: "web", State: client.ServiceUnknown, Wanted: true, MaybeOn: []string{"a"}}})
		if (got[0].State == report.Serving) != tt.serving {
			t.Errorf("on a node that is %s, it is %s", name, got[0].State)
		}
	}
}
