package replica

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// reportFaults tells placement why this node's copy could not serve, and whether it lags. Only a
// report changes that, so it outlasts a stop of the instance.
func (l *local) reportFaults(now time.Duration, report replication.Report) {
	m := l.state.Member(l.self.Node)
	if m == nil || l.state.FormatInUse() < cluster.FormatDatabaseCare || now < l.nextFaults {
		return
	}
	if commands := m.SetCopyFaults(l.id, report); len(commands) > 0 {
		l.nextFaults = now + proposeWait
		l.out.Proposals = append(l.out.Proposals, commands...)
	}
}
