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
			if err := g.Locate(map[string]Target{"ip": target}); err != nil {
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
