package sim

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// The stateless site of a world: a clone of siteName, and a VRRP address that serves it.
const (
	cloneName   = "w"
	siteName    = "site"
	addressName = "vip"
)

// drawStateless gives some worlds a site. It draws by itself, so the other worlds stay as they were.
func (s *Shape) drawStateless() { s.Stateless = s.rand(40).IntN(5) == 0 }

func statelessResources() []cluster.Resource {
	address := primitive(addressName)
	address.Agent = cluster.VirtualIPAgent
	address.Params = attributes("vip-params", "address", "10.0.0.9/24", cluster.TakeoverParam, cluster.TakeoverVRRP, cluster.ServesParam, cloneName)
	return []cluster.Resource{
		{ID: cloneName, Kind: cluster.Clone, Meta: attributes("w-meta", "stateless", "true"), Children: []cluster.Resource{primitive(siteName)}},
		address,
	}
}

// fenceAddress changes the site's address to takeover = "fence".
func fenceAddress(c *cluster.Config) {
	c.FindResource(addressName).Params = attributes("vip-params", "address", "10.0.0.9/24")
}

// elect stands in for VRRP, whose protocol has its own tests. A speaker is fit while its daemon runs
// beside the site, and holds the address unless it hears a fit one that ranks before it.
func (w *World) elect() {
	fit := func(h *Host) bool {
		return h.power && h.answers() && h.agents.active[addressName] != nil && h.agents.active[siteName] != nil
	}
	rank := map[*Host]int{}
	for _, h := range w.hosts {
		rank[h] = h.rank()
	}
	for _, h := range w.hosts {
		wins := func(o *Host) bool { return rank[o] < rank[h] && fit(o) && w.net.reaches(o, h) }
		h.holds = fit(h) && !slices.ContainsFunc(w.hosts, wins)
		if h.answers() && h.holds != h.daemon.holds {
			h.daemon.holds = h.holds
			w.count("address changed hands")
			h.daemonStep(event.AddressHeld{Resource: addressName, Holds: h.holds})
		}
		if w.common.overloaded && h.holdsAddress() {
			h.busyUntil = w.now + 8*time.Second
		}
	}
	if w.shape.Admin != nil {
		w.watchTraffic()
	}
	w.after(300*time.Millisecond, w.elect)
}

// rank is lowest for the winner. In an administered world degraded speakers come last, and no other is preempted.
func (h *Host) rank() int {
	rank, step := h.index, len(h.w.hosts)
	if h.w.shape.Admin == nil {
		return rank
	}
	if !h.holds {
		rank += step
	}
	if !h.keepsTraffic() || h.suffers(gatewayLost, claimFails) {
		rank += 2 * step
	}
	return rank
}

// holders returns the hosts that hold the address, in the form of World.roles.
func (w *World) holders() map[string]bool {
	holders := map[string]bool{}
	for _, h := range w.hosts {
		if h.holds {
			holders[h.name] = false
		}
	}
	return holders
}

// grantedAsStateless tells whether all grants of a resource are those of stateless instances.
// Several remain for a moment after it has ceased to be stateless.
func (w *World) grantedAsStateless(s *cluster.State, resource string) bool {
	next, was := w.statelessGrants[resource]
	return was && !slices.ContainsFunc(s.Grants, func(g cluster.Grant) bool { return g.Instance == resource && g.ID >= next })
}

// stateful returns truth.Agreed.Stateful for a state.
func stateful(s *cluster.State) (services map[string]bool) {
	for _, name := range []string{siteName, addressName} {
		if v := s.Agreed().ServiceOf(name); v != nil && !v.Stateless {
			if services == nil {
				services = map[string]bool{}
			}
			services[name] = v.Kind != cluster.Clone
		}
	}
	return services
}
