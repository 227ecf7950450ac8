package gate

import (
	"fmt"
	"net/netip"
	"strings"
)

// Replication stands for the TCP connections that two hosts open to the same port on each other.
type Replication struct {
	Own, Peer netip.Addr
	Port      uint16
}

// clearPrefix begins the names of a port's gates. No resource's name has a slash.
func clearPrefix(port uint16) string { return fmt.Sprintf("clear/%d/", port) }

// BlockClear attaches a gate that never opens, and discards the packets of a replication that this host
// is about to send as plain TCP. Those that IPsec has encrypted pass, because they are ESP by then.
//
// coverage gets nil when the gate is on all interfaces, and otherwise the reason, before BlockClear returns
// and after each change. restored gets each deletion of a filter by another program.
func BlockClear(r Replication, coverage, restored func(error)) (*Gate, error) {
	// The gate of former addresses stays, because a connection may still use them.
	name := fmt.Sprintf("%s%s-%s", clearPrefix(r.Port), r.Own, r.Peer)
	g, err := load(&Gate{name: name}, []uint32{egress}, func(uint32, int) []instruction { return clearProgram(r) })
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
