package coverage

import "slices"

// lastEphemeral is the highest port that the kernel assigns by default.
const lastEphemeral = 60999

// servedUDPPorts returns the UDP ports at which a unit may have clients. The socket of a server's own
// query looks the same, so a port that the kernel may have assigned counts only if there is no other.
func (u Unit) servedUDPPorts() []uint16 {
	var fixed, ephemeral []uint16
	for _, l := range u.Facts.ListensUDP {
		switch port := l.Port(); {
		case l.Addr().IsLoopback():
		case port >= firstEphemeral && port <= lastEphemeral:
			ephemeral = append(ephemeral, port)
		default:
			fixed = append(fixed, port)
		}
	}
	ports := fixed
	if fixed == nil {
		ports = ephemeral
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}
