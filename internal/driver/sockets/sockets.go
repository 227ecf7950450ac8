// Package sockets lists this host's TCP and UDP sockets.
package sockets

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// Socket is a TCP or UDP socket.
type Socket struct {
	Local, Remote netip.AddrPort
	Inode         uint32
	Full          bool // a listener whose accept queue is full, or nearly
	only6         bool // an IPv6 listener that refuses IPv4
	HasTimer      bool // the kernel will retransmit or probe
}

// Each visits the TCP sockets whose state has its bit in states. It does not use
// netlink.SocketDiagTCP, which also lists the many sockets in TIME_WAIT.
func Each(states uint32, visit func(Socket)) error { return each(unix.IPPROTO_TCP, states, visit) }

func each(protocol byte, states uint32, visit func(Socket)) error {
	const requestSize, replySize = 56, 72 // struct inet_diag_req_v2 and inet_diag_msg
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} {
		query := make([]byte, requestSize)
		query[0], query[1] = family, protocol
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
				listens, queued, backlog := m[1] == netlink.TCP_LISTEN, binary.NativeEndian.Uint32(m[56:]), binary.NativeEndian.Uint32(m[60:])
				visit(Socket{endpoint(m[8:], m[4:]), endpoint(m[24:], m[6:]), binary.NativeEndian.Uint32(m[68:]), listens && queued > backlog*3/4, (listens || protocol == unix.IPPROTO_UDP) && isOnly6(m[replySize:]), m[2] != 0})
			}
			return true
		})
		if err != nil {
			return fmt.Errorf("list the sockets: %w", err)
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

// Listeners returns where those sockets listen that match. A dual-stack socket has an entry for each family.
func Listeners(match func(Socket) bool) ([]netip.AddrPort, error) {
	return listeners(unix.IPPROTO_TCP, netlink.TCP_LISTEN, match)
}

// UDPListeners is Listeners for unconnected UDP sockets. A kernel without udp_diag shows none.
func UDPListeners(match func(Socket) bool) ([]netip.AddrPort, error) {
	all, err := listeners(unix.IPPROTO_UDP, netlink.TCP_CLOSE, match)
	if errors.Is(err, unix.ENOENT) {
		return nil, nil
	}
	return all, err
}

func listeners(protocol, state byte, match func(Socket) bool) (all []netip.AddrPort, err error) {
	err = each(protocol, 1<<state, func(s Socket) {
		if !match(s) {
			return
		}
		if all = append(all, s.Local); s.Local.Addr() == netip.IPv6Unspecified() && !s.only6 {
			all = append(all, netip.AddrPortFrom(netip.IPv4Unspecified(), s.Local.Port()))
		}
	})
	return all, err
}
