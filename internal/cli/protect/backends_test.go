package protect

import (
	"net/netip"
	"strings"
	"testing"

	"linuxha/internal/config"
)

func listening(u Unit, address string) Unit {
	u.Hosts[0].Listens = []netip.AddrPort{netip.MustParseAddrPort(address)}
	return u
}

// shopUnits returns a web server with two back ends, of which one has a socket.
func shopUnits() (nginx, php, shop, socket Unit) {
	socket = unit("shop.socket")
	socket.Hosts[0].Triggers = []string{"shop.service"}
	return listening(webServer(page("a.test", 200)), "0.0.0.0:443"), unit("php"), listening(unit("shop"), "0.0.0.0:8000"), socket
}

var statelessRequest = Request{Address: "10.0.0.9", Stateless: true, StatelessGiven: true}

func TestEachStatelessBackEndHasItsOwnClone(t *testing.T) {
	nginx, php, shop, socket := shopUnits()
	alone, _ := propose(t, statelessRequest, "", nginx)
	for name, c := range map[string]struct {
		running string
		units   []Unit
	}{
		"front first":          {"", []Unit{nginx, php, shop, socket}},
		"front last":           {"", []Unit{shop, php, nginx, socket}},
		"added later":          {alone, []Unit{nginx, php, shop, socket}},
		"added to its address": {alone, []Unit{php, shop, socket}},
	} {
		t.Run(name, func(t *testing.T) {
			after, got := propose(t, statelessRequest, c.running, c.units...)
			expect(t, got, `clone "nginx-clone" { resource = "nginx"`, `serves = "nginx-clone"`, `"nginx-ip"`,
				`clone "php-clone" { resource = "php"`, `clone "shop-clone" { resource = "shop-group"`, `["shop.socket", "shop"]`,
				`order "php-clone-stops-after-nginx-clone"`, "shop listens on port 8000", "!php listens")
			if again, got := propose(t, statelessRequest, after, c.units...); again != after || strings.HasPrefix(got, "error") {
				t.Errorf("a repetition changes it:\n%s", got)
			}
		})
	}
}

func TestACommandTestsTheUnitThatIsNamedFirst(t *testing.T) {
	nginx, php, _, _ := shopUnits()
	r := statelessRequest
	r.Commands = []string{"ping-php"}
	after, got := propose(t, r, "", php, nginx)
	if checks := parse(t, after).FindResource("php").Checks; len(checks) != 1 {
		t.Error(got)
	}
	expect(t, got, "A failed check is reported. php can be restarted")
}

func TestAStatelessUnitLeavesAloneAndReturns(t *testing.T) {
	nginx, php, _, _ := shopUnits()
	running, _ := propose(t, statelessRequest, "", nginx, php)
	for leaves, want := range map[string][]string{
		"php":   {"!php", `"nginx-ip"`, "!order"},
		"nginx": {"!nginx", `"php-clone"`, "!order"},
	} {
		cfg := parse(t, running)
		if _, err := Remove(cfg, leaves); err != nil {
			t.Fatal(err)
		}
		rest := string(config.Format(cfg))
		expect(t, rest, want...)
		_, got := propose(t, statelessRequest, rest, php, nginx)
		expect(t, got, `serves = "nginx-clone"`, `order "php-clone-stops-after-nginx-clone"`)
	}
	_, got := propose(t, Request{Address: "10.0.0.8"}, running, listening(unit("app"), "0.0.0.0:80"), php)
	expect(t, got, "error: php belongs to the stateless php-clone")
}
