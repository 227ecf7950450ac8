package serving

import (
	"slices"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A primary reports that its commits wait only after some seconds, but it knows when that wait began.

// inspectionPause is how long a fault can precede the first of the agent's tests that meets it.
const inspectionPause = 3 * time.Second

// commitLapse is the newest time in which the commits of this node's primary were held up.
type commitLapse struct{ check.Lapse }

func (l *commitLapse) follow(state *cluster.State, local *event.Local, v *cluster.Service, now time.Time) {
	own := slices.IndexFunc(local.Replicas, func(r event.Replica) bool {
		return r.Node == local.Node && slices.Contains(v.Parts, r.Resource) && !r.Report.HeldUpSince.IsZero()
	})
	switch {
	case own >= 0 && !l.IsOpen():
		id, report := local.Replicas[own].Resource, local.Replicas[own].Report
		anyNode := func(string) bool { return true }
		_, why := state.Replicated(id).Writes(state.ReplicationContext(id).Policy, report, anyNode)
		first := cluster.Later(report.HeldUpSince, l.Recovered)
		passed := cluster.Later(first.Add(-inspectionPause), l.Recovered)
		l.Lapse = check.Lapse{Key: "commits", Reason: why, Passed: passed, First: first, Confirmed: true}
	case own < 0 && l.IsOpen():
		l.Last, l.Recovered, l.Interrupted = now, now, true
	}
}
