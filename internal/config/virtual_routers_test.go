package config_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestRouterIDsAreUniqueOnALink(t *testing.T) {
	const first = `address = "10.0.0.9/24", link = "eth0", vrrp_id = 51, vrrp_peers = "multicast"`
	for second, refused := range map[string]bool{
		`address = "10.0.0.10", vrrp_id = 51, vrrp_peers = "multicast"`:                                      true,
		`address = "10.0.1.9/24", link = "eth0", vrrp_id = 51, vrrp_peers = "10.0.0.1 10.0.0.2"`:             true,
		`address = "10.0.1.9/24", link = "eth1", vrrp_link = "eth0", vrrp_id = 51, vrrp_peers = "multicast"`: true,
		`address = "10.0.0.10/24", vrrp_id = 52, vrrp_peers = "multicast"`:                                   false,
		`address = "10.0.0.10/24", vrrp_id = 51`:                                                             false,
		`address = "10.0.0.10/24", link = "eth1", vrrp_id = 51, vrrp_peers = "multicast"`:                    false,
		`address = "10.0.1.9/24", vrrp_id = 51, vrrp_peers = "multicast"`:                                    false,
		`address = "fd00::9/64", link = "eth0", vrrp_id = 51, vrrp_peers = "multicast"`:                      false,
	} {
		const resource = "resource %q {\nagent = \"ha:ip\"\nparams = { takeover = \"vrrp\", %s }\n}\n"
		_, err := readSite(fmt.Sprintf(resource+resource, "a", first, "b", second))
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "vrrp_id 51 is also that of a") {
			t.Errorf("%s: got %v", second, err)
		}
	}
}
