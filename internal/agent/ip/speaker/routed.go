package speaker

import (
	"crypto/sha256"
	"errors"
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/agent/plugin"
)

// A speaker with claim, or without an address, is routed: its peers may be in other subnets.

// standIn returns what a router without an address advertises to members, so that two such routers
// differ even if their IDs do not. It has the family of the first listed address, or else of like.
func standIn(resource string, like netip.Addr, listed string) netip.Addr {
	for word := range strings.FieldsSeq(listed) {
		if word == "multicast" {
			like = netip.IPv4Unspecified()
		} else if addr, err := netip.ParseAddr(word); err == nil {
			like = addr
			break
		}
	}
	sum := sha256.Sum256([]byte(resource))
	if sum[0] = 240; like.Is6() { // reserved in both families
		return netip.AddrFrom16([16]byte(sum[:]))
	}
	return netip.AddrFrom4([4]byte(sum[:]))
}

// errNoClusterLink keeps a speaker out of an election in which it would reach no peer.
var errNoClusterLink = errors.New("no cluster link can carry its VRRP advertisements; list the nodes' addresses in vrrp_peers, and set vrrp_id")

// routeToMembers sends by unicast on one cluster link, preferably on the given interface.
func (c *Config) routeToMembers(link int, own []local, node string, members []plugin.Member) (r route, err error) {
	self := slices.IndexFunc(members, func(m plugin.Member) bool { return m.Name == node })
	if self < 0 || len(members[self].Links) == 0 { // a daemon that has just started knows no members
		r, _ = c.chooseRoute(link, own, node, nil)
		return r, nil
	}
	number := -1
	for n, addr := range members[self].Links {
		i := slices.IndexFunc(own, func(a local) bool { return a.Addr() == addr })
		if i >= 0 && r.link != link && (own[i].link == link || number < 0 && c.link == "") {
			number, r.link, r.source = n, own[i].link, addr
		}
	}
	if number < 0 {
		return r, errNoClusterLink
	}
	for _, m := range members {
		if m.Name != node && number < len(m.Links) {
			r.to = append(r.to, m.Links[number])
		}
	}
	return r, nil
}

// mayForward reports whether a peer's advertisements are accepted although a router has forwarded them.
func (s *speaker) mayForward(from netip.Addr) bool {
	if !s.config.routed || s.config.foreign {
		return s.config.routed && slices.Contains(s.config.peers, from)
	}
	// Until it knows the members, ignoring the master would make it claim the address.
	return len(s.members) == 0 || slices.ContainsFunc(s.members, func(m plugin.Member) bool { return slices.Contains(m.Links, from) })
}
