package agent

import (
	"maps"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
)

// conditionReporter reports the conditions of the resources on this node, such as a guest's migration.
type conditionReporter struct {
	runner    *Runner
	changedAt time.Time // when changes last found one
}

func (p *conditionReporter) Duties() plugin.Duties { return plugin.Duties{Collect: p.changes} }

// changes returns the commands that report the conditions.
func (p *conditionReporter) changes(state *cluster.State, m *cluster.Member) []cluster.Command {
	conditions := p.runner.Conditions()
	// Each report is followed by another comparison, so a migration's progress would flood the log.
	tooSoon := time.Since(p.changedAt) < plugin.ReportPause/2
	for id, c := range conditions {
		reported := m.Condition(id).Migrating
		switch {
		case state.Config.FindResource(id) == nil, c.NoProcess && !state.Agreed().Stateless(id):
			delete(conditions, id)
		case tooSoon && reported != nil && c.Migrating != nil:
			c.Migrating = reported
			conditions[id] = c
		}
	}
	commands := m.SetConditions(conditions)
	if len(commands) > 0 {
		p.changedAt = time.Now()
	}
	return commands
}

// Conditions returns what the agents report about their resources, by resource.
func (r *Runner) Conditions() map[string]cluster.ResourceCondition {
	all := map[string]cluster.ResourceCondition{}
	for _, a := range r.builtins {
		if reporter, ok := a.(plugin.Reporter); ok {
			maps.Copy(all, reporter.Conditions())
		}
	}
	for _, id := range r.systemd.WithoutProcess() {
		all[id] = cluster.ResourceCondition{NoProcess: true}
	}
	for _, id := range r.systemd.Upgrading() {
		all[id] = cluster.ResourceCondition{Upgrading: true}
	}
	for name, why := range r.missingAgents.Range {
		all[cluster.ConfiguredID(name.(string))] = cluster.ResourceCondition{AgentMissing: why.(string)}
	}
	return all
}
