package cluster

import (
	"slices"
	"strings"
)

// RoutesParam is the parameter of ha:ip that lists the routes which the holder has with the address.
const RoutesParam = "routes"

// NoRoute stands for the gateway of a node whose default route has vanished.
const NoRoute = "(no default route)"

// LostGateways returns the gateways that m does not reach, by the id of their virtual IP.
func (m *Member) LostGateways() []NVPair {
	var lost []NVPair
	for _, id := range gatewayReport.keys(m) {
		lost = append(lost, NVPair{Name: id, Value: gatewayReport.Get(m, id)})
	}
	return lost
}

// SetLostGateways returns the commands after which LostGateways returns these.
func (m *Member) SetLostGateways(gateways map[string]string) []Command {
	return gatewayReport.replace(m, gateways)
}

// LostItsClients reports whether only the other nodes reach the network of a virtual IP.
func (s *State) LostItsClients(m *Member, id string) bool {
	return m.LostGateway(id) || s.LostPeers(m, id)
}

// LostGateway reports whether m does not reach the gateway of a virtual IP.
func (m *Member) LostGateway(id string) bool { return gatewayReport.Has(m, id) }

// LostPeers reports whether several nodes, and all that try, fail to reach m on the network of a virtual IP.
func (s *State) LostPeers(m *Member, id string) bool { return s.IsolatedBy(m, id) > 1 }

// FailsBehind reports whether the service behind a virtual IP fails a check on m, and serves no page there.
func (s *State) FailsBehind(m *Member, id string) bool {
	served, _ := s.Behind(id)
	fails := func(part string) bool { return InstanceOn(s, m, part).PassesNoPage() }
	return served != nil && slices.ContainsFunc(served.Parts, fails)
}

// Withdrawn reports whether a check of any of these primitives fails on m, or has yet to pass.
func (s *State) Withdrawn(m *Member, parts []string) bool {
	return slices.ContainsFunc(parts, func(id string) bool { return s.Finding(m, id).Withdrawn() })
}

// RunsBehindLostGateway reports whether m has lost the gateway of a virtual IP that is part of a service, or serves it.
func (s *State) RunsBehindLostGateway(m *Member, v *Service) bool {
	return slices.ContainsFunc(m.LostGateways(), func(lost NVPair) bool {
		r := s.Config.FindResource(lost.Name)
		return r != nil && (s.Agreed().ServiceOf(r.ID) == v || s.Agreed().ServiceOf(s.Config.Param(r, ServesParam)) == v)
	})
}

// VirtualIP is a resource of the agent ha:ip, with its unconditional parameters.
type VirtualIP struct {
	ID                             string
	Address, Link, Serves, Gateway string
	Balance, Drain                 string
	VRRP, Claimed                  bool
}

// IsAddressAgent reports whether an agent manages an IP address.
func IsAddressAgent(a Agent) bool { return a == VirtualIPAgent || strings.HasPrefix(a.Type, "IPaddr") }

// VirtualIPs returns those of the configuration, in its order.
func (c *Config) VirtualIPs() (out []VirtualIP) {
	c.EachPath(func(path []*Resource) {
		r := path[len(path)-1]
		if r.Agent != VirtualIPAgent && r.Template == "" {
			return
		}
		if agent, _ := c.ParamsOf(r); agent == VirtualIPAgent {
			param := func(name string) string { return c.Param(r, name) }
			out = append(out, VirtualIP{r.ID, param("address"), param("link"), param(ServesParam), param("gateway"), param(BalanceParam), param(DrainParam), c.UsesVRRP(r), param(ClaimParam) != ""})
		}
	})
	return out
}

// VirtualIPsOf returns the virtual IPs that are members of a service, serve it, or are colocated with it.
func VirtualIPsOf(cfg *Config, service *Resource) []VirtualIP {
	return slices.DeleteFunc(cfg.VirtualIPs(), func(ip VirtualIP) bool {
		colocated := slices.ContainsFunc(cfg.Colocations, func(c Colocation) bool {
			followsService := c.Resource == ip.ID && service.Contains(c.With)
			leadsService := c.With == ip.ID && service.Contains(c.Resource)
			return c.Score == Infinity && (followsService || leadsService)
		})
		return !service.Contains(ip.ID) && !service.Contains(ip.Serves) && !colocated
	})
}

// IsFrontEnd reports whether clients use whichever instance of a service works.
func IsFrontEnd(s *State, v *Service) bool {
	serves := func(ip VirtualIP) bool { return s.Agreed().ServiceOf(ip.Serves) == v }
	if v != nil && v.Stateless {
		return true
	}
	return v.IsPlainClone() && slices.ContainsFunc(s.Config.VirtualIPs(), serves)
}
