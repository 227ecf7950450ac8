package stream

import (
	"context"
	"net"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"

	"linuxha/internal/driver/keys/keystest"
)

// Either end limits the segments that the other one sends, which may run an older version.
func TestSegmentsAreSmall(t *testing.T) {
	check := func(end string, conn net.Conn, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		raw, err := conn.(*net.TCPConn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		raw.Control(func(fd uintptr) {
			if size, err := unix.GetsockoptInt(int(fd), unix.SOL_TCP, unix.TCP_MAXSEG); err != nil || size > 1200 {
				t.Errorf("the %s accepts segments of %d bytes (%v)", end, size, err)
			}
		})
	}
	alpha := startNode(t, keystest.NewAuthority(t), "alpha", 1, "127.0.0.2:17722")
	conn, err := net.Dial("tcp", "127.0.0.2:17722")
	check("listener", conn, err)

	var config net.ListenConfig
	config.SetMultipathTCP(false)
	plain, err := config.Listen(context.Background(), "tcp", "127.0.0.3:17722")
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	alpha.SetPeer("beta", []netip.AddrPort{netip.MustParseAddrPort("127.0.0.3:17722")}, 1)
	alpha.send("beta", 1)
	conn, err = plain.Accept()
	check("dialer", conn, err)
}
