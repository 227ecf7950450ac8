package health

import (
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

// planned reports whether a primitive is down only for a start, move or restart that is under way
// and that no failure has caused. The timeouts of the operations bound how long that lasts.
func (c *causes) planned(p status.Primitive) bool {
	isBroken := func(i client.Instance) bool { return status.Describe(i).Broken() }
	if slices.ContainsFunc(p.On, isBroken) || p.State == "unknown" || c.State.FormatInUse() < cluster.FormatChronicle {
		return false
	}
	neverServed := c.State.Facts.Service(c.State.Agreed().ServiceOf(p.ID)).State == ""
	if downUnplanned(c.State, p.ID) || neverServed && c.failed[p.Service] != nil {
		return false
	}
	if c.underWay == nil {
		c.underWay = c.servicesUnderWay()
	}
	return c.underWay[p.Service]
}

// servicesUnderWay returns the services that are being started, stopped, moved or restarted, and those
// that are ordered after one of them.
func (c *causes) servicesUnderWay() map[string]bool {
	found := map[string]bool{}
	var add func(service string)
	successors := c.successors()
	add = func(service string) {
		if service != "" && !found[service] {
			found[service] = true
			for _, next := range successors[service] {
				add(next)
			}
		}
	}
	for _, id := range c.OrderedToStop() {
		add(c.serviceOf(id))
	}
	if c.mayHoldUp() {
		return found
	}
	for service := range c.starting {
		add(service)
	}
	for _, m := range c.Moves {
		add(c.serviceOf(m.Resource))
	}
	for _, r := range c.Restarts {
		if r.Step != cluster.RestartWaiting {
			add(c.serviceOf(r.Resource))
		}
	}
	for _, x := range c.State.Rollouts {
		if x.New { // it waits for its first pull
			add(c.serviceOf(x.Resource))
		}
	}
	change := c.lastChange()
	removing := slices.ContainsFunc(c.OrderedToStop(), func(id string) bool { return c.State.Config.FindResource(id) == nil })
	justChanged := removing || change != nil && c.Time.Sub(change.Time) < probeTime // probes may wait for a removal
	for _, p := range c.Primitives {
		if p.Wanted && (slices.ContainsFunc(p.On, c.beingDrained) || justChanged && !p.Up() && c.awaitsProbe(p)) {
			add(p.Service)
		}
	}
	return found
}

// probeTime is how long after a change of the configuration a missing probe counts as under way.
// Some resources are never probed on some nodes.
const probeTime = 20 * time.Second

// awaitsProbe reports whether a primitive cannot start yet because a node has not looked for it.
func (c *causes) awaitsProbe(p status.Primitive) bool {
	for i := range c.State.Members {
		if m := &c.State.Members[i]; m.State == cluster.NodeOnline && !c.State.IsWitness(m) && c.State.Unprobed(m, p.ID) {
			return true
		}
	}
	return false
}

// mayHoldUp reports whether a start may have to wait for something that no timeout bounds.
func (c *causes) mayHoldUp() bool {
	for i := range c.State.Members {
		m := &c.State.Members[i]
		if m.State == cluster.NodeLost && !c.Nodes[i].Bypassed || m.State == cluster.NodeJoining || m.Cut || m.Detached || c.Nodes[i].Maintenance || c.NeedsFencing(m.Name) {
			return true
		}
	}
	return len(c.Fencings) > 0 || c.StalledDisks() != nil || slices.ContainsFunc(c.Primitives, func(p status.Primitive) bool { return p.State == "blocked" })
}

// beingDrained reports whether an instance is about to be stopped because its node is in standby or shuts down.
func (c *causes) beingDrained(i client.Instance) bool {
	n := c.Member(i.Node)
	return !status.Describe(i).Broken() && !n.Maintenance && (n.Standby || c.State.Member(i.Node).State == cluster.NodeLeaving)
}

// successors returns, by service, the services that an ordering constraint starts after it.
func (c *causes) successors() map[string][]string {
	after := map[string][]string{}
	link := func(first, then string) {
		after[c.serviceOf(first)] = append(after[c.serviceOf(first)], c.serviceOf(then))
	}
	for _, o := range c.State.Config.Orders {
		link(o.First, o.Then)
		var earlier []string
		for _, set := range o.Sets {
			for _, id := range set.Resources {
				for _, first := range earlier {
					link(first, id)
				}
				earlier = append(earlier, id)
			}
		}
	}
	return after
}

// downUnplanned reports whether the service of a resource is down, and not known to be so on purpose.
// The history can thus excuse an outage, but its loss hides none.
func downUnplanned(s *cluster.State, id string) bool {
	v := s.Agreed().ServiceOf(id)
	return s.Facts.Service(v).Down() && s.Chronicle.Service(v).Now().State != cluster.SpanPlanned
}
