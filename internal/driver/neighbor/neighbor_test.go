package neighbor

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"linuxha/internal/driver/nettest"
)

func TestFind(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	peer := nettest.NewHost(t)
	peer.Connect("front")
	peer.Run("ip address add 10.1.0.2/24 dev front", "ip address add fd01::2/64 dev front nodad")
	nettest.Run(t, "ip address add 10.1.0.1/24 dev front", "ip address add fd01::1/64 dev front nodad")
	front, err := net.InterfaceByName("front")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		addresses []string
		want      Presence
	}{
		{[]string{"10.1.0.2"}, Present},
		{[]string{"10.1.0.3"}, Absent},
		{[]string{"fd01::3"}, Absent},
		{[]string{"fd01::2"}, Present},
		{[]string{"10.2.0.3"}, Unknown}, // on another network, so nothing is known
		{[]string{"10.2.0.3", "10.1.0.3"}, Absent},
	} {
		var addresses []netip.Addr
		for _, a := range c.addresses {
			addresses = append(addresses, netip.MustParseAddr(a))
		}
		// The link-local address cannot be used while the kernel checks it for duplicates.
		for start := time.Now(); ; time.Sleep(50 * time.Millisecond) {
			got, err := Find(t.Context(), front.Index, addresses, 150*time.Millisecond)
			if err == nil && got == c.want {
				break
			}
			if time.Since(start) > 20*time.Second {
				t.Fatalf("%v: got %d, %v; want %d", c.addresses, got, err, c.want)
			}
		}
	}
}
