package ops

import (
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/panics"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// outages returns the services that are down although they should run.
func outages(s *cluster.State, now time.Time) (services []string) {
	down := slices.DeleteFunc(slices.Clone(s.Agreed().Services()), func(v *cluster.Service) bool { return !s.Facts.Service(v).Down() })
	if len(down) == 0 {
		return nil
	}
	stopped := stoppedOnPurpose(s, now)
	for _, v := range down {
		if behind, _ := s.Behind(v.ID); !stopped[v] && !stopped[behind] {
			services = append(services, v.ID)
		}
	}
	return services
}

// stranded returns those of the services that last ran on a node in standby.
func stranded(s *cluster.State, node string, down []string) (services []string) {
	for _, id := range down {
		if s.Standby(node) && slices.Contains(s.Facts.Service(s.Agreed().ServiceOf(id)).LastOn, node) {
			services = append(services, id)
		}
	}
	return services
}

// stoppedOnPurpose returns the services that the configuration lets run nowhere, and those that stop with them.
func stoppedOnPurpose(s *cluster.State, now time.Time) map[*cluster.Service]bool {
	ideal, err := planWithoutFaults(s, now)
	return stoppedWith(s, func(id string) bool { return err == nil && len(plannedOn(ideal, id)) == 0 })
}

// stoppedOnRequest returns the services that have been stopped, or have lost their ticket, and those that
// stop with them. Constraints that leave a service no node are no such request: they may be a mistake.
func stoppedOnRequest(s *cluster.State, now time.Time) map[*cluster.Service]bool {
	stopsAll := s.Config.At(now).Cluster().StopAll
	return stoppedWith(s, func(id string) bool {
		return stopsAll || slices.ContainsFunc(s.Config.TicketRules, func(rule cluster.TicketRule) bool {
			isHeld := func(t cluster.Ticket) bool { return t.ID == rule.Ticket && t.Granted && !t.Standby }
			r := s.Config.FindResource(rule.Resource)
			return r != nil && r.Contains(id) && !slices.ContainsFunc(s.Tickets, isHeld)
		})
	})
}

// stoppedWith returns the services of the primitives that are stopped by their target role or that
// isIdle selects, and those that a mandatory order or colocation stops with such a primitive.
func stoppedWith(s *cluster.State, isIdle func(id string) bool) map[*cluster.Service]bool {
	c := s.Config
	c.Orders = slices.DeleteFunc(slices.Clone(c.Orders), func(o cluster.Order) bool { return strings.EqualFold(o.Kind, "Optional") || o.Score == "0" })
	for _, k := range c.Colocations {
		if settings.ScoreOr(k.Score, 0) >= settings.Infinity {
			c.Orders = append(c.Orders, cluster.Order{First: k.With, Then: k.Resource})
		}
	}
	for _, ip := range c.VirtualIPs() {
		if ip.Serves != "" {
			c.Orders = append(c.Orders, cluster.Order{First: ip.Serves, Then: ip.ID})
		}
	}
	dependents, stopped := c.Dependents(), map[*cluster.Service]bool{}
	for _, v := range s.Agreed().Services() {
		for _, r := range c.FindResource(v.ID).Primitives() {
			if !v.Stopped && slices.Contains(v.Parts, r.ID) && !isIdle(r.ID) {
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

// planWithoutFaults places the resources as if every node were online, empty and free of failures.
// Only bans, rules, tickets and other settings can keep one stopped there.
func planWithoutFaults(s *cluster.State, now time.Time) (_ *cluster.Plan, err error) {
	defer panics.Recover(&err)
	cleaned, _ := s.Suppose(now, cluster.Command{Forget: &cluster.HistoryForget{Failcount: true}})
	ideal, cfg := &cluster.State{Format: s.Format, Tickets: s.Tickets}, config.Editable(&s.Config)
	excludes := func(p cluster.NVPair) bool { return p.Name == config.Standby || strings.HasPrefix(p.Name, "#health") }
	for _, m := range cleaned.Members {
		config.SetHold(cfg, cluster.Hold{Kind: cluster.HoldStandby, Node: m.Name}, false)
		ideal.Members = append(ideal.Members, cluster.Member{
			Name: m.Name, Witness: s.IsWitness(&m), State: cluster.NodeOnline, Reported: true, Attributes: slices.DeleteFunc(slices.Clone(m.Attributes), excludes),
		})
	}
	ideal = ideal.WithConfig(*cfg)
	status, input := placement.Status(ideal, now), placement.OfflineConfig(cfg)
	status.Quorate, status.SoftBans, status.StartBans = true, nil, nil
	input.Nodes = placement.Config(ideal).Nodes
	return scheduler.Schedule(input, status, now, scheduler.Options{})
}
