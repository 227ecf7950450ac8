package daemon

import (
	"context"
	"slices"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/spare"
	"linuxha/internal/host/cadence"
)

// The daemon's reports (cluster.NodeReport) all reach the log through submitReports. publishReports
// calls it for everything that can be read from memory. A collector that waits for the host or the
// network calls it from its own goroutine, so that it never delays a failed check.

// reportingMember returns this node's member if it may report, or else nil.
func reportingMember(state *cluster.State, local *event.Local) *cluster.Member {
	m := state.Member(local.Node)
	// Until Reported is set, a restarted daemon has not found its resources.
	if !local.CanCommit() || m == nil || m.Incarnation != local.Incarnation || !m.Reported {
		return nil
	}
	return m
}

// submitReports proposes the commands that bring this node's reports in state up to date, as one log
// entry. If it returns true, it has waited for a newer state. Callers need no retry: their next
// comparison with the state yields whatever is still missing.
func (l *life) submitReports(ctx context.Context, state *cluster.State, commands []cluster.Command) bool {
	_, local := l.d.State()
	if len(commands) == 0 || ctx.Err() != nil || reportingMember(state, local) == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, tellTime)
	defer cancel()
	if !l.commit(ctx, commands...) {
		return false
	}
	l.awaitApplied(ctx, state.Index) // during an election, attributes are accepted before they are committed
	return true
}

// publishReports keeps the reports that this node has in memory in the replicated state.
func (l *life) publishReports() {
	ctx, cancel := l.context()
	defer cancel()
	var seen *cluster.State
	var inspected *spare.Findings
	var validations map[string]check.Validation
	for {
		select {
		case <-l.ended:
			return
		case <-l.reportNow:
		case <-cadence.Next(tellPause):
			l.checks.Refresh()
		}
		state, local := l.d.State()
		found := l.spare.Load()
		if state != seen || found != inspected {
			seen, inspected = state, found
			validations = l.validations(state)
			l.episodes.Store(new(l.episodes.Load().Next(state, time.Now())))
		}
		l.validator.Keep(validations)
		m := reportingMember(state, local)
		if m == nil {
			continue
		}
		l.cleanUpClaims(m)
		if l.submitReports(ctx, state, l.reportChanges(state, m)) {
			wake(l.reportNow) // a value may have changed back meanwhile
		}
	}
}

// reportChanges compares the collectors' latest results with the state. None of these calls may block.
func (l *life) reportChanges(state *cluster.State, m *cluster.Member) []cluster.Command {
	if state.FormatInUse() < cluster.FormatChecks { // the oldest of these reports
		return nil
	}
	return slices.Concat(
		cluster.SetCheckReports(state, m, l.comparing.reports()),
		l.validationChanges(m),
		l.claimChanges(state, m),
		l.balancing.commands(m),
		m.SetFiles(l.d.files.Reports(state)),
		l.gatewayChanges(m),
		l.conditionChanges(state, m),
		l.definitionChanges(m),
		l.runner.Storage().Reports(state, m),
	)
}

// noteFinding has what this node has found reported at once.
func (l *life) noteFinding() {
	l.d.view.set(func() {}) // without quorum no commit would wake those who watch the status
	wake(l.reportNow)
}
