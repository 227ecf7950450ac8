package replica

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// reportHalt tells the availability history when this node's primary stops or resumes taking commits.
func (l *local) reportHalt(now time.Duration, report replication.Report) {
	if l.state.FormatInUse() < cluster.FormatHalts || l.record.Phase != replication.Serving || l.record.Primary.Node != l.self.Node {
		return
	}
	writes, why := l.record.Writes(l.context.Policy, report, func(string) bool { return true }) // the log knows of lost nodes
	if !writes.Lasts() {
		why = ""
	}
	known, refuses := l.state.Database(l.id), writes.Fails()
	if writes.Lasts() == (known.Halted != "") && refuses == known.Refuses || now < l.nextHalt {
		return
	}
	l.nextHalt = now + haltInterval
	l.out.Proposals = append(l.out.Proposals, cluster.Command{Replication: &cluster.ReplicationChange{Resource: l.id, From: l.self, Halted: &why, Refuses: refuses}})
}

// haltInterval leaves a report the time to be committed.
const haltInterval = 100 * time.Millisecond
