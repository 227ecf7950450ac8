package syn

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/driver/nettest"
	"linuxha/internal/driver/sockets"
)

// This host has the virtual IPs on lo and listens on port 81, as a balancer's node would. A probe
// that stayed on it would get the opposite replies.
func TestScan(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	listen := func(port string) {
		l, err := net.Listen("tcp", port)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
	}
	listen(":81")
	peer := nettest.NewHost(t)
	peer.Connect("front")
	peer.Run("ip link set lo up")
	peer.Do(func() { listen(":80") })
	var s Scanner
	defer s.Close()
	for network, suffix := range map[string]string{"10.1.0.": "/24", "fd00::": "/64 nodad"} {
		add := strings.NewReplacer("+", "ip address add "+network, "/", suffix).Replace
		nettest.Run(t, add("+1/ dev front"), add("+100 dev lo"), add("+101 dev lo"))
		peer.Run(add("+2/ dev front"), add("+100/ dev front"), add("+101 dev lo"))
		at := func(host string) netip.Addr { return netip.MustParseAddr(network + host) }
		from, err := SourceOn("front", at("100"), func(netip.Addr) bool { return true })
		if err != nil || from.Address != at("1") {
			t.Fatal(from, err)
		}
		nettest.Run(t, add("+102/ dev front")) // as after a takeover
		to := func(host string, port uint16, via string) Target {
			return Target{from, netip.AddrPortFrom(at(host), port), at(via), host != via}
		}
		targets := []Target{to("2", 80, "2"), to("2", 81, "2"), to("100", 80, "100"), to("100", 81, "100"), to("101", 80, "2"), to("101", 80, "3"), to("102", 81, "102")}
		want := []Reply{Accepted, Reset, Accepted, Reset, Accepted, None, Local}
		var got []Reply
		for try := 0; !slices.Equal(got, want); try++ {
			if got, err = s.Scan(targets, 200*time.Millisecond); err != nil || try == 50 {
				t.Fatalf("%s: got %v, want %v: %v", network, got, want, err)
			}
		}
	}
	peer.Do(func() {
		if err := sockets.Each(1<<netlink.TCP_ESTABLISHED|1<<netlink.TCP_SYN_RECV, func(x sockets.Socket) { t.Errorf("the server is left with %v", x) }); err != nil {
			t.Error(err)
		}
	})
}
