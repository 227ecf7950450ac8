package history

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
)

func TestAHaltAndAMoveCountOnceInTheSums(t *testing.T) {
	const up, down = cluster.SpanServing, cluster.SpanUnplanned
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	address := cluster.Resource{ID: "front", Kind: cluster.Primitive, Agent: cluster.VirtualIPAgent}
	for _, kept := range [][2]int{{9, 9}, {1, 9}, {9, 1}, {1, 1}} {
		s := (&cluster.State{Format: cluster.Format}).WithConfig(cluster.Config{Resources: []cluster.Resource{address}})
		s.Chronicle.Services = []*cluster.Record{{Name: "front", Since: at(1), Spans: []cluster.Span{
			{From: at(1), State: up}, {From: at(12), State: down},
		}}}
		s.Chronicle.Halts = []*cluster.Record{{Name: "front", Since: at(10), Spans: []cluster.Span{{From: at(10), State: down}}}}
		s, _ = Apply(s, 1, &cluster.Entry{Time: at(13)})
		record{s.Chronicle.Services[0]}.begin(cluster.Span{From: at(15), State: up}, kept[0])
		record{s.Chronicle.Halts[0]}.trim(kept[1])

		got := timeline.Availabilities(s, at(1), at(100), time.Time{})[0].Unplanned
		if got != (cluster.Downtime{Count: 1, Total: 5 * time.Second, Longest: 5 * time.Second}) {
			t.Errorf("with %v spans kept: %+v", kept, got)
		}
	}
}
