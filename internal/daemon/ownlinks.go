package daemon

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"linuxha/internal/driver/link"
	"linuxha/internal/driver/stream"
)

// MissingLink is one that the members have and a new node has not.
type MissingLink struct {
	Number int    // counted from 1
	Member string // a member's address on it
}

// linksOf asks a member for its addresses on all links. An older one refuses, and there are none.
func linksOf(ctx context.Context, member netip.AddrPort, config *tls.Config, request *joinRequest) ([]netip.AddrPort, error) {
	conn, err := dial(ctx, member, stream.ProtocolJoin, config)
	if err != nil {
		return nil, err
	}
	answer, err := exchange(ctx, conn, request)
	if err != nil {
		return nil, err
	}
	return link.ParseAddresses(answer.Links)
}

// fitLinks chooses this host's links by those of a member. Without an address in the network
// of link 1 it takes the one that a route there begins with: source, if link 1 is where the
// member was asked.
func fitLinks(member []netip.AddrPort, asked, source netip.AddrPort) ([]netip.AddrPort, *MissingLink, error) {
	links, err := sameNetworks(member, source.Port())
	if err != nil || len(links) == len(member) {
		return links, nil, err
	}
	missing := &MissingLink{Number: len(links) + 1, Member: member[len(links)].Addr().String()}
	if len(links) > 0 {
		return links, missing, nil
	}
	if member[0].Addr().WithZone("") != asked.Addr().WithZone("") {
		local, err := sourceAddress(member[0])
		if err != nil {
			return nil, nil, fmt.Errorf("this host has no address in the network of %s, which is link 1 of the members, and no route to it (%w): connect it, or give its address on each link with --link", missing.Member, err)
		}
		source = netip.AddrPortFrom(local, source.Port())
	}
	if len(member) == 1 {
		missing = nil
	}
	return []netip.AddrPort{source}, missing, nil
}

// sameNetworks finds this host's address on each link of a member: the one in the same
// network. A link has the same number on all nodes, so the first network that this host
// is not in ends the list.
func sameNetworks(member []netip.AddrPort, port uint16) ([]netip.AddrPort, error) {
	own, err := ownNetworks()
	if err != nil {
		return nil, err
	}
	var links []netip.AddrPort
	for _, there := range member {
		var best netip.Prefix
		for _, network := range own {
			taken := slices.Contains(links, netip.AddrPortFrom(network.Addr(), port))
			if !taken && network.Contains(there.Addr()) && (!best.IsValid() || network.Bits() > best.Bits()) {
				best = network
			}
		}
		if !best.IsValid() {
			break
		}
		links = append(links, netip.AddrPortFrom(best.Addr(), port))
	}
	return links, nil
}

// ownNetworks lists this host's own addresses, each with the length of its network.
func ownNetworks() (out []netip.Prefix, err error) {
	all, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list this host's addresses: %w", err)
	}
	for _, a := range all {
		// A secondary one is a service's, or (IPv6) temporary.
		if network, err := netip.ParsePrefix(a.IPNet.String()); err == nil && a.Flags&unix.IFA_F_SECONDARY == 0 {
			out = append(out, network)
		}
	}
	return out, nil
}

// checkOrder refuses a link that is in the network of a member's link with another number.
// Heartbeats would cross between the networks, and the loss of either could cut both links.
// Of an address that is in none of the member's networks nothing is known: it may be routed.
func checkOrder(links, member []netip.AddrPort) error {
	own, err := ownNetworks()
	if err != nil {
		return err
	}
	for i, here := range links {
		beside := func(there netip.AddrPort) bool {
			return slices.ContainsFunc(own, func(p netip.Prefix) bool { return p.Addr() == here.Addr() && p.Contains(there.Addr()) })
		}
		if k := slices.IndexFunc(member, beside); k >= 0 && i < len(member) && !beside(member[i]) {
			return badInput("%s is given as link %d, but its network is link %d of the members: give --link in their order (%s), or leave it out",
				here.Addr(), i+1, k+1, strings.Join(formatLinks(member), ", "))
		}
	}
	return nil
}
