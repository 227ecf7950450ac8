package lab

import (
	"fmt"

	"github.com/vishvananda/netlink"
)

// Gateway is the name by which Cut.Peer refers to the gateway of a lab with Spec.Gateway.
const Gateway = "gateway"

// The gateway is an address of the switch itself on the clients' network. It answers ARP
// and ping, and forwards nothing, since the switch is connected to nothing else.
var gateway = hostID{Name: Gateway, Number: 253, Links: 1}

// GatewayAddress is the next hop of the hosts' default route.
var GatewayAddress = Address(gateway.Number, 1)

// createGateway gives the bridge of the first link the gateway's address.
func createGateway() error {
	bridge, err := netlink.LinkByName(LinkInterface(1))
	if err != nil {
		return fmt.Errorf("find the gateway's bridge: %w", err)
	}
	// Otherwise a bridge takes the hardware address of a port, and ports come and go.
	mac := gateway.mac(1)
	if err := netlink.LinkSetHardwareAddr(bridge, mac[:]); err != nil {
		return fmt.Errorf("set the gateway's hardware address: %w", err)
	}
	if err := netlink.AddrAdd(bridge, interfaceAddress(gateway.prefix4(1))); err != nil {
		return fmt.Errorf("add the gateway's address: %w", err)
	}
	return nil
}

func (w *wiring) addDefaultRoute() error {
	if err := w.inside.RouteAdd(&netlink.Route{LinkIndex: w.cards[1], Gw: GatewayAddress.AsSlice()}); err != nil {
		return fmt.Errorf("add the default route of %s: %w", w.host.Name, err)
	}
	return nil
}

// cutGateway keeps the gateway's answers from a host.
func (s *supervisor) cutGateway(h *host, r request) error {
	switch {
	case !s.spec.Gateway:
		return fmt.Errorf("lab %s has no gateway: create it with 'ha lab up --gateway'", s.spec.Name)
	case !r.Direction.in() || r.Link > 1:
		return fmt.Errorf("only what the gateway sends to %s on link 1 can be cut: omit --direction and --link", h.Name)
	}
	return h.rewire(1, func(_ int, c *cable) { c.deafTo[Gateway] = gateway.mac(1) })
}
