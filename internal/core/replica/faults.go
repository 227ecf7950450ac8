package replica

import (
	"maps"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/replication"
)

// reportFaults tells placement why this node's copy could not serve, and whether it lags. Only a
// report changes that, so it outlasts a stop of the instance.
func (l *local) reportFaults(now time.Duration, report replication.Report) {
	m := l.state.Member(l.self.Node)
	if m == nil || l.state.FormatInUse() < cluster.FormatDatabaseCare || now < l.nextFaults {
		return
	}
	fault, lag := strings.Join(report.Faults(), cluster.CopyFaultSeparator), ""
	if f := report.Found(replication.Lags); f != nil {
		lag = f.Text
	}
	if fault == m.CopyFault(l.id) && lag == m.CopyLag(l.id) {
		return
	}
	faults, lags := map[string]string{}, map[string]string{}
	for _, id := range l.state.Agreed().Replicated() {
		faults[id], lags[id] = m.CopyFault(id), m.CopyLag(id)
	}
	faults[l.id], lags[l.id] = fault, lag
	none := func(_, text string) bool { return text == "" }
	maps.DeleteFunc(faults, none)
	maps.DeleteFunc(lags, none)
	l.nextFaults = now + proposeWait
	l.out.Proposals = append(l.out.Proposals, m.SetCopyFaults(faults, lags)...)
}
