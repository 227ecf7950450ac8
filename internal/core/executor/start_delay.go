package executor

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// noteRole records when an operation gave the resource its role. A monitor's start delay counts from then.
func (r *resource) noteRole(now event.Time, action string) {
	if slices.Contains([]string{"start", "promote", "demote", "migrate_from"}, action) {
		r.roleSince = now.Mono
	}
}

// addMonitor schedules the first run of a recurring monitor. If that is delayed, the order is answered
// with the known role at once, because an open order would hold up a stop or a move for the whole delay.
func (x *Executor) addMonitor(now event.Time, r *resource, m *recurring) {
	r.recurring = append(r.recurring, m)
	m.due = now.Mono
	first := r.roleSince + m.op.StartDelay()
	if r.roleSince == 0 || first <= now.Mono || r.role < started {
		return
	}
	m.due = first
	if r.role == promoted {
		m.code = cluster.CodePromoted
	}
	if m.order != 0 {
		x.report(now, m.order, m.op, event.Result{Code: m.code})
		m.order = 0
	}
}
