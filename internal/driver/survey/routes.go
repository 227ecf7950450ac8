package survey

import (
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
)

const (
	// vanishAfter outlasts the replacement of a route, and its removal from all nodes at once.
	vanishAfter = 2 * time.Second
	// routedAfter keeps an address from moving when routes return to one node a moment earlier.
	routedAfter = 3 * time.Second
)

// route is the default route of a virtual IP's interface, once that has had one.
type route struct {
	device string
	state  routeState
	since  time.Time
}

type routeState int

const (
	neverRouted routeState = iota
	routed
	unplugged // the address's own monitor deals with that
	vanished
)

// next returns the route after a look at the interface.
func (r route) next(t Target, u uplink, now time.Time) route {
	state := vanished
	switch {
	case t.Gateway.IsValid():
		return route{}
	case u.carrier && u.hasGateway():
		state, r.device = routed, t.Interface
	case r.state == neverRouted || t.Interface != "" && t.Interface != r.device:
		return route{}
	case !u.carrier:
		state = unplugged
	}
	if state != r.state {
		r.state, r.since = state, now
	}
	return r
}

// Unrouted returns the virtual IPs whose interface has lost its default route.
func (g *Gateways) Unrouted() (ids []string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for id, r := range g.routes {
		if r.state == vanished && (g.targets[id].WasLost || time.Since(r.since) >= vanishAfter) {
			ids = append(ids, id)
		}
	}
	return ids
}

// Routed returns those of the virtual IPs that have had a default route for a while. Its gateway
// may ignore pings, but is not lost.
func (g *Gateways) Routed(ids []string) []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return g.routes[id].state != routed || time.Since(g.routes[id].since) < routedAfter || g.records[g.of[id]].Lost()
	})
}

// Rerouted reports whether Locate may find other default routes than at the last call. It looks up
// the route to a documentation address, which is much cheaper than listing the tables.
func (g *Gateways) Rerouted() (changed bool) {
	hops := map[netip.Addr]string{}
	for id, r := range g.routes { // only Locate writes them, on this goroutine
		far := netip.MustParseAddr("203.0.113.1")
		if g.of[id].Address.Is6() {
			far = netip.MustParseAddr("3fff::1")
		}
		if _, known := hops[far]; r.state == routed && !known {
			hops[far] = nextHop(far)
		}
		changed = changed || r.state != routed || hops[far] != g.hops[far]
	}
	g.hops = hops
	return changed
}

func nextHop(to netip.Addr) string {
	routes, err := netlink.RouteGet(to.AsSlice())
	if err != nil || len(routes) == 0 {
		return "unreachable"
	}
	return routes[0].Gw.String()
}
