package ops

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/settings"
)

// stranded returns the services that last ran on a node in standby, and are down although they
// should run.
func stranded(s *cluster.State, node string) (services []string) {
	if !s.Standby(node) {
		return nil
	}
	stopped := stoppedOnPurpose(s)
	for _, v := range s.Agreed().Services() {
		if behind, _ := s.Behind(v.ID); !stopped[v] && !stopped[behind] && slices.Contains(s.Facts.Service(v).LastOn, node) {
			services = append(services, v.ID)
		}
	}
	return services
}

// stoppedOnPurpose returns the services whose target role is stopped, and those that a mandatory order
// or colocation stops with a stopped resource.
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
			if !v.Stopped && slices.Contains(v.Parts, r.ID) {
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
