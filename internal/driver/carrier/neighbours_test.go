package carrier

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/driver/nettest"
)

// Neighbours that are addressed without a carrier are resolved when it returns, although the
// kernel would repeat its ARP or NDP request only after an hour.
func TestNeighboursAreResolvedWhenTheCarrierReturns(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	set := func(name, value string) {
		if err := os.WriteFile("/proc/sys/net/"+name, []byte(value), 0); err != nil {
			t.Fatal(err)
		}
	}
	peer := nettest.NewHost(t)
	peer.Connect("eth0")
	set("ipv4/neigh/eth0/retrans_time_ms", "3600000")
	set("ipv6/neigh/eth0/retrans_time_ms", "3600000")
	nettest.Run(t, "ip address add 10.1.0.1/24 dev eth0", "ip address add fd00::1/64 dev eth0 nodad")
	peer.Run("ip address add 10.1.0.2/24 dev eth0", "ip address add fd00::2/64 dev eth0 nodad")
	var receiver net.PacketConn
	peer.Do(func() {
		set("ipv6/conf/eth0/keep_addr_on_down", "1")
		var err error
		if receiver, err = net.ListenPacket("udp", ":7700"); err != nil {
			t.Fatal(err)
		}
	})
	defer receiver.Close()

	changes := make(chan bool, 100)
	go Watch(t.Context(), []netip.Addr{netip.MustParseAddr("10.1.0.1")}, func(_ int, up bool) { changes <- up })
	for !<-changes {
	}
	peer.Run("ip link set eth0 down")
	for <-changes {
	}
	targets := []string{"10.1.0.2:7700", "[fd00::2]:7700"}
	for _, to := range targets {
		conn, err := net.Dial("udp", to)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Write([]byte(to)); err != nil {
			t.Fatal(err)
		}
	}
	peer.Run("ip link set eth0 up")
	for start := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		neighbours, err := netlink.NeighList(0, netlink.FAMILY_ALL)
		neighbours = slices.DeleteFunc(neighbours, func(n netlink.Neigh) bool { return !n.IP.IsPrivate() || n.HardwareAddr == nil })
		if len(neighbours) == len(targets) {
			break
		}
		if time.Since(start) > 20*time.Second {
			t.Fatalf("resolved only %v (%v)", neighbours, err)
		}
	}
	receiver.SetReadDeadline(time.Now().Add(20 * time.Second))
	if _, _, err := receiver.ReadFrom(make([]byte, 100)); err != nil {
		t.Errorf("the datagrams that waited were dropped: %v", err)
	}
}
