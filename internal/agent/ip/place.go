package ip

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// place is where an address is, or is to be.
type place struct {
	index  int
	name   string
	mac    net.HardwareAddr // of whatever length the kind of link has
	flags  uint32           // IFF_*
	prefix netip.Prefix
	peer   *net.IPNet // at the other end, if the address was added with one
	routed bool       // see config
	failed bool       // the kernel found the address in use elsewhere
}

// problem says why the place does not serve, or is "".
func (p *place) problem() string {
	switch {
	case p.failed:
		return fmt.Sprintf("the kernel found %v in use elsewhere", p.prefix.Addr())
	case p.flags&unix.IFF_UP == 0:
		return fmt.Sprintf("link %s is down", p.name)
	case p.flags&unix.IFF_LOWER_UP == 0:
		return fmt.Sprintf("link %s has no carrier", p.name)
	}
	return ""
}

// hasNeighbours tells whether there is anybody to tell of the address.
func (p *place) hasNeighbours() bool {
	return len(p.mac) > 0 && p.flags&(unix.IFF_LOOPBACK|unix.IFF_NOARP|unix.IFF_POINTOPOINT) == 0
}

// canAsk reports whether the link supports the check for a duplicate address.
func (p *place) canAsk() bool { return !p.routed && p.hasNeighbours() && len(p.mac) == len(broadcast) }

func (p *place) link() netlink.Link {
	return &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: p.index, Name: p.name}}
}

func (p *place) ipNet() *net.IPNet {
	return &net.IPNet{IP: p.prefix.Addr().AsSlice(), Mask: net.CIDRMask(p.prefix.Bits(), p.prefix.Addr().BitLen())}
}

func (p *place) inter() *net.Interface {
	return &net.Interface{Index: p.index, Name: p.name, HardwareAddr: p.mac}
}

func placeOn(l netlink.Link, prefix netip.Prefix) *place {
	attrs := l.Attrs()
	return &place{index: attrs.Index, name: attrs.Name, mac: attrs.HardwareAddr, flags: attrs.RawFlags, prefix: prefix}
}

// How well a link that has the address answers to what is looked for.
const (
	notMeant   = iota
	anyLink    // none is configured, or the address was moved from where it was added
	configured // it has the configured name
	known      // a start has added the address there, whatever the link's name is now
)

// meaning returns how well l answers. Addresses on loopback links are not on the
// network (hosts behind an LVS director have the service's own there): they count
// only where such a link is configured.
func meaning(l netlink.Link, c config, mine added) int {
	loopback := l.Attrs().RawFlags&unix.IFF_LOOPBACK != 0
	switch {
	case mine.Link == l.Attrs().Index && mine.Address.Addr() == c.addr:
		return known
	case c.link != "" && isNamed(l, c.link):
		return configured
	case !loopback && (c.link == "" || mine.Address.Addr() == c.addr):
		return anyLink
	}
	return notMeant
}

func isNamed(l netlink.Link, name string) bool {
	return l.Attrs().Name == name || slices.Contains(l.Attrs().AltNames, name)
}

// find returns where the address is now, or nil. mine is what a start of the same
// resource has added.
func find(c config, mine added) (*place, error) {
	addrs, err := addresses(c.addr)
	if err != nil {
		return nil, err
	}
	var found *place
	best := notMeant
	for _, a := range addrs {
		prefix, ok := prefixOf(a.IPNet)
		if !ok || prefix.Addr() != c.addr {
			continue
		}
		l, err := netlink.LinkByIndex(a.LinkIndex)
		if isMissing(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("query the link of %v: %w", c.addr, err)
		}
		if m := meaning(l, c, mine); m > best {
			best, found = m, placeOn(l, prefix)
			found.routed, found.peer, found.failed = c.routed, a.Peer, a.Flags&unix.IFA_F_DADFAILED != 0
		}
	}
	return found, nil
}

// choose returns where to put the address: the configured link, or that whose
// network contains it. isService tells of the cluster's own addresses.
func choose(c config, isService func(netip.Addr) bool) (*place, error) {
	if c.routed {
		return chooseRouted(c, isService)
	}
	if c.link != "" {
		l, err := netlink.LinkByName(c.link)
		if err != nil {
			return nil, fmt.Errorf("link %s: %w", c.link, err)
		}
		bits := c.bits
		if bits < 0 && l.Attrs().RawFlags&unix.IFF_LOOPBACK != 0 {
			bits = c.addr.BitLen()
		}
		if bits >= 0 {
			return placeOn(l, netip.PrefixFrom(c.addr, bits)), nil
		}
	}
	best, err := network(c, isService)
	switch {
	case err != nil:
		return nil, err
	case best == nil && c.link != "":
		return nil, fmt.Errorf("link %s has no network that contains %v; write the prefix length, %v/24 for example", c.link, c.addr, c.addr)
	case best == nil:
		return nil, fmt.Errorf("no link has a network that contains %v; set the parameter link", c.addr)
	}
	bits := best.prefix.Bits()
	if c.bits >= 0 {
		bits = c.bits
	}
	best.prefix = netip.PrefixFrom(c.addr, bits)
	return best, nil
}

// InterfaceFor returns the name of the interface that a start would put the address on, or "" if
// there is none. configured is the interface that the resource names, if any.
func (a *Agent) InterfaceFor(address netip.Addr, configured string) (string, error) {
	if configured != "" {
		return configured, nil
	}
	p, err := network(config{addr: address}, a.isService)
	if p == nil && err == nil && a.claims.Has(address) {
		p, _ = chooseRouted(config{addr: address}, a.isService) // without a default route there is none
	}
	if p == nil {
		return "", err
	}
	return p.name, nil
}

// network returns the place of the network that contains the address, or nil. Links
// that are up go first; then networks of the host's own addresses, since those of
// service addresses say nothing about the network; then narrow ones; then links with a
// carrier.
func network(c config, isService func(netip.Addr) bool) (*place, error) {
	addrs, err := addresses(c.addr)
	if err != nil {
		return nil, err
	}
	var best *place
	var bestRank []int
	links := map[int]netlink.Link{} // many virtual IPs share one
	for _, a := range addrs {
		prefix, ok := prefixOf(a.IPNet)
		if !ok || !prefix.Masked().Contains(c.addr) || prefix.IsSingleIP() {
			continue
		}
		l := links[a.LinkIndex]
		if l == nil {
			if l, err = netlink.LinkByIndex(a.LinkIndex); err != nil {
				continue
			}
			links[a.LinkIndex] = l
		}
		if c.link != "" && !isNamed(l, c.link) || c.link == "" && l.Attrs().RawFlags&unix.IFF_LOOPBACK != 0 {
			continue
		}
		flags := l.Attrs().RawFlags
		rank := []int{rankIf(flags&unix.IFF_UP != 0), rankIf(!isService(prefix.Addr())), prefix.Bits(), rankIf(flags&unix.IFF_LOWER_UP != 0)}
		if best == nil || slices.Compare(rank, bestRank) > 0 {
			best, bestRank = placeOn(l, prefix), rank
		}
	}
	return best, nil
}

func rankIf(better bool) int {
	if better {
		return 1
	}
	return 0
}

func addresses(like netip.Addr) ([]netlink.Addr, error) {
	family := netlink.FAMILY_V4
	if like.Is6() {
		family = netlink.FAMILY_V6
	}
	addrs, err := netlink.AddrList(nil, family)
	for tries := 0; errors.Is(err, netlink.ErrDumpInterrupted) && tries < 5; tries++ {
		addrs, err = netlink.AddrList(nil, family)
	}
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	return addrs, nil
}

func prefixOf(n *net.IPNet) (netip.Prefix, bool) {
	if n == nil {
		return netip.Prefix{}, false
	}
	addr, ok := netip.AddrFromSlice(n.IP)
	ones, bits := n.Mask.Size()
	addr = addr.Unmap()
	return netip.PrefixFrom(addr, ones), ok && bits == addr.BitLen()
}

func isMissing(err error) bool {
	var missing netlink.LinkNotFoundError
	return errors.As(err, &missing)
}
