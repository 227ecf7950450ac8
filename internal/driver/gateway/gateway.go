// Package gateway finds the default gateways of this host, and tests with ICMP echo requests
// whether one is reachable.
package gateway

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// VirtualIPProtocol marks the routes that belong to a virtual IP. 'ip route' shows it as "proto 104".
const VirtualIPProtocol = 104

// Gateway is the next hop of a default route.
type Gateway struct {
	Address   netip.Addr
	Interface int  // index
	ForIPv4   bool // it has an IPv6 address, but is the next hop of an IPv4 route
	// HolderOnly: the host has this gateway only while it holds a virtual IP. List sets it for the
	// routes of one.
	HolderOnly bool
}

// Routes reports whether g is a gateway for the family of an address.
func (g Gateway) Routes(ip netip.Addr) bool {
	return g.Address.IsValid() && (g.Address.Is4() || g.ForIPv4) == ip.Is4()
}

// List returns the gateways of all routing tables: IPv4 before IPv6, then those of the main
// table first, then by metric.
func List() ([]Gateway, error) {
	var routes []netlink.Route
	for _, family := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		everyTable := &netlink.Route{Table: unix.RT_TABLE_UNSPEC}
		err := netlink.RouteListFilteredIter(family, everyTable, netlink.RT_FILTER_TABLE, func(r netlink.Route) bool {
			if isDefault(r) {
				routes = append(routes, r)
			}
			return true
		})
		if err != nil {
			return nil, fmt.Errorf("list routes: %w", err)
		}
	}
	table := func(r netlink.Route) int {
		if r.Table == unix.RT_TABLE_MAIN {
			return 0
		}
		return r.Table
	}
	slices.SortStableFunc(routes, func(a, b netlink.Route) int {
		return cmp.Or(cmp.Compare(a.Family, b.Family), cmp.Compare(table(a), table(b)), cmp.Compare(a.Priority, b.Priority))
	})
	var found []Gateway
	add := func(r netlink.Route, ip net.IP, via netlink.Destination, index int) {
		v, forIPv4 := via.(*netlink.Via)
		if forIPv4 {
			ip = v.Addr
		}
		if address, ok := netip.AddrFromSlice(ip); ok {
			found = append(found, Gateway{Address: address.Unmap(), Interface: index, ForIPv4: forIPv4, HolderOnly: r.Protocol == VirtualIPProtocol})
		}
	}
	for _, r := range routes {
		add(r, r.Gw, r.Via, r.LinkIndex)
		for _, hop := range r.MultiPath {
			add(r, hop.Gw, hop.Via, hop.LinkIndex)
		}
	}
	return found, nil
}

func isDefault(r netlink.Route) bool {
	if r.Dst == nil {
		return true
	}
	ones, _ := r.Dst.Mask.Size()
	return ones == 0
}
