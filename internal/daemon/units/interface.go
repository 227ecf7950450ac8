package units

import (
	"net"
	"net/netip"
	"slices"
)

// addressesBeside returns this host's addresses on the interfaces whose networks contain an address.
func addressesBeside(address netip.Addr) (beside []netip.Addr) {
	interfaces, _ := net.Interfaces() // Without them, the caller knows of no such address.
	for _, i := range interfaces {
		prefixes := prefixesOf(i)
		if !slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Contains(address) }) {
			continue
		}
		for _, p := range prefixes {
			beside = append(beside, p.Addr())
		}
	}
	return beside
}

func prefixesOf(i net.Interface) (prefixes []netip.Prefix) {
	addresses, _ := i.Addrs()
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			prefixes = append(prefixes, p)
		}
	}
	return prefixes
}
