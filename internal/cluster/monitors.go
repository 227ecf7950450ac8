package cluster

import (
	"time"

	"linuxha/internal/cluster/settings"
)

// Monitor is a recurring monitor operation.
type Monitor struct {
	Interval, Timeout time.Duration
	Restarts          bool // a failure only restarts the resource: it is managed, and has no other on_fail and no migration threshold
}

// Monitors returns the most frequent enabled monitor of each primitive that is monitored on a
// node. Maintenance suspends monitors.
func (s *State) Monitors(self Incarnation, now time.Time) map[string]Monitor {
	e, monitors := s.Config.At(now), map[string]Monitor{}
	if e.Cluster().Maintenance || s.InMaintenance(self) {
		return monitors
	}
	e.config.EachPath(func(path []*Resource) {
		r := path[len(path)-1]
		if m := e.monitor(r); m.Interval > 0 && !e.Resource(path).Maintenance {
			m.Restarts = e.Resource(path).Managed && e.recoversOnlyBy(path, settings.FailRestart)
			monitors[r.ID] = m
		}
	})
	return monitors
}

func (e *Evaluation) monitor(r *Resource) (m Monitor) {
	for _, op := range e.references.OperationsOf(r) {
		said := e.references.Operation(&op)
		if said == nil || said.Name != "monitor" || !settings.ReadOperation(said.Attrs, nil).Enabled {
			continue
		}
		every := time.Duration(settings.Milliseconds(said.Interval)) * time.Millisecond
		if every > 0 && (m.Interval == 0 || every < m.Interval) {
			m = Monitor{Interval: every, Timeout: e.operation(r, said).Timeout}
		}
	}
	if m.Timeout <= 0 {
		agent, _ := e.config.ParamsOf(r)
		m.Timeout = DefaultTimeout(agent, "monitor")
	}
	return m
}
