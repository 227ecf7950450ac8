package routing

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"linuxha/internal/driver/gateway"
	"linuxha/internal/policy/iproute"
)

var kernelTypes = map[iproute.Type]int{
	iproute.Forward:     unix.RTN_UNICAST,
	iproute.Blackhole:   unix.RTN_BLACKHOLE,
	iproute.Unreachable: unix.RTN_UNREACHABLE,
	iproute.Prohibit:    unix.RTN_PROHIBIT,
}

// defaultMetric6 is what the kernel gives an IPv6 route without a metric.
const defaultMetric6 = 1024

// add works like 'ip route prepend': a route of the host with the same destination and metric stays.
// In IPv4 the new route comes first. In IPv6 the kernel joins both into one multipath route.
func add(r iproute.Route) error {
	route, err := kernelRoute(r)
	if err != nil {
		return err
	}
	return netlink.RouteAddEcmp(route)
}

func remove(r iproute.Route) error {
	route, err := kernelRoute(r)
	if err != nil {
		return err
	}
	return netlink.RouteDel(route)
}

func destination(r iproute.Route) *net.IPNet {
	return &net.IPNet{IP: r.To.Addr().AsSlice(), Mask: net.CIDRMask(r.To.Bits(), r.To.Addr().BitLen())}
}

func kernelRoute(r iproute.Route) (*netlink.Route, error) {
	route := &netlink.Route{
		Type:     kernelTypes[r.Type],
		Dst:      destination(r),
		Gw:       r.Via.AsSlice(),
		Src:      r.Source.AsSlice(),
		Priority: r.Metric,
		Table:    r.Table,
		Protocol: gateway.VirtualIPProtocol,
	}
	if r.OnLink {
		route.SetFlag(netlink.FLAG_ONLINK)
	}
	if r.Link == "" {
		return route, nil
	}
	link, err := netlink.LinkByName(r.Link)
	if err != nil {
		return nil, fmt.Errorf("interface %s: %w", r.Link, err)
	}
	route.LinkIndex = link.Attrs().Index
	if !r.Via.IsValid() {
		route.Scope = netlink.SCOPE_LINK
	}
	return route, nil
}

// Doubts returns why the kernel would refuse or bypass routes once this host has the virtual IPs. The
// kernel cannot be asked before that, so it finds only the common mistakes.
func Doubts(routes []iproute.Route, virtual []netip.Prefix) []string {
	var doubts []string
	networks := slices.Clone(virtual)
	for _, r := range routes {
		if metric, found := rivalMetric(r); found {
			doubts = append(doubts, fmt.Sprintf("this host's own route to %v has the metric %d, and takes traffic from the route %q unless that has a lower one", r.To, metric, r))
		}
		_, err := kernelRoute(r)
		switch {
		case err != nil:
			doubts = append(doubts, fmt.Sprintf("the route %q needs the interface %s, which this host lacks", r, r.Link))
		case r.Type != iproute.Forward || r.OnLink:
		case !r.Via.IsValid():
			networks = append(networks, r.To)
		case !isNeighbor(r.Via, networks):
			doubts = append(doubts, fmt.Sprintf("the gateway of the route %q is in no network of this host or of this virtual IP", r))
		}
	}
	return doubts
}

// rivalMetric returns the metric of a route of the host that the kernel would use beside r, or instead.
func rivalMetric(r iproute.Route) (metric int, found bool) {
	family, highest := netlink.FAMILY_V4, r.Metric-1
	if r.To.Addr().Is6() {
		family, highest = netlink.FAMILY_V6, cmp.Or(r.Metric, defaultMetric6)
	}
	filter := &netlink.Route{Dst: destination(r), Table: cmp.Or(r.Table, unix.RT_TABLE_MAIN)}
	routes, _ := netlink.RouteListFiltered(family, filter, netlink.RT_FILTER_DST|netlink.RT_FILTER_TABLE)
	for _, route := range routes {
		if route.Protocol != gateway.VirtualIPProtocol && route.Priority <= highest {
			return route.Priority, true
		}
	}
	return 0, false
}

// isNeighbor reports whether an address is in one of the networks, or is reached without a gateway.
func isNeighbor(address netip.Addr, networks []netip.Prefix) bool {
	if address.IsLinkLocalUnicast() || slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(address) }) {
		return true
	}
	routes, err := netlink.RouteGet(address.AsSlice())
	return err == nil && len(routes) > 0 && routes[0].Gw == nil
}
