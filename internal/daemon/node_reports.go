package daemon

import (
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// The daemon's reports (cluster.NodeReport) all reach the log through Daemon.Report. publishReports
// calls it for everything that can be read from memory. A collector that waits for the host or the
// network calls it from its own goroutine, so that it never delays a failed check.

// publishReports keeps the reports that this node has in memory in the replicated state.
func (l *coreRun) publishReports() {
	ctx, cancel := l.context()
	defer cancel()
	for {
		routine := false
		select {
		case <-l.ended:
			return
		case <-l.reportNow:
		case <-cadence.Next(plugin.ReportPause):
			routine = true
		}
		state, local := l.d.State()
		for _, duties := range l.duties {
			if duties.Refresh != nil {
				duties.Refresh(state, local, routine)
			}
		}
		m := plugin.ReportingMember(state, local)
		if m == nil {
			continue
		}
		if l.d.Report(ctx, state, l.reportChanges(state, m)) {
			wake(l.reportNow) // a value may have changed back meanwhile
		}
	}
}

// reportChanges compares the collectors' latest results with the state. None of these calls may block.
func (l *coreRun) reportChanges(state *cluster.State, m *cluster.Member) []cluster.Command {
	if state.FormatInUse() < cluster.FormatChecks { // the oldest of these reports
		return nil
	}
	commands := cluster.SetUnverifiedWatchdog(m, l.watchdogUnverified.Load())
	for _, duties := range l.duties {
		if duties.Collect != nil {
			commands = append(commands, duties.Collect(state, m)...)
		}
	}
	return commands
}
