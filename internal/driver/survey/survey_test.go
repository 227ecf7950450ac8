package survey

import (
	"context"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/driver/nettest"
)

func TestSurvey(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	router := nettest.NewHost(t)
	router.Connect("front")
	router.Connect("direct")
	router.Run("ip address add 10.1.0.1/24 dev front")
	nettest.Run(t, "ip address add 10.1.0.10/24 dev front", "ip address add 10.2.0.10/24 dev direct")

	var virtual atomic.Value
	configure := func(ip, device string) { virtual.Store([]Address{{netip.MustParseAddr(ip), device}}) }
	list := func() ([]Address, error) { return virtual.Load().([]Address), nil }
	s := New([]netip.Addr{netip.MustParseAddr("10.2.0.10"), netip.MustParseAddr("10.1.0.10")}, list, slog.Default())
	var peer []netip.Addr
	expect := func(what string, want event.Surveyed) {
		t.Helper()
		for start := time.Now(); ; {
			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			got := s.Survey(ctx, peer)
			cancel()
			if got == want {
				return
			}
			if time.Since(start) > 20*time.Second {
				t.Fatalf("%s: got %+v, want %+v", what, got, want)
			}
		}
	}
	const gateway = "10.1.0.1"
	healthy, unplugged := event.Surveyed{Gateway: gateway, Answered: true}, event.Surveyed{Gateway: gateway, NoCarrier: true}

	configure("10.9.0.100", "")
	expect("no default route", event.Surveyed{})
	nettest.Run(t, "ip route add default via "+gateway)
	expect("a virtual IP without an interface leaves the links", healthy)
	router.Run("ip link set front down")
	expect("only the link without the gateway is left", event.Surveyed{Gateway: gateway})
	configure("10.9.0.100", "lo")
	router.Run("ip link set direct down")
	expect("no link is left", unplugged)
	router.Run("ip link set front up")
	configure("10.1.0.100", "front")
	expect("only the direct cable is out", healthy)
	router.Run("ip link set direct up", "ip link set front down")
	expect("only the clients' cable is out", unplugged)
	router.Run("ip link set front up", "ip address flush dev front")
	expect("the gateway is silent", event.Surveyed{Gateway: gateway})
	nettest.Run(t, "ip link set front down")
	expect("the route went with the interface", unplugged)
	nettest.Run(t, "ip link set front up")
	expect("the route stays away", event.Surveyed{})
	router.Run("ip address add 10.1.0.1/24 dev front")
	nettest.Run(t, "ip route add default via "+gateway)
	expect("the route is back", healthy)
	peer = []netip.Addr{netip.MustParseAddr("10.2.0.11"), netip.MustParseAddr("10.1.0.11")}
	expect("the peer is not on the network", event.Surveyed{Gateway: gateway, Answered: true, Absent: true})
	router.Run("ip address add 10.1.0.11/24 dev front")
	expect("the peer's kernel answers", event.Surveyed{Gateway: gateway, Answered: true, Present: true})

	links := s
	s = New([]netip.Addr{netip.MustParseAddr("127.0.0.2")}, list, slog.Default())
	expect("a cluster on loopback", event.Surveyed{})
	s = links
	nettest.Run(t, "ip link delete front")
	configure("10.1.0.100", "")
	expect("the interface is gone", unplugged)
}

func TestSurveyDoesNotWaitForTheKernel(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	blocked := func() ([]Address, error) { <-t.Context().Done(); return nil, nil }
	s := New([]netip.Addr{netip.MustParseAddr("10.1.0.10")}, blocked, slog.Default())
	for range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		if got := s.Survey(ctx, nil); got != (event.Surveyed{}) {
			t.Errorf("nothing is known, yet the answer is %+v", got)
		}
		cancel()
	}
}
