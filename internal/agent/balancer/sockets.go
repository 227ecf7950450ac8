package balancer

import (
	"slices"

	"github.com/vishvananda/netlink"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/nft"
	"linuxha/internal/driver/sockets"
)

// openStates are those in which a server may still have something to deliver.
const openStates = 1<<netlink.TCP_ESTABLISHED | 1<<netlink.TCP_SYN_RECV | 1<<netlink.TCP_FIN_WAIT1 |
	1<<netlink.TCP_CLOSE_WAIT | 1<<netlink.TCP_LAST_ACK | 1<<netlink.TCP_CLOSING

// connections returns this host's open connections at the balanced ports.
func connections(c cluster.Balancer) (flows []nft.Flow, err error) {
	err = sockets.Each(openStates, func(s sockets.Socket) {
		if s.Local.Addr() == c.Address && slices.Contains(c.Ports, s.Local.Port()) {
			flows = append(flows, nft.Flow{Client: s.Remote, Port: s.Local.Port()})
		}
	})
	return flows, err
}

// closedPorts returns the balanced ports on which no server of this host would accept a connection.
func closedPorts(c cluster.Balancer) ([]uint16, error) {
	listens, err := sockets.Listeners(func(sockets.Socket) bool { return true })
	open := cluster.OpenPorts(listens, c.Address)
	return slices.DeleteFunc(slices.Clone(c.Ports), func(port uint16) bool { return slices.Contains(open, port) }), err
}

// stillOpen returns those of the flows that have not ended. After an error that is all of them.
func stillOpen(c cluster.Balancer, flows []nft.Flow) []nft.Flow {
	now, err := connections(c)
	if err != nil {
		return flows
	}
	before := make(map[nft.Flow]bool, len(flows))
	for _, f := range flows {
		before[f] = true
	}
	return slices.DeleteFunc(now, func(f nft.Flow) bool { return !before[f] })
}
