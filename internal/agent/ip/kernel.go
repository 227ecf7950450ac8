package ip

import (
	"errors"
	"math"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// add puts the address on a link. That it does is on file before: a daemon that ends
// in between leaves nothing that no stop removes.
func (a *Agent) add(resource string, c config, p *place) error {
	if err := a.record(resource, p); err != nil {
		return err
	}
	err := netlink.AddrAdd(p.link(), p.address(c))
	if err == nil || errors.Is(err, syscall.EEXIST) { // another program was faster: it is adopted
		return nil
	}
	a.forget(resource)
	return err
}

// forever is the lifetime of an address that never expires. It is no constant, since an
// int of 32 bits does not hold it.
var forever uint32 = math.MaxUint32

// address is what the kernel gets. It must not test an IPv6 address itself: that
// takes a second, and was done.
func (p *place) address(c config) *netlink.Addr {
	addr := &netlink.Addr{IPNet: p.ipNet(), Label: c.label}
	if c.addr.Is6() {
		addr.Flags = unix.IFA_F_NODAD
		addr.ValidLft = int(forever)
		if c.preferred {
			addr.PreferedLft = int(forever)
		}
	}
	return addr
}

// setLifetime changes that of an address that is there.
func setLifetime(c config, p *place) error {
	return netlink.AddrReplace(p.link(), p.address(c))
}

// remove takes the address off its link, and no other one with it.
func (a *Agent) remove(p *place) error {
	if p.prefix.Addr().Is4() {
		a.promoteSecondaries(p)
	}
	err := netlink.AddrDel(p.link(), &netlink.Addr{IPNet: p.ipNet(), Peer: p.peer})
	if errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.ENODEV) {
		return nil // gone meanwhile
	}
	return err
}

// promoteSecondaries makes the kernel keep the other IPv4 addresses of a network when
// the first one is removed. Otherwise the removal of a service address can take the
// host's own with it, and that of the host's own, by a restart of its network, the
// service addresses.
func (a *Agent) promoteSecondaries(p *place) {
	const (
		setting = "promote_secondaries"
		number  = 20 // IPV4_DEVCONF_PROMOTE_SECONDARIES in linux/ip.h
	)
	if kernelSetting("ipv4", p.name, setting) == "1" || kernelSetting("ipv4", "all", setting) == "1" {
		return
	}
	request := nl.NewNetlinkRequest(unix.RTM_SETLINK, unix.NLM_F_ACK)
	link := nl.NewIfInfomsg(unix.AF_UNSPEC)
	link.Index = int32(p.index)
	request.AddData(link)
	families := nl.NewRtAttr(unix.IFLA_AF_SPEC, nil)
	// Newer kernels refuse the settings unless they are marked as nested.
	settings := families.AddRtAttr(unix.AF_INET, nil).AddRtAttr(unix.IFLA_INET_CONF|unix.NLA_F_NESTED, nil)
	settings.AddRtAttr(number, nl.Uint32Attr(1))
	request.AddData(families)
	if _, err := request.Execute(unix.NETLINK_ROUTE, 0); err != nil {
		a.o.Log.Warn("other addresses of the network may be removed together with a virtual IP", "link", p.name, "setting", setting, "error", err)
		return
	}
	a.o.Log.Info("enabled promote_secondaries, so that removing an address keeps the others of its network", "link", p.name, "setting", setting)
}
