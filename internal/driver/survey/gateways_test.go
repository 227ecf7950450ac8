package survey

import (
	"log/slog"
	"net/netip"
	"os"
	"testing"
	"time"

	"linuxha/internal/driver/gateway"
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
			if g.Probe(t.Context()); g.Lost()["ip"].Address.IsValid() == lost {
				return
			}
		}
		t.Fatalf("%s: lost is not %t", what, lost)
	}
	expect("it answers", false)
	router.Run("ip address flush dev front")
	expect("it is silent", true)
	ignorePings(t, router)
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

func ignorePings(t *testing.T, router *nettest.Host) {
	router.Do(func() {
		if err := os.WriteFile("/proc/sys/net/ipv4/icmp_echo_ignore_all", []byte("1"), 0); err != nil {
			t.Error(err)
		}
	})
}

// holderOf returns the gateways of a host with the virtual IP 192.0.2.2 on wan, after some commands.
func holderOf(t *testing.T, g *Gateways, commands ...string) *Gateways {
	t.Helper()
	nettest.Run(t, commands...)
	virtual := netip.MustParsePrefix("192.0.2.2/29")
	target := Target{Address: Address{virtual.Addr(), "wan"}, VRRP: true, BringsRoute: true}
	if err := g.Locate(map[string]Target{"ip": target}, []netip.Prefix{virtual}); err != nil {
		t.Fatal(err)
	}
	return g
}

func TestANewHolderExpectsAnAnswer(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	router := nettest.NewHost(t)
	router.Connect("wan")
	nettest.Run(t, "ip address add 192.0.2.2/29 dev wan")
	g := &Gateways{Log: slog.Default()}
	// A tenure returns how long a gateway may be silent from the start. Only its first probe is real.
	tenure := func() (patience time.Duration) {
		holderOf(t, g, "ip route add default via 192.0.2.1 proto 104").Probe(t.Context())
		x := g.of["ip"]
		r := g.records[x]
		for patience = gateway.Interval; !r.Lost() && patience < time.Hour; patience += gateway.Interval {
			r.Add(time.Now(), false)
		}
		g.records[x] = r
		if !g.Lost()["ip"].HolderOnly || len(holderOf(t, g, "ip route del default").Lost()) > 0 {
			t.Fatalf("the holder has not lost its gateway, or the backup has: %+v", r)
		}
		return patience
	}
	for _, seconds := range []time.Duration{10, 20, 40, 80, 160, 320, 320} {
		if got := tenure(); got != seconds*time.Second {
			t.Errorf("it waits %v, want %v", got, seconds*time.Second)
		}
	}
	router.Run("ip address add 192.0.2.1/29 dev wan")
	tenure()
	router.Run("ip address flush dev wan")
	if got := tenure(); got != 2*firstPatience {
		t.Errorf("after one loss of a gateway that had answered, it waits %v", got)
	}
}

func TestAHoldersGatewayThatIgnoresPings(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	router := nettest.NewHost(t)
	router.Connect("wan")
	router.Run("ip address add 192.0.2.1/29 dev wan", "ip address add 198.51.100.1/32 dev wan")
	ignorePings(t, router)
	nettest.Run(t, "ip address add 192.0.2.2/29 dev wan")
	for _, via := range []string{"192.0.2.1", "198.51.100.1 dev wan onlink"} {
		g := holderOf(t, &Gateways{Log: slog.Default()}, "ip route replace default proto 104 via "+via)
		for range 5 {
			if missed := g.Probe(t.Context()); missed || g.NeverAnswered() != nil {
				t.Fatalf("via %s: a probe counts as missed: %+v", via, g.records)
			}
		}
	}
}

func TestTheHostsOwnGatewayComesFirst(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	nettest.NewHost(t).Connect("wan")
	g := holderOf(t, &Gateways{Log: slog.Default()}, "ip address add 192.0.2.3/29 dev wan", "ip route add default via 192.0.2.1 metric 100")
	own := g.of["ip"]
	g.records[own] = gateway.Lost(time.Now())
	for _, command := range []string{"ip route add default via 192.0.2.1 proto 104", "ip route del default proto 104"} {
		if lost := holderOf(t, g, command).Lost(); lost["ip"] != own || own.HolderOnly {
			t.Errorf("%s: it has lost %+v, want %+v", command, lost, own)
		}
	}
}
