package daemon

import (
	"maps"
	"time"

	"linuxha/internal/agent"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// readDefinitions keeps up with the XML of the guests. A dead network file system delays it for
// each guest, so the daemon does not wait for its end.
func (l *life) readDefinitions() {
	var revision uint64
	for due := false; ; {
		changed := l.d.Changed()
		if state, _ := l.d.State(); due || state.Revision != revision {
			revision = state.Revision
			definitions := map[string]cluster.VMDefinition{}
			for _, id := range state.Agreed().VMs() {
				_, params := state.Config.FenceParams(state.Config.FindResource(id))
				if d := agent.VMDefinition(cluster.AgentUse{Resource: id, Agent: cluster.VMAgent, Params: params}); d.UUID != "" {
					definitions[id] = d
				}
			}
			if old := l.definitions.Swap(&definitions); len(definitions) > 0 && (old == nil || !maps.Equal(*old, definitions)) {
				wake(l.reportNow) // before the first starts are planned
			}
		}
		select {
		case <-l.ended:
			return
		case <-changed:
			due = false
		case <-cadence.Next(sparePause):
			due = true
		}
	}
}

// definitionChanges returns the commands that report the definitions, once they have been read.
func (l *life) definitionChanges(m *cluster.Member) []cluster.Command {
	definitions := l.definitions.Load()
	if definitions == nil {
		return nil
	}
	return m.SetVMDefinitions(*definitions)
}

// conditionChanges returns the commands that report the conditions of guests and containers.
func (l *life) conditionChanges(state *cluster.State, m *cluster.Member) []cluster.Command {
	conditions := l.runner.Conditions()
	// Each report is followed by another comparison, so a migration's progress would flood the log.
	tooSoon := time.Since(l.conditionsAt) < plugin.ReportPause/2
	for id, c := range conditions {
		reported := m.Condition(id).Migrating
		switch {
		case state.Config.FindResource(id) == nil:
			delete(conditions, id)
		case tooSoon && reported != nil && c.Migrating != nil:
			c.Migrating = reported
			conditions[id] = c
		}
	}
	commands := m.SetConditions(conditions)
	if len(commands) > 0 {
		l.conditionsAt = time.Now()
	}
	return commands
}
