package balancer

import (
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// attachment is how this host is connected to the clients' network.
type attachment struct {
	link    string
	index   int // nftables stores it, and it changes when the interface is recreated
	mac     net.HardwareAddr
	address netip.Addr // to which the other nodes forward
}

// locate returns the host's attachment at a link, for packets to a virtual IP.
func locate(link string, virtual netip.Addr) (attachment, error) {
	if link == "" {
		return attachment{}, fmt.Errorf("no interface has a network that contains %v", virtual)
	}
	l, err := netlink.LinkByName(link)
	if err != nil {
		return attachment{}, fmt.Errorf("interface %s: %w", link, err)
	}
	if l.Attrs().EncapType != "ether" {
		return attachment{}, fmt.Errorf("%s is not an Ethernet interface", link)
	}
	if strings.ContainsAny(l.Attrs().Name, `"\`) {
		return attachment{}, fmt.Errorf("nftables cannot quote the name of the interface %s", link)
	}
	if bond := spreadingBond(l); bond != nil {
		return attachment{}, fmt.Errorf("%s is in mode %v, which sends from several MAC addresses; use 802.3ad or active-backup", bond.Name, bond.Mode)
	}
	if l.Attrs().RawFlags&unix.IFF_LOWER_UP == 0 {
		return attachment{}, fmt.Errorf("%s has no carrier", link)
	}
	family := netlink.FAMILY_V4
	if virtual.Is6() {
		family = netlink.FAMILY_V6
	}
	entries, err := netlink.AddrList(l, family)
	for tries := 0; errors.Is(err, netlink.ErrDumpInterrupted) && tries < 5; tries++ {
		entries, err = netlink.AddrList(l, family)
	}
	if err != nil {
		return attachment{}, fmt.Errorf("list the addresses of %s: %w", link, err)
	}
	if virtual.Is6() {
		slices.Reverse(entries) // the oldest is the host's own
	}
	for _, entry := range entries {
		if own, _ := netip.AddrFromSlice(entry.IP); own.Unmap() != virtual {
			return attachment{l.Attrs().Name, l.Attrs().Index, l.Attrs().HardwareAddr, own.Unmap()}, nil
		}
	}
	return attachment{}, fmt.Errorf("%s has no address of its own in the family of %v", link, virtual)
}

// spreadingBond returns a bond at or below an interface that rewrites the source of frames, by which
// peers tell a node's packets from a client's.
func spreadingBond(l netlink.Link) *netlink.Bond {
	switch l := l.(type) {
	case *netlink.Bond:
		if l.Mode == netlink.BOND_MODE_BALANCE_TLB || l.Mode == netlink.BOND_MODE_BALANCE_ALB {
			return l
		}
	case *netlink.Vlan:
		if parent, err := netlink.LinkByIndex(l.ParentIndex); err == nil && l.NetNsID < 0 {
			return spreadingBond(parent)
		}
	case *netlink.Bridge:
		links, _ := netlink.LinkList() // an interrupted dump still has entries
		for _, port := range links {
			if port.Attrs().MasterIndex != l.Index {
				continue
			}
			if bond := spreadingBond(port); bond != nil {
				return bond
			}
		}
	}
	return nil
}

var loopback = &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 1, Name: "lo"}}

// isLocal reports whether lo has an address.
func isLocal(virtual netip.Addr) bool {
	entries, _ := netlink.AddrList(loopback, netlink.FAMILY_ALL) // an interrupted dump still has entries
	return slices.ContainsFunc(entries, func(entry netlink.Addr) bool { return entry.IP.Equal(virtual.AsSlice()) })
}

// setLocal adds a virtual IP to lo, or removes it. The host never prefers it as a source address.
func setLocal(virtual netip.Addr, present bool) error {
	entry := &netlink.Addr{IPNet: &net.IPNet{IP: virtual.AsSlice(), Mask: net.CIDRMask(virtual.BitLen(), virtual.BitLen())}, Scope: unix.RT_SCOPE_HOST}
	if virtual.Is6() {
		forever := uint32(math.MaxUint32)
		entry.Flags, entry.ValidLft = unix.IFA_F_NODAD|unix.IFA_F_NOPREFIXROUTE, int(forever)
	}
	change, done := netlink.AddrDel, unix.EADDRNOTAVAIL
	if present {
		change, done = netlink.AddrAdd, unix.EEXIST
	}
	if err := change(loopback, entry); err != nil && !errors.Is(err, done) {
		return fmt.Errorf("change %v on lo: %w", virtual, err)
	}
	return nil
}

// arpSettings keep ARP from revealing an IPv4 address on lo. The first value of each is the one to
// set, and the others do as well. NDP needs no such setting.
var arpSettings = map[string][]string{"arp_ignore": {"1", "2", "3", "8"}, "arp_announce": {"2"}}

const arpDirectory = "/proc/sys/net/ipv4/conf/all/"

// unsuitableARP returns the values of the settings that must change.
func unsuitableARP() (map[string]string, error) {
	unsuitable := map[string]string{}
	for name, good := range arpSettings {
		content, err := os.ReadFile(arpDirectory + name)
		if err != nil {
			return nil, err
		}
		if value := strings.TrimSpace(string(content)); !slices.Contains(good, value) {
			unsuitable[name] = value
		}
	}
	return unsuitable, nil
}

func setARP(name, value string) error { return os.WriteFile(arpDirectory+name, []byte(value), 0) }
