package serving

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/survey"
	"linuxha/internal/policy/iproute"
)

// A virtual IP has one target for each of its interfaces. That of the parameter address is named like
// the resource, and the others RESOURCE@INTERFACE. Peers are asked about a target by its name.

// resourceOfTarget returns the virtual IP that a target belongs to.
func resourceOfTarget(name string) string {
	id, _, _ := strings.Cut(name, "@")
	return id
}

// gatewayTargets returns the targets of all virtual IPs, by name.
func (sv *Serving) gatewayTargets(cfg *cluster.Config) map[string]survey.Target {
	targets := map[string]survey.Target{}
	for _, ip := range cfg.VirtualIPs() {
		prefix, err := cluster.ParseAddress(ip.Address)
		if err != nil || ip.Gateway == "none" {
			continue
		}
		first := sv.placeOf(prefix.Addr(), ip.Link)
		if first.Interface == "lo" {
			continue
		}
		routes, _ := iproute.Parse(cfg.Param(cfg.FindResource(ip.ID), cluster.RoutesParam)) // the agent reports an error
		targetAt := func(place survey.Address) survey.Target {
			serves := func(r iproute.Route) bool { return r.IsDefaultFor(place.IP) }
			return survey.Target{Address: place, VRRP: ip.VRRP, BringsRoute: slices.ContainsFunc(routes, serves)}
		}
		for _, place := range slices.Backward(sv.furtherPlaces(cfg, ip, first.IP, routes)) { // the first on an interface counts
			if !slices.Contains([]string{"", "lo", first.Interface}, place.Interface) {
				targets[ip.ID+"@"+place.Interface] = targetAt(place)
			}
		}
		main := targetAt(first)
		main.Gateway, _ = netip.ParseAddr(ip.Gateway)
		targets[ip.ID] = main
	}
	return targets
}

// furtherPlaces returns the interfaces of a virtual IP's other addresses and routes, and those that its
// speaker needs. Each has an address that shows the family.
func (sv *Serving) furtherPlaces(cfg *cluster.Config, ip cluster.VirtualIP, address netip.Addr, routes []iproute.Route) []survey.Address {
	places := sv.companionPlaces(cfg, ip)
	for _, r := range routes {
		places = append(places, survey.Address{IP: r.To.Addr(), Interface: r.Link})
	}
	r := cfg.FindResource(ip.ID)
	for name := range strings.FieldsSeq(cfg.Param(r, "vrrp_link") + " " + cfg.Param(r, "vrrp_track_links")) {
		places = append(places, survey.Address{IP: address, Interface: name})
	}
	return places
}

// companionPlaces returns the addresses that move with a virtual IP, each with its interface.
func (sv *Serving) companionPlaces(cfg *cluster.Config, ip cluster.VirtualIP) (places []survey.Address) {
	for _, c := range cluster.CompanionsOf(cfg, ip) {
		places = append(places, sv.placeOf(c.Addr, cmp.Or(c.Link, ip.Link)))
	}
	return places
}

func (sv *Serving) placeOf(address netip.Addr, configured string) survey.Address {
	name, _ := sv.runner.Addresses().InterfaceFor(address, configured) // without one there is nothing to watch
	return survey.Address{IP: address, Interface: name}
}

// virtualNetworks returns every virtual address with the network that it gives its holder, if any.
func virtualNetworks(cfg *cluster.Config) (all []netip.Prefix) {
	for _, ip := range cfg.VirtualIPs() {
		prefix, err := cluster.ParseAddress(ip.Address)
		if err != nil {
			continue
		}
		for _, c := range append(cluster.CompanionsOf(cfg, ip), cluster.Companion{Addr: prefix.Addr(), Bits: prefix.Bits()}) {
			if ip.Claimed {
				c.Bits = c.Addr.BitLen()
			}
			all = append(all, netip.PrefixFrom(c.Addr, c.Bits))
		}
	}
	return all
}
