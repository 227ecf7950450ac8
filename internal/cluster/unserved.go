package cluster

import "slices"

// Misplaced is a virtual IP on a node where the clone behind it does not work.
type Misplaced struct{ Address, Node, Clone string }

// PlacedAddresses returns the virtual IPs that serve another service, and whose node the cluster chooses.
func (a *Agreed) PlacedAddresses() []VirtualIP { return a.placedAddresses }

func (a *Agreed) findPlacedAddresses(c *Config) []VirtualIP {
	return slices.DeleteFunc(c.VirtualIPs(), func(ip VirtualIP) bool {
		own, served := a.ServiceOf(ip.ID), a.ServiceOf(ip.Serves)
		servesAnother := served != nil && served != own
		return ip.VRRP || !own.wantsRunning(ip.ID) || !servesAnother
	})
}

// MisplacedAddresses returns the virtual IPs whose node has no working instance of their clone.
// nodesOf returns the nodes on which a service works.
func (s *State) MisplacedAddresses(nodesOf func(*Service) []string) (out []Misplaced) {
	if s.Stop != nil {
		return nil
	}
	a := s.Agreed()
	for _, ip := range a.placedAddresses {
		own, served := a.ServiceOf(ip.ID), a.ServiceOf(ip.Serves)
		if ip.Balance != "" || !served.IsPlainClone() { // a balanced address forwards to other nodes
			continue
		}
		if on := nodesOf(own); len(on) == 1 && s.Member(on[0]) != nil && !slices.Contains(nodesOf(served), on[0]) {
			out = append(out, Misplaced{ip.ID, on[0], served.ID})
		}
	}
	return out
}
