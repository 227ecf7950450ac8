package survey

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"linuxha/internal/driver/gateway"
)

// uplink is the state of the interface that an address uses.
type uplink struct {
	carrier bool
	gateway gateway.Gateway
}

func (u uplink) hasGateway() bool { return u.gateway.Address.IsValid() }

// rank orders uplinks: a gateway counts most, then a carrier.
func (u uplink) rank() (n int) {
	if u.hasGateway() {
		n += 2
	}
	if u.carrier {
		n++
	}
	return n
}

// read asks the kernel for the uplinks of the clients' network.
func (s *Surveyor) read() error {
	// Routes first: if an interface goes down in between, its gateway must not seem to be removed.
	gateways, err := gateway.List()
	if err != nil {
		return err
	}
	virtual, err := s.virtualIPs()
	if err != nil {
		return err
	}
	interfaces, err := netlink.LinkList()
	if err != nil {
		return fmt.Errorf("list network interfaces: %w", err)
	}
	links, err := locate(s.links, interfaces)
	if err != nil {
		return err
	}

	seen := map[netip.Addr]uplink{}
	observe := func(a Address, device *netlink.LinkAttrs) uplink {
		u := uplinkOf(a.IP, device, gateways)
		if !u.carrier && !u.hasGateway() {
			u.gateway = s.seen[a.IP].gateway // routes disappear with their interface
		}
		seen[a.IP] = u
		return u
	}
	var clients, cluster []uplink
	for _, a := range virtual {
		device := named(a.Interface, interfaces)
		if _, known := s.seen[a.IP]; device == nil && known || device != nil && device.RawFlags&unix.IFF_LOOPBACK == 0 {
			clients = append(clients, observe(a, device))
		}
	}
	for _, a := range links {
		cluster = append(cluster, observe(a, named(a.Interface, interfaces)))
	}
	if len(clients) == 0 {
		clients = cluster
	}
	s.seen = seen
	s.latest.Store(&clients)
	return nil
}

// uplinkOf returns the state of an address's interface; device is nil if it has none.
func uplinkOf(ip netip.Addr, device *netlink.LinkAttrs, gateways []gateway.Gateway) uplink {
	if ip.IsLoopback() || device == nil {
		return uplink{carrier: ip.IsLoopback()}
	}
	// Unlike IFF_RUNNING, IFF_LOWER_UP follows the carrier without delay.
	const up = unix.IFF_UP | unix.IFF_LOWER_UP
	u := uplink{carrier: device.RawFlags&up == up}
	for _, g := range gateways {
		if g.Interface == device.Index && (!u.hasGateway() || g.Routes(ip) && !u.gateway.Routes(ip)) {
			u.gateway = g
		}
	}
	return u
}

// named returns the interface with this name, or nil.
func named(name string, interfaces []netlink.Link) *netlink.LinkAttrs {
	for _, l := range interfaces {
		if device := l.Attrs(); device.Name == name || slices.Contains(device.AltNames, name) {
			return device
		}
	}
	return nil
}

// locate finds the interfaces that have these addresses.
func locate(ips []netip.Addr, interfaces []netlink.Link) ([]Address, error) {
	assigned, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list network addresses: %w", err)
	}
	names := map[int]string{}
	for _, l := range interfaces {
		names[l.Attrs().Index] = l.Attrs().Name
	}
	located := make([]Address, len(ips))
	for i, ip := range ips {
		located[i].IP = ip
		if k := slices.IndexFunc(assigned, func(a netlink.Addr) bool { return a.IP.Equal(ip.AsSlice()) }); k >= 0 {
			located[i].Interface = names[assigned[k].LinkIndex]
		}
	}
	return located, nil
}
