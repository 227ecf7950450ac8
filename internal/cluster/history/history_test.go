package history

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestAPanicCostsOneRecord(t *testing.T) {
	a := cluster.Incarnation{Node: "a", Counter: 1, Boot: "1"}
	s := &cluster.State{
		Format: cluster.Format, Lineage: cluster.Lineage{ID: "l"},
		Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline, Reported: true, Incarnation: a}},
	}
	s = s.WithConfig(cluster.Config{Resources: []cluster.Resource{{ID: "web", Kind: cluster.Primitive}}})
	run := func(follow Follower, operation string) {
		result := cluster.HistoryEntry{Operation: operation, CallID: int(s.Index + 1), TransitionKey: "1:1:0:l"}
		s, _ = follow.Apply(s, s.Index+1, &cluster.Entry{
			Time: time.Unix(int64(s.Index), 0), Commands: []cluster.Command{{History: &cluster.HistoryChange{Incarnation: a, Resource: "web", Entry: result}}},
		})
	}
	run(Follow, "start")
	run(Follow, "stop")
	run(func(cluster.Chronicle, Step) cluster.Chronicle { panic("planted") }, "start")
	run(Follow, "stop")

	var states []string
	for _, span := range s.Chronicle.Services[0].Spans {
		states = append(states, span.State)
	}
	if got := strings.Join(states, " "); got != "serving planned serving planned" {
		t.Errorf("the spans are: %s", got)
	}
	if x := s.Chronicle.Skipped; x == nil || x.Index != 3 || !strings.Contains(x.Error, "history.TestAPanicCostsOneRecord") || !strings.HasSuffix(x.Error, "planted") {
		t.Errorf("the skipped entry is %+v", x)
	}
}
