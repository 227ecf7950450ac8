package ops

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/settings"
)

// stranded returns the services that are down although they should run, if a node is in standby.
// Where they last ran does not matter: a takeover can succeed and fail a moment later.
func stranded(s *cluster.State, node string) (services []string) {
	if !s.Standby(node) {
		return nil
	}
	stopped := stoppedOnPurpose(s)
	for _, v := range s.Agreed().Services() {
		if behind, _ := s.Behind(v.ID); !stopped[v] && !stopped[behind] && s.Facts.Service(v).Down() {
			services = append(services, v.ID)
		}
	}
	return services
}

// stoppedOnPurpose returns the services whose target role is stopped or whose ticket is elsewhere, and
// those that a mandatory order or colocation stops with such a resource.
func stoppedOnPurpose(s *cluster.State) map[*cluster.Service]bool {
	c := s.Config
	c.Orders = slices.DeleteFunc(slices.Clone(c.Orders), func(o cluster.Order) bool { return strings.EqualFold(o.Kind, "Optional") || o.Score == "0" })
	for _, k := range c.Colocations {
		if settings.ScoreOr(k.Score, 0) >= settings.Infinity {
			c.Orders = append(c.Orders, cluster.Order{First: k.With, Then: k.Resource})
		}
	}
	dependents, stopped := c.Dependents(), map[*cluster.Service]bool{}
	for _, v := range s.Agreed().Services() {
		for _, r := range c.FindResource(v.ID).Primitives() {
			if !v.Stopped && slices.Contains(v.Parts, r.ID) && !lacksTicket(s, r.ID) {
				continue
			}
			for _, id := range append(dependents(r.ID), r.ID) {
				if other := s.Agreed().ServiceOf(id); other != nil && slices.Contains(other.Parts, id) {
					stopped[other] = true
				}
			}
		}
	}
	return stopped
}

// lacksTicket reports whether a primitive depends on a ticket that is revoked or in standby.
func lacksTicket(s *cluster.State, id string) bool {
	covers := func(name string) bool {
		r := s.Config.FindResource(name)
		return r != nil && r.Contains(id)
	}
	return slices.ContainsFunc(s.Config.TicketRules, func(rule cluster.TicketRule) bool {
		held := slices.ContainsFunc(s.Tickets, func(t cluster.Ticket) bool { return t.ID == rule.Ticket && t.Granted && !t.Standby })
		return !held && (covers(rule.Resource) || slices.ContainsFunc(rule.Sets, func(set cluster.ResourceSet) bool { return slices.ContainsFunc(set.Resources, covers) }))
	})
}
