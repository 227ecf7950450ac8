package cluster

import (
	"fmt"
	"net/netip"
)

// ReplicationAddress returns the address that DRBD uses for a node on a link, which is counted from 1.
func ReplicationAddress(state *State, node string, link int) (netip.Addr, error) {
	m := state.Member(node)
	if m == nil {
		return netip.Addr{}, fmt.Errorf("%s is not a member of the cluster", node)
	}
	if link < 1 || link > len(m.Links) {
		return netip.Addr{}, fmt.Errorf("%s has no link %d; 'ha link' lists the links", node, link)
	}
	host := m.Links[link-1]
	if withPort, err := netip.ParseAddrPort(host); err == nil {
		return withPort.Addr().Unmap(), nil
	}
	address, err := netip.ParseAddr(host)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("link %d of %s is %q, and DRBD needs an IP address", link, node, host)
	}
	return address.Unmap(), nil
}
