package health

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/status"
)

// Complete fills in the level and the problems of a status from a daemon of version 0.5 or older,
// which reports only warnings. The rest is found in that daemon's state.
func Complete(s *client.Status, state *cluster.State) {
	f := &facts{View: status.Of(state, &event.Local{Node: s.Node, Leader: s.Leader, Quorate: s.Quorate}, s.Time)}
	var found []problem
	warnings := slices.Clone(s.Warnings)
	for i := range table {
		if k := &table[i]; (k.has(tabled) || k.code == ServiceDown || k.code == partlyStopped) && f.allows(k) {
			found = append(found, k.own(k.find(f))...)
			warnings = slices.DeleteFunc(warnings, func(w client.Warning) bool { return w.Code == k.aliases.warnings })
		}
	}
	if len(s.Nodes) == 0 {
		found = append(found, kindOf(NoState).own(findNoState(&facts{View: f.View, host: warnings}))...)
	}
	r := newReport(f, append(fromWire(warnings), found...))
	s.Level, s.Problems = r.Level, r.Problems
}
