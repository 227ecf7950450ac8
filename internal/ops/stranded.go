package ops

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// stranded returns the services that last ran on a node in standby, and are down although they
// should run.
func (c *Change) stranded(node string) (services []string) {
	s := c.env.State
	down := slices.DeleteFunc(slices.Clone(s.Agreed().Services()), func(v *cluster.Service) bool {
		return v.Stopped || !slices.Contains(s.Facts.Service(v).LastOn, node)
	})
	if len(down) == 0 || !s.Standby(node) {
		return nil
	}
	plan := c.planWithoutStandby(node)
	for _, v := range down {
		unplaced := func(id string) bool {
			return !slices.ContainsFunc(plan.Placements, func(p cluster.Placement) bool { return p.Resource == id && placed(p, false) })
		}
		// Otherwise the configuration keeps it down, as it does the dependents of a stopped service.
		if behind, _ := s.Behind(v.ID); (behind == nil || !behind.Stopped) && (plan == nil || !slices.ContainsFunc(v.Parts, unplaced)) {
			services = append(services, v.ID)
		}
	}
	return services
}

// planWithoutStandby returns the plan as if a node were not in standby and nothing had failed, or nil
// if that cannot be told.
func (c *Change) planWithoutStandby(node string) *cluster.Plan {
	s := c.env.State
	if m := s.Member(node); m == nil || m.State != cluster.NodeOnline {
		return nil
	}
	cfg := config.Editable(&s.Config)
	config.SetHold(cfg, cluster.Hold{Kind: cluster.HoldStandby, Node: node}, false)
	next, no := s.WithConfig(*cfg).Suppose(c.env.Now,
		cluster.Command{Attribute: &cluster.AttributeChange{Node: node, Name: string(cluster.HoldStandby), Delete: true}},
		cluster.Command{Forget: &cluster.HistoryForget{Failcount: true}})
	if no != nil {
		return nil
	}
	plan, _ := c.env.Schedule(next) // without one, every service that is down counts
	return plan
}
