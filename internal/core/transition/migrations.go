package transition

import "linuxha/internal/cluster"

// showMigrations adds the live migrations that have begun and not failed, until their source has stopped.
func (e *Engine) showMigrations(st *cluster.Status) {
	for _, g := range e.state.Grants {
		if len(g.Holders) < 2 || !e.state.Exclusive(g.Instance) {
			continue
		}
		source, target := e.state.Member(g.Holders[0].Node), g.Holders[1].Node
		if e.migrationInFlight(g.Instance) || source != nil && source.HistoryOf(g.Instance).MigratedTo() == target {
			st.Migrations = append(st.Migrations, cluster.Migration{Resource: g.Instance, Target: target})
		}
	}
}

// migrationInFlight tells whether either end of a resource's migration is at work.
func (e *Engine) migrationInFlight(name string) bool {
	for _, o := range e.orders {
		if op := &o.sent.Operation; op.Name == name && (op.Action == "migrate_to" || op.Action == "migrate_from") {
			return true
		}
	}
	return false
}
