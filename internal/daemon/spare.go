package daemon

import (
	"context"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon/spare"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/health"
)

const (
	// sparePause is the least time between two routine inspections. A long inspection stretches
	// it to spareRest times its duration, up to maxSparePause. After a finding, problemRest applies:
	// the problem may be the very cause of the delay, and its end has to show soon.
	sparePause    = 10 * time.Second
	maxSparePause = 5 * time.Minute
	spareRest     = 100
	problemRest   = 3
	// reinspectionWait is how long a command waits for a new inspection.
	reinspectionWait = 3 * time.Second
)

// watchSpare repeatedly inspects the resources that this node does not run. A dead network file
// system can block it for good, so the daemon does not wait for its end.
func (l *coreRun) watchSpare() {
	ctx, cancel := l.context()
	defer cancel()
	var due time.Time
	var inspected *cluster.State
	for {
		select {
		case <-l.ended:
			return
		case <-cadence.Next(plugin.ReportPause):
		case <-l.inspectNow:
			due = time.Time{}
		}
		state, _ := l.d.State()
		last, began := l.spare.Load(), time.Now()
		outdated := hasFindings(last) && state != inspected
		if state.Member(l.d.settings.Node) == nil || began.Before(due) && !outdated {
			continue
		}
		limited, done := context.WithTimeout(ctx, time.Minute)
		found, err := spare.Inspect(limited, l.runner, state, l.d.settings.Node, began)
		done()
		if err == nil {
			found.Time = began
			l.spare.Store(&found)
			if due.IsZero() {
				wake(l.tellNow)
			}
		} else if ctx.Err() == nil {
			l.d.log.Warn("cannot inspect the resources that this node does not run", "error", err)
		}
		rest := spareRest * time.Since(began)
		if hasFindings(&found) {
			rest = problemRest * time.Since(began)
		}
		// Half a tick early, or the next inspection would just miss its tick.
		inspected, due = state, began.Add(min(max(sparePause, rest), maxSparePause)-plugin.ReportPause/2)
	}
}

// reinspect repeats the inspection if the state has an obstacle on this node, and waits until it has the
// result. A command that follows a repair would otherwise be refused for the former finding.
func (l *coreRun) reinspect(ctx context.Context) {
	if m := plugin.ReportingMember(l.d.State()); m == nil || len(m.Unprepared()) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, reinspectionWait)
	defer cancel()
	asked := time.Now()
	wake(l.inspectNow)
	cadence.Poll(ctx, func() (bool, error) {
		m, found := plugin.ReportingMember(l.d.State()), l.spare.Load()
		isNew := found != nil && !found.Time.Before(asked)
		return m == nil || isNew && len(l.unpreparedChanges(m)) == 0, nil
	})
}

func hasFindings(f *spare.Findings) bool { return f != nil && len(f.Strays)+len(f.CannotStart) > 0 }

// unpreparedChanges returns the commands that tell the scheduler what this node could not start.
func (l *coreRun) unpreparedChanges(m *cluster.Member) []cluster.Command {
	found := l.spare.Load()
	if m.State != cluster.NodeOnline || found == nil {
		return nil
	}
	var resources []string
	for _, o := range found.CannotStart {
		resources = append(resources, o.Resource)
	}
	return m.SetUnprepared(resources)
}

// addSpareFacts adds the findings of the last inspection.
func (l *coreRun) addSpareFacts(h *health.Host) {
	found := l.spare.Load()
	if found == nil {
		return
	}
	for _, s := range found.Strays {
		h.Strays = append(h.Strays, health.Stray(s))
	}
	for _, o := range found.CannotStart {
		h.CannotStart = append(h.CannotStart, health.Obstacle(o))
	}
}
