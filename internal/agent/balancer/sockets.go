package balancer

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/nft"
)

// openStates are those in which a server may still have something to deliver.
const openStates = 1<<netlink.TCP_ESTABLISHED | 1<<netlink.TCP_SYN_RECV | 1<<netlink.TCP_FIN_WAIT1 |
	1<<netlink.TCP_CLOSE_WAIT | 1<<netlink.TCP_LAST_ACK | 1<<netlink.TCP_CLOSING

// connections returns this host's open connections at the balanced ports. It does not use
// netlink.SocketDiagTCP, which also lists the many sockets in TIME_WAIT.
func connections(c cluster.Balancer) (flows []nft.Flow, err error) {
	const requestSize, replySize = 56, 40           // struct inet_diag_req_v2, and inet_diag_msg up to the addresses
	families := []byte{unix.AF_INET6, unix.AF_INET} // an IPv6 socket also accepts IPv4
	if c.Address.Is6() {
		families = families[:1]
	}
	for _, family := range families {
		query := make([]byte, requestSize)
		query[0], query[1] = family, unix.IPPROTO_TCP
		binary.NativeEndian.PutUint32(query[4:], openStates)
		address := func(field []byte) netip.Addr {
			if family == unix.AF_INET {
				return netip.AddrFrom4([4]byte(field))
			}
			return netip.AddrFrom16([16]byte(field)).Unmap()
		}
		request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
		request.AddRawData(query)
		err := request.ExecuteIter(unix.NETLINK_SOCK_DIAG, nl.SOCK_DIAG_BY_FAMILY, func(m []byte) bool {
			if len(m) < replySize {
				return true
			}
			if port := binary.BigEndian.Uint16(m[4:]); address(m[8:]) == c.Address && slices.Contains(c.Ports, port) {
				flows = append(flows, nft.Flow{Client: netip.AddrPortFrom(address(m[24:]), binary.BigEndian.Uint16(m[6:])), Port: port})
			}
			return true
		})
		if err != nil {
			return nil, fmt.Errorf("list the TCP connections: %w", err)
		}
	}
	return flows, nil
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
