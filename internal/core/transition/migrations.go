package transition

import (
	"slices"

	"linuxha/internal/cluster"
)

// showMigrations adds the live migrations that have begun and not failed, until their source has stopped.
func (e *Engine) showMigrations(st *cluster.Status) {
	for _, g := range e.state.Grants {
		if len(g.Holders) < 2 || !e.state.Exclusive(g.Instance) {
			continue
		}
		source, target := e.state.Member(g.Holders[0].Node), g.Holders[1].Node
		if e.migrationInFlight(g.Instance) || source != nil && handedOver(source, g.Instance, target) {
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

// handedOver tells whether the newest result of a resource on m is a successful migration to target.
func handedOver(m *cluster.Member, name, target string) bool {
	i := slices.IndexFunc(m.History, func(h cluster.ResourceHistory) bool { return h.ID == name })
	if i < 0 {
		return false
	}
	var last cluster.HistoryEntry
	for _, entry := range m.History[i].Operations {
		if entry.IntervalMS == 0 && entry.CallID > last.CallID {
			last = entry
		}
	}
	return last.Operation == "migrate_to" && last.MigrateTarget == target && !last.Failed()
}
