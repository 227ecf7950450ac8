package status

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// allowedByTickets reports what the tickets that are not granted leave to the last resource of a
// path. A rule for the promoted role lets replicas run, unless its loss policy stops them. missing is
// one of those tickets.
func allowedByTickets(s *cluster.State, path []*cluster.Resource) (run, promote bool, missing string) {
	run, promote = true, true
	for _, rule := range s.Config.TicketRules {
		if slices.ContainsFunc(s.Tickets, func(t cluster.Ticket) bool { return t.ID == rule.Ticket && t.Granted && !t.Standby }) {
			continue
		}
		stops := rule.LossPolicy == cluster.LossStop || rule.LossPolicy == cluster.LossFence && !s.Agreed().Fencing
		for _, set := range append(slices.Clip(rule.Sets), cluster.ResourceSet{Resources: []string{rule.Resource}, Role: rule.Role}) {
			if slices.ContainsFunc(path, func(r *cluster.Resource) bool { return slices.Contains(set.Resources, r.ID) }) {
				run, promote = run && !stops && settings.ParseRole(set.Role) == settings.RolePromoted, false
				missing = rule.Ticket
			}
		}
	}
	return run, promote, missing
}
