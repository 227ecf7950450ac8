package esp

import (
	"fmt"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/driver/nettest"
)

// The keys need ESP, which many kernels for containers lack. The tests of volumes use them on lab kernels.

func TestRulesWithoutKeysPassNothing(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	if _, err := netlink.XfrmPolicyList(netlink.FAMILY_ALL); isUnsupported(err) {
		t.Skip("this kernel has no IPsec")
	}
	other := nettest.NewHost(t)
	other.Connect("wire")
	nettest.Run(t, "ip address add 10.0.0.1/24 dev wire", "ip address add fd00::1/64 dev wire nodad")
	other.Run("ip address add 10.0.0.2/24 dev wire", "ip address add fd00::2/64 dev wire nodad")
	other.Run("ip address add 10.0.0.3/24 dev wire", "ip address add fd00::3/64 dev wire nodad")

	for _, pattern := range []string{"10.0.0.%d", "fd00::%d"} {
		address := func(n int) netip.Addr { return netip.MustParseAddr(fmt.Sprintf(pattern, n)) }
		path, third := Path{Own: address(1), Peer: address(2), Port: 7800}, address(3)
		listen(t, path.Own, path.Port)
		other.Do(func() {
			listen(t, path.Peer, path.Port)
			listen(t, path.Peer, path.Port+1)
		})
		check := func(rules string, ofPath, ofThird bool) {
			t.Helper()
			expect(t, rules+", to the peer", ofPath, path.Own, path.Peer, path.Port)
			expect(t, rules+", to another port", true, path.Own, path.Peer, path.Port+1)
			other.Do(func() {
				expect(t, rules+", from the peer", ofPath, path.Peer, path.Own, path.Port)
				expect(t, rules+", from a third host", ofThird, third, path.Own, path.Port)
			})
		}

		check("no rules", true, true)
		enforce(t, path, Rules{Incoming: true}, true)
		check("incoming", false, false)
		enforce(t, path, Rules{Outgoing: true, Incoming: true}, true)
		enforce(t, path, Rules{Outgoing: true, Incoming: true}, false)
		enforce(t, path, Rules{Outgoing: true}, false)
		check("outgoing", false, true)
		enforce(t, Path{Own: path.Own, Peer: address(4), Port: path.Port}, Rules{Outgoing: true}, true)
		check("outgoing, after a change of the address", false, true)

		if err := Remove(path.Port); err != nil {
			t.Fatal(err)
		}
		if err := path.Probe(Full); err == nil {
			t.Error("a probe was sent without a key")
		}
		if mtu, err := path.MTU(); mtu != 1500 || err != nil {
			t.Errorf("the MTU is %d, %v", mtu, err)
		}
		if left, err := netlink.XfrmPolicyList(netlink.FAMILY_ALL); len(left) > 0 || err != nil {
			t.Errorf("after the removal and a probe: %v, %v", left, err)
		}
	}
}

func enforce(t *testing.T, path Path, rules Rules, adds bool) {
	t.Helper()
	if added, err := path.Enforce(rules); added != adds || err != nil {
		t.Fatalf("%+v on %v: added is %v, %v", rules, path, added, err)
	}
}

func listen(t *testing.T, address netip.Addr, port uint16) {
	listener, err := net.Listen("tcp", netip.AddrPortFrom(address, port).String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
}

func expect(t *testing.T, what string, connects bool, from, to netip.Addr, port uint16) {
	t.Helper()
	dialer := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0)), Timeout: 100 * time.Millisecond}
	if connects {
		dialer.Timeout = 20 * time.Second
	}
	conn, err := dialer.Dial("tcp", netip.AddrPortFrom(to, port).String())
	if err == nil {
		conn.Close()
	}
	if connects != (err == nil) {
		t.Errorf("%s: a connection from %s to %s has the result %v", what, from, to, err)
	}
}
