package protect

import (
	"regexp"
	"strings"
	"testing"
)

func TestAStatelessUnitNeedsAProcess(t *testing.T) {
	firewall := unit("nftables")
	r := Request{Address: "10.0.0.9", Stateless: true, StatelessGiven: true, Takeover: VRRP, Commands: []string{"nft list chain ip nat post"}}
	stored, _ := propose(t, r, "", firewall)

	firewall.Hosts[0].Wrapper = true
	_, got := propose(t, r, "", firewall)
	expect(t, got, "error: nftables has no process", `address = "10.0.0.9"`, `takeover = "vrrp"`, `command = "nft list chain ip nat post" on_fail = "withdraw"`)
	parse(t, got[strings.Index(got, "resource"):])

	const imported = `resource "LAN" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9/24", takeover = "vrrp" }
}`
	_, got = propose(t, r, imported, firewall)
	expect(t, got, "give LAN a check", `resource "LAN"`, "nft list chain")

	_, got = propose(t, r, stored, firewall)
	expect(t, got, "!error", "nftables has no process, and a standby stops it", "delete the parameter serves there; then run 'ha unprotect nftables'")
	edited := parse(t, regexp.MustCompile(`serves *= "[^"]*",?`).ReplaceAllString(stored, ""))
	if _, err := Remove(edited, "nftables"); err != nil || edited.FindResource("nftables-ip") == nil {
		t.Errorf("the advised steps do not keep the address: %v", err)
	}

	firewall.Hosts[0].Parts = []string{"worker.service"}
	_, got = propose(t, r, "", firewall)
	expect(t, got, "!error", "!a standby stops it")
}
