package ip

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync/atomic"

	"github.com/vishvananda/netlink"

	"linuxha/internal/agent/ip/claimer"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/gateway"
	"linuxha/internal/policy/claim"
)

// A failed claim is never a failed operation. Recovery would remove an address that may be serving,
// and restart the resources that depend on it, because of a provider's outage.

// Claims returns the runner of the claim and verify commands.
func (a *Agent) Claims() *claimer.Set { return a.claims }

// Reports returns the state of the claim, verify and notify commands and of the routes, by resource.
func (a *Agent) Reports() map[string]cluster.ClaimReport {
	reports := a.claims.Reports()
	for id, failure := range a.speakers.NotifyFailures() {
		r := reports[id]
		r.Notify = failure
		reports[id] = r
	}
	for id, failure := range a.speakers.RouteFailures() {
		r := reports[id]
		r.RouteFailure = failure
		reports[id] = r
	}
	return reports
}

// CleanUp forgets the past failures of those commands and routes.
func (a *Agent) CleanUp(id string) {
	a.claims.Update(id, (*claim.Schedule).Forgive)
	a.speakers.ForgetNotifyFailures(id)
	a.speakers.ForgetRouteFailure(id)
}

// runClaimed performs an operation other than stop, for a resource with claim and without VRRP.
func (a *Agent) runClaimed(ctx context.Context, op event.Operation, c config) (result event.Result) {
	id := cluster.ConfiguredID(op.Name)
	switch {
	case op.Action == "validate-all":
		return result
	case c.addr.IsValid():
		result = a.runLocal(ctx, op, c)
	case op.Action != "start" && !a.claims.Holds(id):
		result = event.Result{Code: cluster.CodeNotRunning, Reason: "this node has not claimed the address"}
	}
	if result.Code == cluster.CodeNotRunning {
		a.claims.Release(id)
	}
	if result.Code != cluster.CodeOK {
		return result
	}
	// A former holder that resumes from a pause has no lease, and must not take the address back.
	starts, granted := op.Action == "start", a.o.Host.Granted
	var asked atomic.Bool // the start itself permits one attempt
	a.claims.Hold(id, c.claim, claimer.Tenure{Found: !starts, Permitted: func() bool {
		return starts && !asked.Swap(true) && ctx.Err() == nil || granted != nil && granted(op)
	}})
	if starts {
		patience, cancel := context.WithTimeout(ctx, op.Timeout/2)
		defer cancel()
		a.claims.Await(patience, id)
	}
	return result
}

// chooseRouted is choose for an address that a router delivers. It needs no network of its own.
func chooseRouted(c config, isService func(netip.Addr) bool) (*place, error) {
	p, err := network(c, isService)
	if err != nil {
		return nil, err
	}
	if p == nil {
		link, err := routedLink(c)
		if err != nil {
			return nil, err
		}
		// A shorter prefix would add a route that bypasses the router, and cut off the hosts in it.
		p, c.bits = placeOn(link, netip.Prefix{}), c.addr.BitLen()
	}
	if c.bits < 0 {
		c.bits = p.prefix.Bits()
	}
	p.prefix, p.routed = netip.PrefixFrom(c.addr, c.bits), true
	return p, nil
}

// routedLink returns the configured interface, or that of the default route.
func routedLink(c config) (netlink.Link, error) {
	if c.link != "" {
		link, err := netlink.LinkByName(c.link)
		if err != nil {
			return nil, fmt.Errorf("link %s: %w", c.link, err)
		}
		return link, nil
	}
	gateways, err := gateway.List()
	if err != nil {
		return nil, err
	}
	for _, g := range gateways {
		if !c.addr.IsValid() || g.Routes(c.addr) {
			return netlink.LinkByIndex(g.Interface)
		}
	}
	return nil, errors.New("there is no default route that shows the interface; set the parameter link")
}
