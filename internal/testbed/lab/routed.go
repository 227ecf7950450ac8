package lab

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
)

// With Spec.Routed, link 1 is a cloud's network. Each host has a subnet of its own and reaches only
// the gateway, which delivers any further address to the host that has last claimed it.

// CloudProgram is the provider's tool on each host: "claim" and "verify" are commands for ha:ip.
const CloudProgram = "ha-lab-cloud"

// The faults of a host's calls to the provider.
const (
	SlowClaim   FaultKind = "slow-claim"   // a claim takes Time, and acts even if its caller is gone by then
	LateClaim   FaultKind = "late-claim"   // it succeeds at once, and acts after Time
	FailedClaim FaultKind = "failed-claim" // claim and verify fail
)

const (
	opClaim  = "claim"
	opVerify = "verify"
)

var errNotRouted = errors.New("this needs a lab created with 'ha lab up --routed'")

// provider is the control plane of the routed network.
type provider struct {
	mu       sync.Mutex
	assigned map[netip.Addr]string
}

// startRouting makes the gateway forward. The setting is that of the switch's network namespace.
func startRouting() error {
	for setting, value := range map[string]string{"link1/forwarding": "1", "link1/send_redirects": "0", "all/send_redirects": "0", "link1/rp_filter": "0", "all/rp_filter": "0"} {
		if err := os.WriteFile("/proc/sys/net/ipv4/conf/"+setting, []byte(value), 0); err != nil {
			return fmt.Errorf("make the gateway a router: %w", err)
		}
	}
	return nil
}

// isolate leaves a host on link 1 with its own address, and a route to the gateway.
func (w *wiring) isolate() error {
	port, card := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: w.ports[1]}}, &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: w.cards[1]}}
	own := w.host.prefix4(1)
	err := errors.Join(
		netlink.LinkSetIsolated(port, true),
		w.inside.AddrDel(card, interfaceAddress(own)),
		w.inside.AddrAdd(card, singleAddress(own.Addr())),
		w.inside.RouteAdd(&netlink.Route{LinkIndex: card.Index, Dst: singleAddress(GatewayAddress).IPNet, Scope: netlink.SCOPE_LINK}),
	)
	if err != nil {
		return fmt.Errorf("give %s a subnet of its own: %w", w.host.Name, err)
	}
	return nil
}

func singleAddress(addr netip.Addr) *netlink.Addr {
	return interfaceAddress(netip.PrefixFrom(addr, 32))
}

// routeOnlyTo replaces the gateway's route to the whole link, by which ARP would find a virtual IP.
func routeOnlyTo(hosts []hostID) error {
	bridge, err := netlink.LinkByName(LinkInterface(1))
	if err != nil {
		return fmt.Errorf("find the gateway's bridge: %w", err)
	}
	err = errors.Join(netlink.AddrDel(bridge, interfaceAddress(gateway.prefix4(1))), netlink.AddrAdd(bridge, singleAddress(GatewayAddress)), startRouting())
	for _, h := range hosts {
		mac, addr := h.mac(1), Address(h.Number, 1)
		err = errors.Join(err,
			netlink.RouteReplace(&netlink.Route{LinkIndex: bridge.Attrs().Index, Dst: singleAddress(addr).IPNet, Scope: netlink.SCOPE_LINK}),
			netlink.NeighSet(&netlink.Neigh{LinkIndex: bridge.Attrs().Index, IP: addr.AsSlice(), HardwareAddr: mac[:], State: netlink.NUD_PERMANENT}))
	}
	return err
}

func (p *provider) assign(addr netip.Addr, h *host) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := netlink.RouteReplace(&netlink.Route{Dst: singleAddress(addr).IPNet, Gw: Address(h.Number, 1).AsSlice()}); err != nil {
		return fmt.Errorf("route %v to %s: %w", addr, h.Name, err)
	}
	if p.assigned == nil {
		p.assigned = map[netip.Addr]string{}
	}
	p.assigned[addr] = h.Name
	h.lab.logf("%v is routed to %s", addr, h.Name)
	return nil
}

// callProvider answers CloudProgram.
func (s *supervisor) callProvider(r request) (reply, error) {
	h, err := s.host(r.Host)
	if err != nil {
		return reply{}, err
	}
	switch f := cmp.Or(h.claimFault.Load(), &Fault{}); {
	case !s.spec.Routed:
		return reply{}, errNotRouted
	case f.Kind == FailedClaim:
		return reply{}, errors.New("the provider is unavailable")
	case r.Op == opVerify:
		s.provider.mu.Lock()
		defer s.provider.mu.Unlock()
		return reply{On: s.provider.assigned[r.Address] == h.Name}, nil
	case f.Kind == LateClaim:
		time.AfterFunc(f.Time, func() {
			if err := s.provider.assign(r.Address, h); err != nil {
				s.logf("%v", err)
			}
		})
		return reply{}, nil
	default:
		time.Sleep(f.Time)
		return reply{}, s.provider.assign(r.Address, h)
	}
}

func cloudMain(args []string) int {
	const elsewhere = 10
	if len(args) == 2 {
		args = append(args, os.Getenv("HA_ADDRESS"))
	}
	addr, _ := netip.ParseAddr(args[len(args)-1])
	if len(args) != 3 || args[1] != opClaim && args[1] != opVerify || !addr.Is4() {
		fmt.Fprintln(os.Stderr, "usage: "+CloudProgram+" claim|verify [IPV4-ADDRESS]; the default is $HA_ADDRESS")
		return 2
	}
	host, _ := os.Hostname() // the supervisor refuses an empty one
	answer, err := call(defaultPowerSocket, request{Op: args[1], Host: host, Address: addr}, 2*MaxFaultTime)
	switch {
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
		return 1
	case args[1] == opVerify && !answer.On:
		return elsewhere
	}
	return 0
}
