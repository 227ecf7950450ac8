package ip

import (
	"context"
	"fmt"
)

// Vacant returns the interface that would take a new address, or why the address cannot be used:
// this host has it, has no working interface for it, or hears another host answer for it.
func (a *Agent) Vacant(ctx context.Context, address string) (link, problem string) {
	c := config{bits: -1}
	if err := c.setAddress(address); err != nil {
		return "", err.Error()
	}
	if p, _ := find(c, added{}); p != nil {
		return "", fmt.Sprintf("address %v is in use on %s; choose a free one, or remove it there first", c.addr, p.name)
	}
	p, problem := a.serving(c)
	if problem != "" {
		return "", problem
	}
	if network := p.prefix.Masked(); c.addr.Is4() && network.Bits() < 31 && (c.addr == network.Addr() || !network.Contains(c.addr.Next())) {
		return "", fmt.Sprintf("%v is the network or broadcast address of %v", c.addr, network)
	}
	if p.hasNeighbours() && len(p.mac) == len(broadcast) {
		owner, _ := a.duplicate(ctx, p, c) // its start asks again
		problem = inUse(owner, p, c)
	}
	return p.name, problem
}
