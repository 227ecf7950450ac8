package balancer

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/nft"
)

// openStates are those in which a server may still have something to deliver.
const openStates = 1<<netlink.TCP_ESTABLISHED | 1<<netlink.TCP_SYN_RECV | 1<<netlink.TCP_FIN_WAIT1 |
	1<<netlink.TCP_CLOSE_WAIT | 1<<netlink.TCP_LAST_ACK | 1<<netlink.TCP_CLOSING

// socket is a TCP socket of this host.
type socket struct {
	local, remote netip.AddrPort
	only6         bool // an IPv6 listener that refuses IPv4
}

// eachSocket visits the sockets in some states that may concern an address. It does not use
// netlink.SocketDiagTCP, which also lists the many sockets in TIME_WAIT.
func eachSocket(virtual netip.Addr, states uint32, visit func(socket)) error {
	const requestSize, replySize = 56, 72           // struct inet_diag_req_v2 and inet_diag_msg
	families := []byte{unix.AF_INET6, unix.AF_INET} // an IPv6 socket also accepts IPv4
	if virtual.Is6() {
		families = families[:1]
	}
	for _, family := range families {
		query := make([]byte, requestSize)
		query[0], query[1] = family, unix.IPPROTO_TCP
		binary.NativeEndian.PutUint32(query[4:], states)
		endpoint := func(address, port []byte) netip.AddrPort {
			if family == unix.AF_INET {
				return netip.AddrPortFrom(netip.AddrFrom4([4]byte(address)), binary.BigEndian.Uint16(port))
			}
			return netip.AddrPortFrom(netip.AddrFrom16([16]byte(address)).Unmap(), binary.BigEndian.Uint16(port))
		}
		request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
		request.AddRawData(query)
		err := request.ExecuteIter(unix.NETLINK_SOCK_DIAG, nl.SOCK_DIAG_BY_FAMILY, func(m []byte) bool {
			if len(m) >= replySize {
				visit(socket{endpoint(m[8:], m[4:]), endpoint(m[24:], m[6:]), m[1] == netlink.TCP_LISTEN && isOnly6(m[replySize:])})
			}
			return true
		})
		if err != nil {
			return fmt.Errorf("list the TCP connections: %w", err)
		}
	}
	return nil
}

func isOnly6(attributes []byte) bool {
	list, _ := nl.ParseRouteAttr(attributes) // after an error the socket counts as dual-stack
	return slices.ContainsFunc(list, func(a syscall.NetlinkRouteAttr) bool {
		return a.Attr.Type == netlink.INET_DIAG_SKV6ONLY && len(a.Value) > 0 && a.Value[0] != 0
	})
}

// connections returns this host's open connections at the balanced ports.
func connections(c cluster.Balancer) (flows []nft.Flow, err error) {
	err = eachSocket(c.Address, openStates, func(s socket) {
		if s.local.Addr() == c.Address && slices.Contains(c.Ports, s.local.Port()) {
			flows = append(flows, nft.Flow{Client: s.remote, Port: s.local.Port()})
		}
	})
	return flows, err
}

// closedPorts returns the balanced ports on which no server of this host would accept a connection.
func closedPorts(c cluster.Balancer) ([]uint16, error) {
	closed := slices.Clone(c.Ports)
	err := eachSocket(c.Address, 1<<netlink.TCP_LISTEN, func(s socket) {
		if at := s.local.Addr(); at == c.Address || at.IsUnspecified() && !(s.only6 && c.Address.Is4()) {
			closed = slices.DeleteFunc(closed, func(port uint16) bool { return port == s.local.Port() })
		}
	})
	return closed, err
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
