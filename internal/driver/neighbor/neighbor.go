// Package neighbor asks whether a host is present on a local network, by ARP or neighbor
// discovery. A running kernel answers these even if its firewall drops all other traffic.
package neighbor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/ndp"
)

// requests is how often a host is asked, so that a lost packet does not count.
const requests = 3

// Presence is the result of looking for a host.
type Presence int

const (
	Unknown Presence = iota // it has no address on that network, or could not be asked
	Present
	Absent
)

// Find looks for the first of a host's addresses that is on the Ethernet of an interface, and waits
// at most limit for an answer.
func Find(ctx context.Context, index int, addresses []netip.Addr, limit time.Duration) (Presence, error) {
	device, err := net.InterfaceByIndex(index)
	if err != nil {
		return Unknown, fmt.Errorf("find interface %d: %w", index, err)
	}
	address, err := onLink(device, addresses)
	if err != nil || !address.IsValid() {
		return Unknown, err
	}
	q, err := open(device, address)
	if err != nil {
		return Unknown, fmt.Errorf("look for %s on %s: %w", address, device.Name, err)
	}
	defer func() { go q.close() }() // closing a packet socket takes 10 ms and more
	for range requests {
		if ctx.Err() != nil {
			return Unknown, nil
		}
		if err := q.ask(time.Now().Add(limit / requests)); err == nil {
			return Present, nil
		} else if !errors.Is(err, os.ErrDeadlineExceeded) {
			return Unknown, fmt.Errorf("look for %s on %s: %w", address, device.Name, err)
		}
	}
	return Absent, nil
}

// onLink returns the first of the addresses that is in a subnet of an Ethernet interface, if any.
func onLink(device *net.Interface, addresses []netip.Addr) (netip.Addr, error) {
	if len(device.HardwareAddr) != 6 || device.Flags&net.FlagBroadcast == 0 {
		return netip.Addr{}, nil
	}
	own, err := device.Addrs()
	if err != nil {
		return netip.Addr{}, fmt.Errorf("list the addresses of %s: %w", device.Name, err)
	}
	for _, a := range addresses {
		inSubnet := func(o net.Addr) bool { subnet, ok := o.(*net.IPNet); return ok && subnet.Contains(a.AsSlice()) }
		if slices.ContainsFunc(own, inSubnet) {
			return a.Unmap().WithZone(""), nil
		}
	}
	return netip.Addr{}, nil
}

// query asks for one address. Requests carry this host's own address: without one, a host whose
// link is just coming up would take them for a duplicate of its address and give that up.
type query struct {
	ask   func(deadline time.Time) error // nil: it has answered
	close func() error
}

func open(device *net.Interface, address netip.Addr) (query, error) {
	if address.Is4() {
		return openARP(device, address)
	}
	return openNDP(device, address)
}

func openARP(device *net.Interface, address netip.Addr) (query, error) {
	c, err := arp.Dial(device)
	if err != nil {
		return query{}, err
	}
	return query{close: c.Close, ask: func(deadline time.Time) error {
		if err := c.SetReadDeadline(deadline); err != nil {
			return err
		}
		_, err := c.Resolve(address)
		return err
	}}, nil
}

func openNDP(device *net.Interface, address netip.Addr) (query, error) {
	group, err := ndp.SolicitedNodeMulticast(address)
	if err != nil {
		return query{}, err
	}
	c, _, err := ndp.Listen(device, ndp.LinkLocal)
	if err != nil {
		return query{}, err
	}
	request := &ndp.NeighborSolicitation{
		TargetAddress: address, Options: []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Source, Addr: device.HardwareAddr}},
	}
	return query{close: c.Close, ask: func(deadline time.Time) error {
		if err := errors.Join(c.SetReadDeadline(deadline), c.WriteTo(request, nil, group)); err != nil {
			return err
		}
		for {
			m, _, _, err := c.ReadFrom()
			if a, ok := m.(*ndp.NeighborAdvertisement); err != nil || ok && a.TargetAddress.WithZone("") == address {
				return err
			}
		}
	}}, nil
}
