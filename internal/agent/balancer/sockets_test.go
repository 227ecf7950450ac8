package balancer

import (
	"net"
	"net/netip"
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/nettest"
)

func TestClosedPorts(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	nettest.Run(t, "ip link set lo up")
	for _, at := range [][2]string{{"tcp4", "0.0.0.0:1"}, {"tcp", ":2"}, {"tcp6", "[::]:3"}, {"tcp4", "127.0.0.1:4"}, {"tcp4", "127.0.0.2:5"}} {
		l, err := net.Listen(at[0], at[1])
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
	}
	for address, want := range map[string][]uint16{"127.0.0.1": {3, 5, 6}, "::1": {1, 4, 5, 6}} {
		got, err := closedPorts(cluster.Balancer{Address: netip.MustParseAddr(address), Ports: []uint16{1, 2, 3, 4, 5, 6}})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("at %s the ports %v are closed (%v), want %v", address, got, err, want)
		}
	}
}
