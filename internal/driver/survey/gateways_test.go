package survey

import (
	"log/slog"
	"net/netip"
	"os"
	"testing"
	"time"

	"linuxha/internal/driver/nettest"
)

func TestALostGatewayDoesNotStayLost(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	router := nettest.NewHost(t)
	router.Connect("front")
	router.Run("ip address add 10.1.0.1/24 dev front")
	nettest.Run(t, "ip address add 10.1.0.10/24 dev front", "ip route add default via 10.1.0.1")

	g := &Gateways{Log: slog.Default()}
	target := Target{Address: Address{netip.MustParseAddr("10.1.0.100"), "front"}}
	expect := func(what string, lost bool) {
		t.Helper()
		for start := time.Now(); time.Since(start) < 20*time.Second; {
			if err := g.Locate(map[string]Target{"ip": target}, nil); err != nil {
				t.Fatal(err)
			}
			if g.Probe(t.Context()); g.Lost()["ip"].IsValid() == lost {
				return
			}
		}
		t.Fatalf("%s: lost is not %t", what, lost)
	}
	expect("it answers", false)
	router.Run("ip address flush dev front")
	expect("it is silent", true)
	router.Do(func() {
		if err := os.WriteFile("/proc/sys/net/ipv4/icmp_echo_ignore_all", []byte("1"), 0); err != nil {
			t.Error(err)
		}
	})
	router.Run("ip address add 10.1.0.1/24 dev front")
	expect("it is back, but ignores pings", false)

	router.Run("ip address flush dev front")
	expect("it is silent again", true)
	nettest.Run(t, "ip route delete default")
	target.WasLost = true
	expect("its route has expired, while other nodes reach it", true)
	target.WasLost = false
	expect("it was taken out of service", false)
}

func TestRoutesOfADualStackHost(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	nettest.NewHost(t).Connect("front")
	g := &Gateways{Log: slog.Default()}
	after := func(command string, state routeState, lacking int) {
		t.Helper()
		nettest.Run(t, command)
		if len(g.routes) > 0 && !g.Rerouted() {
			t.Errorf("%s: not noticed", command)
		}
		if err := g.Locate(map[string]Target{"ip": {Address: Address{netip.MustParseAddr("10.1.0.100"), "front"}}}, nil); err != nil {
			t.Fatal(err)
		}
		r, watched := g.routes["ip"]
		if r.state != state || len(g.NeverRouted()) != lacking {
			t.Fatalf("%s: %+v, never routed: %v", command, r, g.NeverRouted())
		}
		if r.since = r.since.Add(-vanishAfter); watched {
			g.routes["ip"] = r
		}
		if g.Rerouted(); g.Rerouted() {
			t.Errorf("%s: the tables are listed without a change", command)
		}
	}
	after("ip address add 10.1.0.10/24 dev front", neverRouted, 1)
	after("ip -6 route add default via fe80::1 dev front", neverRouted, 1)
	after("ip address add 10.1.0.100/24 dev front", neverRouted, 0)
	after("ip route add default via 10.1.0.1", routed, 0)
	after("ip -4 route delete default", vanished, 0)
	after("ip -4 route add default via inet6 fe80::1 dev front", routed, 0)
	after("ip link set front down", unplugged, 0)
	after("ip link set front up", vanished, 0)
}

func TestABackupIsNotJudgedByTheHoldersGateway(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	router := nettest.NewHost(t)
	router.Connect("wan")
	router.Run("ip address add 192.0.2.1/30 dev wan", "ip address add 10.1.0.1/24 dev wan")
	nettest.Run(t, "ip address add 10.1.0.10/24 dev wan")
	const add, remove = "ip address add 192.0.2.2/30 dev wan", "ip address del 192.0.2.2/30 dev wan"
	virtual := netip.MustParsePrefix("192.0.2.2/30")
	for name, c := range map[string]struct {
		gateway      netip.Addr
		take, giveUp []string
	}{
		"a route of a notify command": {take: []string{add, "ip route add default via 192.0.2.1"}, giveUp: []string{"ip route del default", remove}},
		"a route of the address":      {take: []string{"ip route add default via 10.1.0.1 proto 104"}, giveUp: []string{"ip route del default"}},
		"the parameter gateway":       {gateway: netip.MustParseAddr("192.0.2.1"), take: []string{add}, giveUp: []string{remove}},
	} {
		g := &Gateways{Log: slog.Default()}
		locate := func() {
			target := Target{Address: Address{virtual.Addr(), "wan"}, Gateway: c.gateway, VRRP: true}
			if err := g.Locate(map[string]Target{"ip": target}, []netip.Prefix{virtual}); err != nil {
				t.Fatal(err)
			}
		}
		nettest.Run(t, c.take...)
		if locate(); !g.of["ip"].HolderOnly || g.routes["ip"].state == routed {
			t.Errorf("%s: the holder watches %+v, and has the route %+v", name, g.of, g.routes)
		}
		nettest.Run(t, c.giveUp...)
		if locate(); g.Any() {
			t.Errorf("%s: the backup watches %+v and %+v", name, g.of, g.routes)
		}
	}
}
