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

func TestWhatAnAddressMayFollow(t *testing.T) {
	const vrrp = `takeover = "vrrp", `
	for _, c := range []struct{ a, b, c, want string }{
		{vrrp + `vrrp_follows = "b"`, vrrp + `vrrp_group = "g"`, vrrp + `vrrp_group = "g"`, "<nil>"},
		{vrrp + `vrrp_follows = "c", vrrp_group = "g"`, vrrp + `vrrp_follows = "c", vrrp_group = "g"`, vrrp, "<nil>"},
		{vrrp + `vrrp_follows = "gateway"`, vrrp, vrrp, `there is no resource "gateway"`},
		{vrrp + `vrrp_follows = "b"`, "", vrrp, "b is no virtual IP with takeover"},
		{vrrp + `vrrp_follows = "a"`, vrrp, vrrp, "a always has the same holder"},
		{vrrp + `vrrp_follows = "b", vrrp_group = "g"`, vrrp + `vrrp_group = "g"`, vrrp, "b always has the same holder"},
		{vrrp + `vrrp_follows = "b"`, vrrp + `vrrp_follows = "a"`, vrrp, "b follows a itself"},
		{vrrp + `vrrp_follows = "c", vrrp_group = "g"`, vrrp + `vrrp_group = "g"`, vrrp, "b is in the same vrrp_group, but does not follow c"},
	} {
		text := ""
		for i, params := range []string{c.a, c.b, c.c} {
			text += fmt.Sprintf("resource \"%c\" {\nagent = \"ha:ip\"\nparams = { address = \"10.0.0.%d/24\", %s }\n}\n", 'a'+i, 10+i, params)
		}
		if _, err := readSite(text); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
