package nft

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"linuxha/internal/policy/balance"
)

const (
	// Memory is how long the kernel remembers a connection without packets. After that its packets
	// go to the bucket's owner, unless it is in Rules.Kept.
	Memory = 15 * time.Second
	// maxFlows bounds each set of connections. One that does not fit is treated as forgotten.
	maxFlows = 262144

	tablePrefix = "ha_"
	entryChain  = "ingress"
)

// Flow identifies a connection to the virtual IP.
type Flow struct {
	Client netip.AddrPort
	Port   uint16
}

// Peer is a node on the clients' network.
type Peer struct {
	MAC     net.HardwareAddr
	Address netip.Addr
}

// Rules describe one node's table for one virtual IP.
type Rules struct {
	Address netip.Addr
	Ports   []uint16
	Link    string
	MAC     net.HardwareAddr // of Link
	Peers   map[string]Peer  // the other nodes; a name in Table that is missing here is this node
	Table   balance.Table

	Accepts bool   // new connections
	Forgets bool   // the instance has stopped, and its connections with it
	Kept    []Flow // stay on this node however long they are idle
}

func tableOf(address netip.Addr) string {
	return tablePrefix + strings.NewReplacer(".", "_", ":", "_").Replace(address.String())
}

// script returns the input for nft. It replaces the rules atomically, and keeps the recent connections.
func (r *Rules) script() string {
	ip, addressType, hops, tooBig := "ip", "ipv4_addr", "ip ttl", "icmp type destination-unreachable icmp code 4"
	if r.Address.Is6() {
		ip, addressType, hops, tooBig = "ip6", "ipv6_addr", "ip6 hoplimit", "icmpv6 type packet-too-big"
	}
	var out strings.Builder
	table := "netdev " + tableOf(r.Address)
	line := func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) }
	chain := func(name string, rules ...string) {
		line("add chain %s %s", table, name)
		for _, rule := range rules {
			line("add rule %s %s %s", table, name, rule)
		}
	}
	line("add table %s\nflush table %[1]s", table)
	set := fmt.Sprintf("type %s . inet_service . inet_service; size %d; flags dynamic", addressType, maxFlows)
	for _, name := range []string{"recent", "opening"} { // opening: the client has sent only a SYN
		line("add set %s %s { %s, timeout; timeout %ds; }", table, name, set, Memory/time.Second)
	}
	line("add set %s kept { %s; }\nflush set %[1]s kept", table, set)
	if kept := r.Kept[:min(len(r.Kept), maxFlows/2)]; len(kept) > 0 {
		line("add element %s kept { %s }", table, join(kept, func(f Flow) string {
			return fmt.Sprintf("%v . %d . %d", f.Client.Addr(), f.Client.Port(), f.Port)
		}))
	}

	// A hop limit of 1 tells a peer to take a packet. It also ends any loop.
	names := slices.Sorted(maps.Keys(r.Peers))
	for i, name := range names {
		forward := fmt.Sprintf("fwd %s to %v device %q", ip, r.Peers[name].Address, r.Link)
		chain(fmt.Sprint("visit", i), forward)
		chain(fmt.Sprint("give", i), hops+" set 2 "+forward)
	}
	target := func(name, peer, own string) string {
		if i, found := slices.BinarySearch(names, name); found {
			return fmt.Sprint(peer, i)
		}
		return own
	}
	byBucket := func(to func(balance.Route) string) string {
		verdicts := make([]string, len(r.Table))
		for bucket, route := range r.Table {
			verdicts[bucket] = fmt.Sprintf("%d: goto %s", bucket, to(route))
		}
		return fmt.Sprintf("jhash %s saddr . tcp sport mod %d seed %d vmap { %s }", ip, balance.Buckets, balance.Seed(r.Address.String()), strings.Join(verdicts, ", "))
	}

	flow, syn := ip+" saddr . tcp sport . tcp dport", "tcp flags & (syn | ack) == syn"
	chain("take", "update @recent { "+flow+" }", syn+" update @opening { "+flow+" } accept", "delete @opening { "+flow+" }", "accept")
	chain("pass", byBucket(func(route balance.Route) string {
		if route.Next == "" {
			return target(route.Owner, "give", "take")
		}
		return target(route.Next, "visit", "take")
	}), "drop") // a lookup can miss while the rules are replaced; the local stack would reset the connection
	switch {
	case r.Forgets:
		chain("here", "goto pass") // before the lookups below: see Install
	case r.Accepts:
		chain("here", syn+" goto take")
	default:
		// A retransmitted SYN must stay here, or two servers would answer it. Any other SYN of a known
		// connection means that the client reuses its port.
		chain("here", syn+" "+flow+" @opening goto take", fmt.Sprintf("%s delete @recent { %s } delete @kept { %[2]s } goto pass", syn, flow))
	}
	chain("here", flow+" @recent goto take", flow+" @kept goto take", "goto pass")

	forUs, fromClient := fmt.Sprintf("meta pkttype host %s daddr %v", ip, r.Address), ""
	var entry []string
	if len(names) > 0 {
		fromClient = fmt.Sprintf("ether saddr != { %s } ", join(names, func(name string) string { return r.Peers[name].MAC.String() }))
		copies := []string{fmt.Sprint("ether saddr set ", r.MAC)}
		for _, name := range names {
			copies = append(copies, fmt.Sprintf("ether daddr set %v dup to %q", r.Peers[name].MAC, r.Link))
		}
		chain("copy", copies...)
		entry = append(entry, fmt.Sprintf("%s %s %sgoto copy", forUs, tooBig, fromClient)) // any node may have that connection
	}
	chain("first", byBucket(func(route balance.Route) string { return target(route.First, "visit", "here") }), "drop")
	chain("balance", hops+" 1 goto take", fromClient+"goto first", "goto here")
	for _, port := range r.Ports { // not a set, in which a lookup can miss
		entry = append(entry, fmt.Sprintf("%s tcp dport %d goto balance", forUs, port))
	}
	line("add chain %s %s { type filter hook ingress device %q priority 0; }", table, entryChain, r.Link)
	chain(entryChain, entry...)
	return out.String()
}

func join[T any](items []T, text func(T) string) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = text(item)
	}
	return strings.Join(texts, ", ")
}
