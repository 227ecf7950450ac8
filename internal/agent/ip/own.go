package ip

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// The kernel does not record who added an address, or why. An address that no resource has added
// or adopted is a virtual IP if it was added on top of the host's configuration: the interface
// already had an address in that network or, for a /32 or /128, any address. All others belong to
// the host. The agent never removes those, since that could disconnect the host.

// OwnAddresses returns the addresses that belong to this host, each with the reason.
func (a *Agent) OwnAddresses() (map[netip.Addr]string, error) {
	own := map[netip.Addr]string{}
	services := map[netip.Addr]bool{}
	noteServices := func() {
		for _, resource := range a.added.Names() {
			services[a.startOf(resource).Address.Addr()] = true
		}
	}
	noteServices()
	for _, family := range []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()} {
		addrs, err := addresses(family)
		if err != nil {
			return nil, err
		}
		noteServices() // before and after: starts and stops go on meanwhile
		if family.Is6() {
			slices.Reverse(addrs) // the kernel lists the newest first
		}
		networks := map[int][]netip.Prefix{} // of the host's addresses so far, by interface
		for _, entry := range addrs {
			prefix, ok := prefixOf(entry.IPNet)
			if !ok || services[prefix.Addr()] {
				continue
			}
			if why := whyOwn(entry, prefix, networks[entry.LinkIndex]); why != "" {
				own[prefix.Addr()] = why
				networks[entry.LinkIndex] = append(networks[entry.LinkIndex], prefix)
			}
		}
	}
	for _, addr := range a.linkAddresses() {
		own[addr] = "the address of a cluster link"
	}
	return own, nil
}

// linkAddresses returns this node's addresses on the cluster links.
func (a *Agent) linkAddresses() (addrs []netip.Addr) {
	for _, link := range a.o.Links {
		if withPort, err := netip.ParseAddrPort(link); err == nil {
			addrs = append(addrs, withPort.Addr().WithZone(""))
		} else if addr, err := netip.ParseAddr(link); err == nil {
			addrs = append(addrs, addr.WithZone(""))
		}
	}
	return addrs
}

const loopbackIndex = 1 // in every network namespace

// whyOwn returns why an address belongs to the host, "" if it does not. older are the host's
// addresses that its interface had before.
func whyOwn(entry netlink.Addr, prefix netip.Prefix, older []netip.Prefix) string {
	addr := prefix.Addr()
	precedes := func(p netip.Prefix) bool {
		return p.Contains(addr) || prefix.IsSingleIP() && !p.Addr().IsLinkLocalUnicast()
	}
	switch {
	case addr.IsLoopback():
		return "a loopback address"
	case entry.LinkIndex == loopbackIndex: // as behind a load balancer
		return ""
	case entry.Flags&unix.IFA_F_PERMANENT == 0:
		return "assigned by DHCP or autoconfiguration"
	case !slices.ContainsFunc(older, precedes):
		return fmt.Sprintf("the first address of its interface in %v", prefix.Masked())
	}
	return ""
}

// mayRemove reports whether an address that is on this host can be a virtual IP.
func (a *Agent) mayRemove(addr netip.Addr) (bool, error) {
	// A recorded address needs no listing, which concurrent changes can make fail, and the stop
	// with it. If the records were lost, a start may have added what looks like the host's own.
	// Leaving it could put it on two hosts.
	if a.isService(addr) || a.o.Lost {
		return !slices.Contains(a.linkAddresses(), addr), nil
	}
	own, err := a.OwnAddresses()
	return own[addr] == "", err
}

// adopt records an address that was on the host before any start, unless it is the host's own.
// Later the order of addresses may not show that any more: a restart of the network changes it.
func (a *Agent) adopt(resource string, p *place) {
	if a.startOf(resource).Address.IsValid() {
		return
	}
	may, err := a.mayRemove(p.prefix.Addr())
	if err == nil && may {
		a.o.Log.Info("adopted an address that was already present; a stop will remove it", "resource", resource, "address", p.prefix, "link", p.name)
		err = a.record(resource, p)
	}
	if err != nil {
		a.o.Log.Warn("cannot record an adopted address", "resource", resource, "address", p.prefix, "error", err)
	}
}
