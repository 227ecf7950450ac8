package syn

import (
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Source is where probes leave this host.
type Source struct {
	Interface int // index; with 0 the routes decide
	Address   netip.Addr
}

// SourceOn returns one of the host's own addresses on an interface, if possible in the network of
// the destination. It is zero if the interface has none of that family, or no carrier.
func SourceOn(name string, to netip.Addr, isOwn func(netip.Addr) bool) (found Source, err error) {
	link, err := netlink.LinkByName(name)
	if _, missing := err.(netlink.LinkNotFoundError); name == "" || missing {
		return Source{}, nil
	}
	if err != nil || link.Attrs().RawFlags&unix.IFF_LOWER_UP == 0 {
		return Source{}, err
	}
	entries, err := netlink.AddrList(link, netlink.FAMILY_ALL)
	if err != nil {
		return Source{}, fmt.Errorf("list the addresses of %s: %w", name, err)
	}
	for _, entry := range entries {
		address, _ := netip.AddrFromSlice(entry.IP)
		address = address.Unmap()
		if address.Is4() != to.Is4() || address == to || !address.IsGlobalUnicast() || entry.Flags&unix.IFA_F_TENTATIVE != 0 || !isOwn(address) {
			continue
		}
		if found = (Source{link.Attrs().Index, address}); entry.Contains(to.AsSlice()) {
			break
		}
	}
	return found, nil
}
