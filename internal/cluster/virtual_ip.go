package cluster

import (
	"slices"
	"strconv"

	"linuxha/internal/settings"
)

// gatewayPrefix begins the transient attribute by which a node says that the gateway of the
// virtual IP whose id follows answers other nodes, but not itself. Its value is the gateway.
const gatewayPrefix = "#no-gateway-"

// The scores of the nodes that a virtual IP prefers. They outweigh any usual stickiness or
// location, but not a move. They are positive, so an address stays if no node has them.
const (
	peersScore   = 25_000
	runningScore = 50_000
	healthScore  = 100_000
	gatewayScore = 200_000
)

// LostGateways returns the gateways that m does not reach, by the id of their virtual IP.
func (m *Member) LostGateways() []NVPair { return m.prefixed(gatewayPrefix) }

// SetLostGateways returns the commands after which LostGateways returns these.
func (m *Member) SetLostGateways(gateways map[string]string) []Command {
	return m.setPrefixed(gatewayPrefix, gateways)
}

// LostItsClients reports whether only the other nodes reach the network of a virtual IP.
func (s *State) LostItsClients(m *Member, id string) bool {
	return m.lostGateway(id) || s.lostPeers(m, id)
}

func (m *Member) lostGateway(id string) bool { return m.Attribute(gatewayPrefix+id) != "" }

func (s *State) lostPeers(m *Member, id string) bool { return s.IsolatedBy(m, id) > 1 }

// FailsBehind reports whether a check fails on m, of the service that a virtual IP serves.
func (s *State) FailsBehind(m *Member, id string) bool {
	served, _ := s.Behind(id)
	return served != nil && s.withdrawn(m, served.Parts)
}

func (s *State) withdrawn(m *Member, parts []string) bool {
	return slices.ContainsFunc(parts, func(id string) bool { return s.Finding(m, id).Withdrawn() })
}

// RunsBehindLostGateway reports whether m has lost the gateway of a virtual IP that is part of a service, or serves it.
func (s *State) RunsBehindLostGateway(m *Member, v *Service) bool {
	return slices.ContainsFunc(m.LostGateways(), func(lost NVPair) bool {
		r := s.Config.FindResource(lost.Name)
		return r != nil && (s.Agreed().ServiceOf(r.ID) == v || s.Agreed().ServiceOf(s.Config.Param(r, ServesParam)) == v)
	})
}

// runsCutOff tells whether a primitive runs on a node that has lost the gateway of a virtual IP,
// and has to move with that address.
func (s *State) runsCutOff(id string) bool {
	v := s.Agreed().ServiceOf(id)
	return v != nil && slices.ContainsFunc(s.Members, func(m Member) bool { return s.RunsBehindLostGateway(&m, v) && s.Presence(&m, id) != Absent })
}

// VirtualIP is a resource of the agent ha:ip, with its unconditional parameters.
type VirtualIP struct {
	ID                             string
	Address, Link, Serves, Gateway string
	Balance, Drain                 string
	VRRP                           bool
}

// VirtualIPs returns those of the configuration, in its order.
func (c *Config) VirtualIPs() (out []VirtualIP) {
	c.eachPath(func(path []*Resource) {
		r := path[len(path)-1]
		if r.Agent != VirtualIPAgent && r.Template == "" {
			return
		}
		if agent, _ := c.FenceParams(r); agent == VirtualIPAgent {
			param := func(name string) string { return c.Param(r, name) }
			out = append(out, VirtualIP{r.ID, param("address"), param("link"), param(ServesParam), param("gateway"), param(BalanceParam), param(DrainParam), c.UsesVRRP(r)})
		}
	})
	return out
}

// placeVirtualIPs adds the constraints that keep each address with what it serves, and where its
// clients reach it. VRRP decides that by itself.
func (s *State) placeVirtualIPs(c *Config) {
	if s.FormatInUse() < FormatChecks {
		return
	}
	for _, ip := range c.VirtualIPs() {
		if ip.VRRP {
			continue
		}
		s.prefer(c, ip.ID, "reaches-gateway", gatewayScore, func(m *Member) bool { return !m.lostGateway(ip.ID) })
		s.prefer(c, ip.ID, "reaches-peers", peersScore, func(m *Member) bool { return !s.lostPeers(m, ip.ID) })
		served := s.Agreed().ServiceOf(ip.Serves)
		if served == nil {
			s.placeReadAddress(c, ip.ID)
			continue
		}
		with := Colocation{ID: ip.ID + "-serves-" + ip.Serves, Resource: ip.ID, With: ip.Serves, Score: Infinity}
		// The order is optional, so that a restart of the service leaves the address up.
		after := Order{ID: ip.ID + "-after-" + ip.Serves, First: ip.Serves, Then: ip.ID, ThenAction: "start", Kind: "Optional"}
		switch {
		case served.Promotable:
			with.WithRole, after.FirstAction = settings.RolePromoted.String(), "promote"
		case served.Kind == Clone:
			with.Influence = "false" // another instance can have it; a single one has to follow it
			// The order would wait for the start of every instance, which may take minutes.
			if s.preferReadyInstances(c, ip.ID, served) {
				after.FirstAction, after.ThenAction, after.Symmetrical = "stop", "stop", "false"
				after.First, after.Then = after.Then, after.First
			}
		}
		c.Colocations = append(slices.Clip(c.Colocations), with)
		if slices.ContainsFunc(served.Parts, s.Agreed().IsReplicated) {
			c.Orders = append(slices.Clip(c.Orders), followPrimary(ip)...)
			continue
		}
		// The move of a balanced address must not wait for a drain.
		if ip.Balance == "" && !slices.ContainsFunc(c.Orders, func(o Order) bool {
			return s.Agreed().ServiceOf(o.First) == s.Agreed().ServiceOf(ip.ID) && s.Agreed().ServiceOf(o.Then) == served
		}) {
			c.Orders = append(slices.Clip(c.Orders), after)
		}
	}
}

// preferReadyInstances steers an address to the instances of a clone that work now. It reports
// whether it has, so that the address need not wait for the others.
func (s *State) preferReadyInstances(c *Config, address string, served *Service) bool {
	ready := func(m *Member) bool { return s.ServesAll(m, served.Parts) }
	if s.prefer(c, address, "healthy", healthScore, func(m *Member) bool { return !s.withdrawn(m, served.Parts) }) {
		s.prefer(c, address, "running", runningScore, ready)
		return true
	}
	// On their first start, addresses go where the configuration wants them, and not all to the fastest node.
	own := s.Agreed().ServiceOf(address)
	if f := s.Facts.Service(own); !f.Serving() && !f.Down() {
		return false
	}
	eligible := func(m *Member) bool {
		return m.State == NodeOnline && !s.IsWitness(m) && !s.LostItsClients(m, address) && !s.Vacates(m.Name, address) && !s.Vacates(m.Name, served.Parts[0])
	}
	if !slices.ContainsFunc(s.Members, func(m Member) bool { return eligible(&m) && ready(&m) }) {
		return false
	}
	// This chooses where the address goes. It is no reason to leave its holder.
	good := func(m *Member) bool {
		return eligible(m) && ready(m) || s.Presence(m, address) != Absent && !s.LostItsClients(m, address)
	}
	// No score outweighs INFINITY, so a preference for a node counts only once its instance is ready.
	c.Locations = slices.Clone(c.Locations)
	for i, l := range c.Locations {
		if m := s.Member(l.Node); m != nil && !ready(m) && !good(m) && !l.Ranks && settings.ScoreOr(l.Score, 0) > 0 && s.Agreed().ServiceOf(l.Resource) == own {
			c.Locations[i].Score = "0"
		}
	}
	return s.prefer(c, address, "running", runningScore, good)
}

// AttractsAddress reports whether a plan starts an instance of a clone that a virtual IP may prefer afterwards.
func (s *State) AttractsAddress(plan *Plan) bool {
	served := map[*Service]bool{}
	for _, ip := range s.Config.VirtualIPs() {
		if v := s.Agreed().ServiceOf(ip.Serves); !ip.VRRP && v.IsPlainClone() {
			served[v] = true
		}
	}
	return len(served) > 0 && slices.ContainsFunc(plan.Actions, func(a Action) bool {
		return a.Kind == ActionStart && served[s.Agreed().ServiceOf(a.Resource)]
	})
}

// prefer gives a resource a score on the good members that may run it, if any is bad.
func (s *State) prefer(c *Config, id, why string, score int, good func(*Member) bool) (bad bool) {
	var locations []Location
	for i := range s.Members {
		if m := &s.Members[i]; !good(m) {
			bad = true
		} else if !s.IsWitness(m) {
			locations = append(locations, Location{ID: id + "-" + why + "-" + m.Name, Resource: id, Node: m.Name, Score: strconv.Itoa(score), Ranks: true})
		}
	}
	if bad {
		c.Locations = append(slices.Clip(c.Locations), locations...)
	}
	return bad
}
