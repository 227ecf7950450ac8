package gateway

import (
	"context"
	"fmt"
	"net"
	"os"
	"testing"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"

	"linuxha/internal/driver/nettest"
)

func TestGateways(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	router := nettest.NewHost(t)
	router.Connect("eth0")
	router.Run("ip address add 10.1.0.1/24 dev eth0", "ip address add fe80::1/64 dev eth0 nodad")
	nettest.Run(t, "ip address add 10.1.0.10/24 dev eth0", "ip address add fe80::10/64 dev eth0 nodad",
		"ip route add 10.2.0.0/16 via 10.1.0.9",
		"ip route add default via 10.1.0.4 table 7",
		"ip route add default metric 20 nexthop via 10.1.0.2 nexthop via 10.1.0.3",
		"ip route add default metric 10 via 10.1.0.1",
		"ip -6 route add default via fe80::1 dev eth0")
	gateways, err := List()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, g := range gateways {
		got = append(got, g.Address.String())
	}
	if want := "[10.1.0.1 10.1.0.2 10.1.0.3 10.1.0.4 fe80::1]"; fmt.Sprint(got) != want {
		t.Fatalf("gateways %v, want %v", got, want)
	}
	expect := func(what string, g Gateway, want bool) {
		t.Helper()
		limit := 30 * time.Second
		if !want {
			limit = 200 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		if answered, err := g.Ping(ctx); err != nil || answered != want {
			t.Errorf("%s: answered = %v, error %v", what, answered, err)
		}
	}
	expect("IPv4", gateways[0], true)
	expect("IPv6 link-local", gateways[4], true)
	expect("absent", gateways[1], false)

	// From here on the router answers only the last request.
	var conn net.PacketConn
	router.Do(func() {
		if err = os.WriteFile("/proc/sys/net/ipv4/icmp_echo_ignore_all", []byte("1"), 0); err == nil {
			conn, err = net.ListenPacket("ip4:1", "")
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	expect("it ignores echo requests", gateways[0], false)
	go func() { // ends with conn
		buffer := make([]byte, 256)
		for {
			n, from, err := conn.ReadFrom(buffer)
			if err != nil {
				return
			}
			if m, err := icmp.ParseMessage(1, buffer[:n]); err == nil && m.Type == ipv4.ICMPTypeEcho && m.Body.(*icmp.Echo).Seq == 3 {
				reply, _ := (&icmp.Message{Type: ipv4.ICMPTypeEchoReply, Body: m.Body}).Marshal(nil)
				conn.WriteTo(reply, from)
			}
		}
	}()
	expect("two requests are lost", gateways[0], true)
}
