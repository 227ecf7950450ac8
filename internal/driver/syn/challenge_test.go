package syn

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/driver/nettest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// firewall admits only known connections, and new ones that begin with a SYN.
var firewall = []string{
	"nft add table inet f",
	"nft add chain inet f in { type filter hook input priority 0 ; }",
	"nft add rule inet f in ct state established accept",
	"nft add rule inet f in ct state new tcp flags == syn tcp dport 80 accept",
	"nft add rule inet f in meta l4proto tcp drop",
}

func TestChallenge(t *testing.T) {
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip(err)
	}
	if !nettest.Isolated(t) {
		return
	}
	clients := nettest.NewHost(t)
	clients.Connect("front")
	clients.Run("ip address add 10.1.0.2/24 dev front", "ip address add fd00::2/64 nodad dev front")
	clients.Run(firewall...)
	nettest.Run(t, "ip address add 10.1.0.1/24 dev front", "ip address add fd00::1/64 nodad dev front")
	listener, err := net.Listen("tcp", ":80")
	must(t, err)
	defer listener.Close()

	lists := map[netip.Addr][]Connection{netip.MustParseAddr("10.1.0.1"): nil, netip.MustParseAddr("fd00::1"): nil}
	connect := func(to netip.Addr) (client, server net.Conn) {
		clients.Do(func() { client, err = (&net.Dialer{KeepAlive: -1}).Dial("tcp", netip.AddrPortFrom(to, 80).String()) })
		must(t, err)
		server, err = listener.Accept()
		must(t, err)
		t.Cleanup(func() { client.Close(); server.Close() })
		client.SetDeadline(time.Now().Add(10 * time.Second))
		lists[to] = append(lists[to], Connection{80, netip.MustParseAddrPort(client.LocalAddr().String())})
		return client, server
	}
	waiting := map[netip.Addr]net.Conn{}
	for address := range lists {
		client, server := connect(address)
		raw, _ := server.(*net.TCPConn).SyscallConn()
		raw.Control(func(fd uintptr) { must(t, unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_REPAIR, 1)) })
		server.Close() // silently, in repair mode
		waiting[address] = client
	}
	nettest.Run(t, firewall...) // it has not seen those connections
	must(t, os.WriteFile("/proc/sys/net/netfilter/nf_conntrack_tcp_loose", []byte("0"), 0))

	for address := range lists {
		client, server := connect(address)
		must(t, Challenge(address, lists[address]))
		if _, err := waiting[address].Read(make([]byte, 1)); !errors.Is(err, unix.ECONNRESET) {
			t.Errorf("the waiting client of %v: %v", address, err)
		}
		server.Write([]byte{1})
		if _, err := client.Read(make([]byte, 1)); err != nil {
			t.Errorf("the working connection to %v: %v", address, err)
		}
	}
}
