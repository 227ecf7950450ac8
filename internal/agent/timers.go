package agent

import (
	"context"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// timerReporter reports when the systemd timers of this node's resources last ran, for their next start
// on another node.
type timerReporter struct {
	daemon  plugin.Node // nil outside a daemon
	systemd *systemd.Agent

	turn sync.Mutex // keeps an earlier reading from being committed after a later one
}

// Duties implements plugin.Feature. The task is detached, because it reads from the host's disk.
func (p *timerReporter) Duties() plugin.Duties {
	return plugin.Duties{Detached: []plugin.Task{p.keepReporting}}
}

func (p *timerReporter) keepReporting(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-cadence.Next(plugin.ReportPause):
			p.report(ctx)
		}
	}
}

// reportAfter commits the last runs before the result of a stop or probe, because that result may allow a
// start elsewhere. Without quorum the stop still succeeds, and the latest run may then be repeated.
func (p *timerReporter) reportAfter(ctx context.Context, op event.Operation) {
	isProbe := op.Action == "monitor" && op.Interval == 0
	mayReleaseIt := op.Action == "stop" || isProbe
	if p.daemon == nil || !mayReleaseIt || !p.systemd.HasTimers(op.Resource) {
		return
	}
	limit := plugin.CommitTime
	if deadline, bounded := ctx.Deadline(); bounded { // A stop that times out gets its node fenced.
		limit = min(limit, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	plugin.Within(ctx, func() bool { return p.report(ctx) })
}

func (p *timerReporter) report(ctx context.Context) (committed bool) {
	p.turn.Lock()
	defer p.turn.Unlock()
	state, local := p.daemon.State()
	m := plugin.ReportingMember(state, local)
	if m == nil {
		return false
	}
	return p.daemon.Report(ctx, state, cluster.ReportTimerRuns(state, m, p.systemd.TimerRuns()))
}
