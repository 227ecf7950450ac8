package ip

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/claim"
	"linuxha/internal/policy/iproute"
)

// config is what the parameters of ha:ip say.
type config struct {
	addr      netip.Addr // invalid: commands alone redirect the clients
	bits      int        // prefix length; -1: that of the interface's network
	link      string     // "": the interface whose network contains addr
	label     string
	routes    string        // see routeList
	preferred bool          // IPv6: new connections of the host may come from it
	interval  time.Duration // between announcements; 0 none
	vrrp      bool          // a speaker decides when the address is here
	balanced  bool
	routed    bool // a router delivers it, and may answer ARP for any address
	claim     claim.Config
	rate      int // of ARP frames a second, at most; 0 any
}

func parseConfig(params []cluster.NVPair) (config, error) {
	c := config{bits: -1, interval: 30 * time.Second, rate: builtin.DefaultARPRate}
	for _, p := range params {
		var err error
		switch p.Name {
		case "address":
			err = c.setAddress(p.Value)
		case cluster.TakeoverParam:
			c.vrrp = p.Value == builtin.TakeoverVRRP
			if !c.vrrp && p.Value != builtin.TakeoverFence {
				err = fmt.Errorf("%q is neither fence nor vrrp", p.Value)
			}
		case cluster.BalanceParam:
			c.balanced = p.Value != ""
		case "link":
			c.link = p.Value
		case "label":
			c.label = p.Value
		case cluster.RoutesParam:
			c.routes = p.Value
			_, err = iproute.Parse(p.Value)
		case "preferred_lft":
			c.preferred = p.Value == "forever"
			if !c.preferred && p.Value != "0" {
				err = fmt.Errorf("%q is neither 0 nor forever", p.Value)
			}
		case "announce_interval":
			c.interval, err = settings.ParseSeconds(p.Value)
		case "arp_rate":
			c.rate, err = strconv.Atoi(p.Value)
			if err != nil || c.rate < 0 || c.rate == 1 { // one to ask, one to tell
				err = fmt.Errorf("%q is neither 0 nor a whole number of at least 2", p.Value)
			}
		}
		if err != nil {
			return config{}, plugin.BadParam(p.Name, "%w", err)
		}
	}
	claimed, bad, err := claim.Parse(params)
	if err != nil {
		return config{}, plugin.BadParam(bad, "%w", err)
	}
	c.claim, c.routed = claimed, claimed.Claim != "" || !c.addr.IsValid()
	forVRRP := slices.IndexFunc(params, func(p cluster.NVPair) bool { return strings.HasPrefix(p.Name, "vrrp_") })
	switch {
	case !c.vrrp && forVRRP >= 0:
		return config{}, plugin.BadParam(params[forVRRP].Name, `it has no effect without takeover = "vrrp"`)
	case c.vrrp && c.link == "lo":
		return config{}, plugin.BadParam("link", "VRRP cannot announce an address on lo")
	case !c.addr.IsValid() && !c.vrrp && c.claim.Claim == "":
		return config{}, plugin.MissingParam("address")
	case c.label != "" && c.addr.Is6():
		return config{}, plugin.BadParam("label", "only IPv4 addresses have labels")
	case len(c.label) > 15 || len(c.link) > 15:
		return config{}, fmt.Errorf("parameters link and label: names of interfaces have at most 15 characters")
	}
	return c, nil
}

// addressOf returns the address that parameters of ha:ip name; without a length it has
// its own.
func addressOf(params []cluster.NVPair) (netip.Prefix, bool) {
	c, err := parseConfig(params)
	if err != nil || c.vrrp || !c.addr.IsValid() { // a speaker may never have added it
		return netip.Prefix{}, false
	}
	if c.bits < 0 {
		c.bits = c.addr.BitLen()
	}
	return netip.PrefixFrom(c.addr, c.bits), true
}

func (c *config) setAddress(text string) error {
	if prefix, err := netip.ParsePrefix(text); err == nil {
		c.addr, c.bits = prefix.Addr(), prefix.Bits()
	} else if addr, err := netip.ParseAddr(text); err == nil {
		c.addr = addr
	} else {
		return fmt.Errorf("%q is not an address such as 10.0.0.100/24 or 2001:db8::100/64", text)
	}
	switch {
	case c.addr.Is4In6() || c.addr.Zone() != "":
		return fmt.Errorf("%q: an address has no zone, and IPv4 is written without ::ffff", text)
	case c.addr.IsUnspecified() || c.addr.IsMulticast():
		return fmt.Errorf("%q is not the address of a host", text)
	}
	return nil
}
