package status

import (
	"net/netip"
	"strings"

	"linuxha/internal/cluster"
)

// addAddresses gives each virtual IP its address, and the service behind it.
func (v *View) addAddresses() {
	for _, ip := range v.State.Config.VirtualIPs() {
		p := v.Primitive(ip.ID)
		if p == nil {
			continue
		}
		text, _, _ := strings.Cut(ip.Address, "/")
		if address, err := netip.ParseAddr(text); err == nil {
			p.Address = address.String()
		}
		// In a group, the other members may have clients of their own.
		if served := v.Service(ip.Serves); served != nil && p.Service == p.ID && !v.isVirtualIP(served.ID) {
			v.Service(p.ID).Serves = served.ID
		}
	}
}

func (v *View) isVirtualIP(id string) bool {
	agent, _ := v.State.Config.ParamsOf(v.State.Config.FindResource(id))
	return agent == cluster.VirtualIPAgent
}
