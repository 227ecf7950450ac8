package config

import (
	"fmt"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// CheckARPRate warns if the default arp_rate cannot announce all IPv4 addresses at once. The default
// cannot be higher: a switch with ARP inspection would disable the port of the node that takes over.
func CheckARPRate(cfg *cluster.Config) []Problem {
	var last *cluster.Resource
	count := 0
	for _, ip := range cfg.VirtualIPs() {
		r := cfg.FindResource(ip.ID)
		for word := range strings.FieldsSeq(ip.Address + " " + cfg.Param(r, "vrrp_addresses") + " " + cfg.Param(r, "vrrp_unadvertised")) {
			if a, err := cluster.ParseCompanion(word); err == nil && a.Addr.Is4() && cfg.Param(r, "arp_rate") == "" {
				last, count = r, count+1
			}
		}
	}
	if count <= builtin.DefaultARPRate {
		return nil
	}
	return []Problem{{At: title(last), Remark: true,
		Text: fmt.Sprintf("if one node takes over all %d IPv4 addresses, the default arp_rate delays the last by %ds or more", count, (count-1)/builtin.DefaultARPRate),
		Hint: "set arp_rate on each virtual IP: 0 if your switches do not limit ARP, and otherwise a rate below their limit"}}
}
