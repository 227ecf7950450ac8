package speaker

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"linuxha/internal/agent/plugin"
)

// route is how a speaker's advertisements travel.
type route struct {
	link   int // the interface's index
	source netip.Addr
	to     []netip.Addr
}

// local is an address of this host.
type local struct {
	netip.Prefix
	link int
}

// findRoute returns the route, or why this host cannot take part in the election now.
func (c *Config) findRoute(addresses Addresses, node string, members []plugin.Member) (route, error) {
	name, err := addresses.Locate()
	if err != nil {
		return route{}, err
	}
	for _, tracked := range c.tracked {
		if _, err := workingLink(tracked); err != nil {
			return route{}, err
		}
	}
	for _, r := range addresses.Routes() {
		if r.Link == "" {
			continue
		}
		if _, err := workingLink(r.Link); err != nil {
			return route{}, err
		}
	}
	if c.link != "" {
		name = c.link
	}
	link, err := workingLink(name)
	if err != nil {
		return route{}, err
	}
	own, err := c.ownAddresses(addresses)
	if err != nil {
		return route{}, err
	}
	if c.routed && !c.foreign {
		return c.routeToMembers(link, own, node, members)
	}
	r, ok := c.chooseRoute(link, own, node, members)
	if !ok {
		return route{}, fmt.Errorf("interface %s has no address to send VRRP advertisements from; add one, or set vrrp_link", name)
	}
	return r, nil
}

// workingLink returns the index of an interface that is up and has a carrier.
func workingLink(name string) (int, error) {
	link, err := netlink.LinkByName(name)
	if _, missing := errors.AsType[netlink.LinkNotFoundError](err); missing {
		return 0, fmt.Errorf("there is no interface %s", name)
	}
	if err != nil {
		return 0, fmt.Errorf("interface %s: %w", name, err)
	}
	if link.Attrs().RawFlags&unix.IFF_LOWER_UP == 0 {
		return 0, fmt.Errorf("interface %s is down or has no carrier", name)
	}
	return link.Attrs().Index, nil
}

// ownAddresses returns the possible sources of advertisements, oldest first.
func (c *Config) ownAddresses(addresses Addresses) (own []local, err error) {
	all, err := addresses.Others(c.primary)
	if !c.is4() {
		slices.Reverse(all)
	}
	for _, entry := range all {
		addr, _ := netip.AddrFromSlice(entry.IP)
		bits, _ := entry.Mask.Size()
		if addr = addr.Unmap(); entry.Flags&unix.IFA_F_TENTATIVE == 0 && !slices.Contains(c.addresses(), addr) {
			own = append(own, local{netip.PrefixFrom(addr, bits), entry.LinkIndex})
		}
	}
	return own, err
}

// chooseRoute selects the source and the destinations. It fails if the interface has no address.
func (c *Config) chooseRoute(link int, own []local, node string, members []plugin.Member) (route, bool) {
	var mine, others []netip.Addr // on cluster links
	for _, m := range members {
		if m.Name == node {
			mine = m.Links
		} else {
			others = append(others, m.Links...)
		}
	}
	linkLocal := len(c.peers) == 0 || c.peers[0].IsLinkLocalUnicast()
	var source local
	for _, fits := range []func(local) bool{
		func(a local) bool { return slices.Contains(c.sources, a.Addr()) },
		func(a local) bool { return slices.Contains(c.peers, a.Addr()) },
		func(a local) bool { return a.link == link && !c.foreign && slices.Contains(mine, a.Addr()) },
		func(a local) bool { return a.link == link && (c.is4() || a.Addr().IsLinkLocalUnicast() == linkLocal) },
		func(a local) bool { return a.link == link && !c.foreign },
	} {
		if i := slices.IndexFunc(own, fits); i >= 0 {
			source = own[i]
			break
		}
	}
	r := route{link: link, source: source.Addr()}
	if c.multicast.IsValid() {
		r.to = append(r.to, c.multicast)
	}
	for _, peer := range c.peers {
		if !slices.ContainsFunc(own, func(a local) bool { return a.Addr() == peer }) {
			r.to = append(r.to, peer)
		}
	}
	// Members get both: unicast passes networks that drop multicast, and multicast reaches
	// members whose address in this network is not known.
	for _, other := range others {
		if !c.foreign && source.Contains(other) {
			r.to = append(r.to, other)
		}
	}
	return r, source.IsValid()
}

// admits returns why a packet's origin is not one of the peers, or nil.
func (c *Config) admits(r route, p packet) error {
	switch {
	case slices.Contains(r.to, p.From):
		return nil
	case len(c.peers) > 0:
		return errors.New("its source is not in vrrp_peers")
	case p.link != r.link:
		return errOtherInterface
	}
	return nil
}

// errOtherInterface is normal for a host with two interfaces in one network.
var errOtherInterface = errors.New("it arrived on another interface")
