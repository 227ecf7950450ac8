package mirror

import (
	"fmt"
	"net/netip"
	"strings"

	"linuxha/internal/cluster"
)

// resourceFile is the whole configuration that drbdadm gets for one volume. DRBD's files in /etc do not apply.
// The options of the connection are in connect.go.
type resourceFile struct {
	name     string // in the kernel
	hostname string
	minor    int
	disk     string
	linkEnds
	resyncRate int   // in MiB per second
	size       int64 // in KiB; 0: all of the disk
	// The handlers are shell commands.
	fencePeer, splitBrain string
}

// linkEnds are the addresses of a connection.
type linkEnds struct{ own, peer netip.AddrPort }

// minResyncRate is what a resync gets even while the service writes, in MiB per second.
const minResyncRate = 20

func (f resourceFile) text() string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("# The daemon of ha writes this file. A drbdadm command that changes the resource can lose data.")
	line("global { usage-count no; disable-ip-verification; }")
	line(`resource "%s" {`, f.name)
	line(`  device minor %d; disk "%s"; meta-disk internal;`, f.minor, f.disk)
	// drbdadm finds its own section by the host's name, which need not be the node's.
	line(`  on "%s" { address %s; }`, f.hostname, drbdAddress(f.own))
	line(`  on "peer-of-%s" { address %s; }`, f.hostname, drbdAddress(f.peer))
	line("  disk {")
	line("    fencing resource-and-stonith; on-io-error detach;")
	line("    c-fill-target 1M; c-min-rate %dM; c-max-rate %dM;", min(minResyncRate, f.resyncRate), f.resyncRate)
	if f.size > 0 {
		line("    size %dK;", f.size)
	}
	line("  }")
	line(`  handlers { fence-peer "%s"; split-brain "%s"; }`, f.fencePeer, f.splitBrain)
	line("}")
	return b.String()
}

func drbdAddress(address netip.AddrPort) string {
	if address.Addr().Is4() {
		return "ipv4 " + address.String()
	}
	return "ipv6 " + address.String()
}

// linkAddress returns a node's address on a link, which is counted from 1.
func linkAddress(state *cluster.State, node string, link, port int) (netip.AddrPort, error) {
	address, err := cluster.ReplicationAddress(state, node, link)
	return netip.AddrPortFrom(address, uint16(port)), err
}

// placeholderFor returns an address of the same family that leads to no other host.
func placeholderFor(own netip.AddrPort) netip.AddrPort {
	if own.Addr().Is4() {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), own.Port())
	}
	return netip.AddrPortFrom(netip.IPv6Loopback(), own.Port())
}
