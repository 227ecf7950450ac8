package survey

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const (
	// vanishAfter outlasts the replacement of a route, and its removal from all nodes at once.
	vanishAfter = 2 * time.Second
	// routedAfter keeps an address from moving when routes return to one node a moment earlier.
	routedAfter = 3 * time.Second
)

// route is the host's own default route for a target's interface and family, once there has been one.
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

// needsRoute reports whether a host is expected to have a default route of its own for a target.
func (t Target) needsRoute() bool { return !t.Gateway.IsValid() && !t.BringsRoute }

// next returns the route after a look at the interface.
func (r route) next(t Target, u uplink, now time.Time) route {
	state := vanished
	switch {
	case !t.needsRoute() || u.gateway.HolderOnly:
		return route{}
	case u.carrier && u.gateway.Routes(t.IP):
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

// lacksRoute reports whether the host has no default route at all for a virtual IP. It excepts the
// holder of an exclusive one, which has always worked that way, and whose move would restart services.
func lacksRoute(t Target, interfaces []netlink.Link) bool {
	if !t.needsRoute() || nextHop(beyond(t.IP)) != unreachable {
		return false
	}
	if t.VRRP || t.WasUnrouted {
		return true
	}
	held, err := locate([]netip.Addr{t.IP}, interfaces)
	return err == nil && held[0].Interface != t.Interface
}

// NeverRouted returns the virtual IPs that have lacked a default route from the start. That is a
// fault only if another node has one.
func (g *Gateways) NeverRouted() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.lacking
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
	hops, flags := map[netip.Addr]string{}, map[string]uint32{}
	for id, r := range g.routes { // only Locate writes them, on this goroutine
		if far := beyond(g.targets[id].IP); hops[far] == "" {
			hops[far] = nextHop(far)
		}
		if r.state == routed {
			continue
		}
		// The lookup misses a route that is being replaced in another table, and a carrier that returns.
		changed = changed || time.Since(r.since) < vanishAfter
		if _, known := flags[r.device]; !known {
			if link, err := netlink.LinkByName(r.device); err == nil {
				flags[r.device] = link.Attrs().RawFlags & unix.IFF_LOWER_UP
			}
		}
	}
	changed = changed || !maps.Equal(hops, g.hops) || !maps.Equal(flags, g.flags)
	g.hops, g.flags = hops, flags
	return changed
}

// beyond returns an address of the same family that only a default route leads to.
func beyond(ip netip.Addr) netip.Addr {
	if ip.Is6() {
		return netip.MustParseAddr("3fff::1")
	}
	return netip.MustParseAddr("203.0.113.1")
}

const unreachable = "unreachable"

func nextHop(to netip.Addr) string {
	routes, err := netlink.RouteGet(to.AsSlice())
	if err != nil || len(routes) == 0 {
		return unreachable
	}
	return routes[0].Gw.String()
}
