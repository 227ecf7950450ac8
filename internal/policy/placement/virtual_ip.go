package placement

import (
	"slices"
	"strconv"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/fitness"
)

// The scores of the nodes that a virtual IP prefers. They outweigh any usual stickiness or
// location, but not a move. They are positive, so an address stays if no node has them.
const (
	tieScore     = 20_000
	peersScore   = 25_000
	runningScore = 50_000
	healthScore  = 100_000
	gatewayScore = 200_000
	claimScore   = gatewayScore // either outweighs all the others together
)

// placeVirtualIPs adds the constraints that keep each address with what it serves, and where its
// clients reach it. VRRP decides that by itself.
func placeVirtualIPs(s *cluster.State, c *cluster.Config) {
	if s.FormatInUse() < cluster.FormatChecks {
		return
	}
	table := fitness.In(s)
	for _, ip := range c.VirtualIPs() {
		if ip.VRRP {
			continue
		}
		prefer(s, c, ip.ID, "reaches-gateway", gatewayScore, func(m *cluster.Member) bool { return !m.LostGateway(ip.ID) })
		prefer(s, c, ip.ID, "reaches-peers", peersScore, func(m *cluster.Member) bool { return !s.LostPeers(m, ip.ID) })
		leaveFailedClaims(s, c, ip)
		served := s.Agreed().ServiceOf(ip.Serves)
		if served == nil {
			placeReadAddress(s, c, ip.ID)
			continue
		}
		with := cluster.Colocation{ID: ip.ID + "-serves-" + ip.Serves, Resource: ip.ID, With: ip.Serves, Score: cluster.Infinity}
		// The order is optional, so that a restart of the service leaves the address up.
		after := cluster.Order{ID: ip.ID + "-after-" + ip.Serves, First: ip.Serves, Then: ip.ID, ThenAction: "start", Kind: "Optional"}
		switch {
		case served.Promotable:
			with.WithRole, after.FirstAction = settings.RolePromoted.String(), "promote"
		case served.Kind == cluster.Clone:
			with.Influence = "false" // another instance can have it; a single one has to follow it
			// The order would wait for the start of every instance, which may take minutes.
			if preferReadyInstances(s, table, c, ip.ID, served) {
				after.FirstAction, after.ThenAction, after.Symmetrical = "stop", "stop", "false"
				after.First, after.Then = after.Then, after.First
			}
		}
		c.Colocations = append(slices.Clip(c.Colocations), with)
		if slices.ContainsFunc(served.Parts, s.Agreed().IsReplicated) {
			c.Orders = append(slices.Clip(c.Orders), followPrimary(ip)...)
			continue
		}
		// No stop of a stateless instance waits for the fencing of the address's holder (SAFETY.md#stateless-resources).
		if served.Stateless && onLostNode(s, ip.ID) {
			if after.FirstAction == "stop" {
				continue
			}
			after.Symmetrical = "false"
		}
		// The move of a balanced address must not wait for a drain.
		if ip.Balance == "" && !slices.ContainsFunc(c.Orders, func(o cluster.Order) bool {
			return s.Agreed().ServiceOf(o.First) == s.Agreed().ServiceOf(ip.ID) && s.Agreed().ServiceOf(o.Then) == served
		}) {
			c.Orders = append(slices.Clip(c.Orders), after)
		}
	}
}

func onLostNode(s *cluster.State, id string) bool {
	return slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return m.State == cluster.NodeLost && m.MayRun(id) })
}

// preferReadyInstances steers an address to the instances of a clone that work now. It reports
// whether it has, so that the address need not wait for the others.
func preferReadyInstances(s *cluster.State, table *fitness.Table, c *cluster.Config, address string, served *cluster.Service) bool {
	healthy := func(m *cluster.Member) bool { return !table.Yields(served, address, m) }
	ties := func(m *cluster.Member) bool { return table.Ties(served, address, m) }
	ready := func(m *cluster.Member) bool { return s.ServesAll(m, served.Parts) || ties(m) }
	keeps := func(m *cluster.Member) bool { return ties(m) && cluster.InstanceOn(s, m, address).Serves() }
	if slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return keeps(&m) }) {
		prefer(s, c, address, "no-better-node", tieScore, keeps)
	}
	if prefer(s, c, address, "healthy", healthScore, healthy) {
		prefer(s, c, address, "running", runningScore, ready)
		return true
	}
	// On their first start, addresses go where the configuration wants them, and not all to the fastest node.
	own := s.Agreed().ServiceOf(address)
	if f := s.Facts.Service(own); !f.Serving() && !f.Down() {
		return false
	}
	eligible := func(m *cluster.Member) bool {
		return m.State == cluster.NodeOnline && !s.IsWitness(m) && !table.Faults(own, m.Name).Unfit() && !s.Vacates(m.Name, address) && !s.Vacates(m.Name, served.Parts[0])
	}
	if !slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return eligible(&m) && ready(&m) }) {
		return false
	}
	// This chooses where the address goes. It is no reason to leave its holder.
	good := func(m *cluster.Member) bool {
		return eligible(m) && ready(m) || cluster.InstanceOn(s, m, address).Serves() && !table.Faults(own, m.Name).Diverts()
	}
	// No score outweighs INFINITY, so a preference for a node counts only once its instance is ready.
	c.Locations = slices.Clone(c.Locations)
	for i, l := range c.Locations {
		if m := s.Member(l.Node); m != nil && !ready(m) && !good(m) && !l.Ranks && settings.ScoreOr(l.Score, 0) > 0 && s.Agreed().ServiceOf(l.Resource) == own {
			c.Locations[i].Score = "0"
		}
	}
	return prefer(s, c, address, "running", runningScore, good)
}

// AttractsAddress reports whether a plan starts an instance of a clone that a virtual IP may prefer afterwards.
func AttractsAddress(s *cluster.State, plan *cluster.Plan) bool {
	served := map[*cluster.Service]bool{}
	for _, ip := range s.Config.VirtualIPs() {
		if v := s.Agreed().ServiceOf(ip.Serves); !ip.VRRP && v.IsPlainClone() {
			served[v] = true
		}
	}
	return len(served) > 0 && slices.ContainsFunc(plan.Actions, func(a cluster.Action) bool {
		return a.Kind == cluster.ActionStart && served[s.Agreed().ServiceOf(a.Resource)]
	})
}

// prefer gives a resource a score on the good members that may run it, if any is bad.
func prefer(s *cluster.State, c *cluster.Config, id, why string, score int, good func(*cluster.Member) bool) (bad bool) {
	var locations []cluster.Location
	for i := range s.Members {
		if m := &s.Members[i]; !good(m) {
			bad = true
		} else if !s.IsWitness(m) {
			locations = append(locations, cluster.Location{ID: id + "-" + why + "-" + m.Name, Resource: id, Node: m.Name, Score: strconv.Itoa(score), Ranks: true})
		}
	}
	if bad {
		c.Locations = append(slices.Clip(c.Locations), locations...)
	}
	return bad
}
