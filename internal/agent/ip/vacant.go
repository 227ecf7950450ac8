package ip

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"linuxha/internal/driver/gateway"
)

// Vacant returns the interface that would take a new address, or why the address cannot be used:
// this host has it, has no working interface for it, or hears another host answer for it.
func (a *Agent) Vacant(ctx context.Context, address string, claimed bool) (link, problem string) {
	c := config{bits: -1, routed: claimed}
	if err := c.setAddress(address); err != nil {
		return "", err.Error()
	}
	if p, _ := find(c, added{}); p != nil {
		return "", fmt.Sprintf("address %v is in use on %s; choose a free one, or remove it there first", c.addr, p.name)
	}
	if p, err := network(c, a.isService); p == nil && err == nil && !claimed {
		return "", fmt.Sprintf("no interface has a network that contains %v; choose an address in one of this host's networks or, in a cloud, add --claim", c.addr)
	}
	p, problem := a.serving(c)
	if problem != "" {
		return "", problem
	}
	if problem := reserved(c.addr, p); problem != "" {
		return "", problem
	}
	if p.canAsk() {
		owner, _ := a.duplicate(ctx, p, c) // its start asks again
		problem = inUse(owner, p, c)
	}
	return p.name, problem
}

// reserved says why no host may take an address in the network of p, or returns "".
func reserved(address netip.Addr, p *place) string {
	if network := p.prefix.Masked(); address.Is4() && network.Bits() < 31 && (address == network.Addr() || !network.Contains(address.Next())) {
		return fmt.Sprintf("%v is the network or broadcast address of %v", address, network)
	}
	defaults, _ := gateway.List() // without them nothing is refused
	if slices.ContainsFunc(defaults, func(g gateway.Gateway) bool { return g.Address == address }) {
		return fmt.Sprintf("%v is this host's default gateway", address)
	}
	return ""
}
