package tickle

import (
	"net"
	"net/netip"
	"testing"

	"linuxha/internal/driver/nettest"
)

func TestOnlyNewConnectionsCauseAListing(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	nettest.Run(t, "ip link set lo up")
	listener, err := net.Listen("tcp", ":80")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	var c census
	server := netip.MustParseAddr("127.0.0.2")
	for want := range 3 {
		if found, err := c.take(start, func(ip netip.Addr) bool { return ip == server }); err != nil || len(found[server]) != want {
			t.Fatalf("want %d connections, got %v, %v", want, found, err)
		}
		if c.due(start.Add(interval)) {
			t.Error("an idle host lists its sockets")
		}
		conn, err := net.Dial("tcp", "127.0.0.2:80")
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		accepted, err := listener.Accept()
		if err != nil || !c.due(start.Add(interval)) {
			t.Fatal("a new connection goes unnoticed", err)
		}
		defer accepted.Close()
	}
}
