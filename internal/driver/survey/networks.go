package survey

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"linuxha/internal/driver/gateway"
)

// networks tells the host's own networks from those that it has only with a virtual IP.
type networks struct {
	assigned []netlink.Addr
	virtual  []netip.Prefix // as configured, whether or not they are here
}

func readNetworks(virtual []netip.Prefix) (networks, error) {
	assigned, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) { // an address that is missed delays a watch at worst
		return networks{}, fmt.Errorf("list network addresses: %w", err)
	}
	return networks{assigned, virtual}, nil
}

// judge returns a gateway with HolderOnly set if only a virtual IP is in its network. It returns no
// gateway at all while that address is on another host.
func (n networks) judge(g gateway.Gateway) gateway.Gateway {
	if !slices.ContainsFunc(n.virtual, func(p netip.Prefix) bool { return p.Contains(g.Address) }) {
		return g
	}
	held := false
	for _, a := range n.assigned {
		if a.LinkIndex != g.Interface || !a.Contains(g.Address.AsSlice()) {
			continue
		}
		if !slices.ContainsFunc(n.virtual, func(p netip.Prefix) bool { return a.IP.Equal(p.Addr().AsSlice()) }) {
			return g
		}
		held = true
	}
	if !held {
		return gateway.Gateway{}
	}
	g.HolderOnly = true
	return g
}

// judgeAll returns the judged gateways, those of the host itself first. Every node can test these, and
// so can confirm what another finds.
func (n networks) judgeAll(gateways []gateway.Gateway) []gateway.Gateway {
	var own, holders []gateway.Gateway
	for _, g := range gateways {
		switch g = n.judge(g); {
		case g.HolderOnly:
			holders = append(holders, g)
		case g.Address.IsValid():
			own = append(own, g)
		}
	}
	return append(own, holders...)
}
