package cluster

import "net/netip"

// OpenPorts returns the ports at which a server with these listening sockets answers at a virtual IP.
func OpenPorts(listens []netip.AddrPort, virtual netip.Addr) (ports []uint16) {
	for _, l := range listens {
		if l.Addr() == virtual || l.Addr().IsUnspecified() && l.Addr().Is4() == virtual.Is4() {
			ports = append(ports, l.Port())
		}
	}
	return ports
}
