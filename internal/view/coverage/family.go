package coverage

import (
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// family returns the name and the loopback address of an address's family.
func family(address string) (name, loopback string) {
	if strings.Contains(address, ":") {
		return "IPv6", "::1"
	}
	return "IPv4", "127.0.0.1"
}

// InOtherFamily returns a local check for the other address family, if one of the virtual IPs has that.
func InOtherFamily(c cluster.Check, ips []cluster.VirtualIP) (_ cluster.Check, ok bool) {
	own, _ := family(c.Target())
	for _, ip := range ips {
		name, loopback := family(ip.Address)
		if name == own || !IsLocal(c) || c.DNS != "" {
			continue
		}
		address := netip.AddrPortFrom(netip.MustParseAddr(loopback), cluster.CheckPort(c)).String()
		if c.HTTP == "" {
			c.TCP = address
		} else if u, err := c.URL(); err == nil {
			u.Host = address
			c.HTTP = u.String()
		}
		return c, true
	}
	return c, false
}

// UncheckedFamily names the pages of the family that has a virtual IP, if only the other has page checks.
func UncheckedFamily(checks []cluster.Check, ips []cluster.VirtualIP) []string {
	var checked []string
	for _, c := range checks {
		if name, _ := family(c.Target()); c.HTTP != "" {
			checked = append(checked, name)
		}
	}
	for _, ip := range ips {
		if name, _ := family(ip.Address); checked != nil && !slices.Contains(checked, name) {
			return []string{"the pages over " + name}
		}
	}
	return nil
}
