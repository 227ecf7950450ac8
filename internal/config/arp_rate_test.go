package config

import (
	"fmt"
	"testing"
)

func TestCheckARPRate(t *testing.T) {
	var nine string
	for i := range 9 {
		nine += fmt.Sprint(" 10.0.0.", i+1)
	}
	for more, want := range map[string]int{`"fd00::1"`: 0, `"10.0.0.50"`: 1, `"10.0.0.50", arp_rate = 10`: 0} {
		cfg := parseText(t, "site.hcl", fmt.Sprintf(`resource "vip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.100/24", takeover = "vrrp", vrrp_addresses = %q, vrrp_unadvertised = %s }
}`, nine, more))
		if got := CheckARPRate(cfg); len(got) != want {
			t.Errorf("with %s: %v", more, got)
		}
	}
}
