package gate

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Replication stands for the TCP connections that two hosts open to the same port on each other.
type Replication struct {
	Own, Peer netip.Addr
	Port      uint16
}

// routedLinks returns the indexes of the interfaces by which the packets to the peer may leave.
func (r Replication) routedLinks() (indexes []int, err error) {
	options := &netlink.RouteGetOptions{SrcAddr: r.Own.AsSlice(), FIBMatch: true}
	routes, err := netlink.RouteGetWithOptions(r.Peer.AsSlice(), options)
	if errors.Is(err, unix.ENETUNREACH) || errors.Is(err, unix.EHOSTUNREACH) {
		return nil, nil
	}
	for _, route := range routes {
		indexes = append(indexes, route.LinkIndex)
		for _, hop := range route.MultiPath {
			indexes = append(indexes, hop.LinkIndex)
		}
	}
	return indexes, err
}

// clearPrefix begins the names of a port's gates. No resource's name has a slash.
func clearPrefix(port uint16) string { return fmt.Sprintf("clear/%d/", port) }

// BlockClear attaches a gate that never opens, and discards the packets of a replication that this host
// is about to send as plain TCP. Those that IPsec has encrypted pass, because they are ESP by then.
//
// The gate goes on every interface that has room for it, because routes change. coverage gets nil when it is
// on those that lead to the peer, and otherwise the reason, before BlockClear returns and after each change.
// restored gets each deletion of a filter by another program.
func BlockClear(r Replication, coverage, restored func(error)) (*Gate, error) {
	// The gate of former addresses stays, because a connection may still use them.
	name := fmt.Sprintf("%s%s-%s", clearPrefix(r.Port), r.Own, r.Peer)
	g := &Gate{name: name, routedLinks: r.routedLinks}
	g, err := load(g, []uint32{egress}, func(uint32, int) []instruction { return clearProgram(r) })
	if err != nil {
		return nil, err
	}
	g.keepAttached(coverage, restored)
	return g, nil
}

// AdmitClear removes the released gates that BlockClear has attached for a port, in any process.
func AdmitClear(port uint16) error {
	return removeWhere(func(name string) bool { return strings.HasPrefix(name, clearPrefix(port)) })
}

// clearProgram also discards the port's answers to a third host, which therefore cannot connect.
func clearProgram(r Replication) []instruction {
	a := newAssembler()
	a.matchSender([]netip.Addr{r.Own}, Everything)
	a.exit(proceed)

	a.label("guarded")
	a.matchPort(sourcePort, r.Port)
	a.rename("guarded", "discard")
	a.matchRecipient([]netip.Addr{r.Peer})
	a.exit(proceed)

	a.label("guarded")
	a.matchPort(destinationPort, r.Port)
	a.exit(proceed)

	a.label("guarded")
	a.label("discard")
	return a.finish(discard)
}
