package gate

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// isRefused reports whether a connection to a closed port gets its answer in time.
func isRefused(from, to netip.Addr, port uint16, timeout time.Duration) bool {
	dialer := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0)), Timeout: timeout}
	_, err := dialer.Dial("tcp", netip.AddrPortFrom(to, port).String())
	return errors.Is(err, unix.ECONNREFUSED)
}

// The tests of volumes show on lab kernels that ESP passes.
func TestClearPacketsAreBlockedUntilTheyAreAdmitted(t *testing.T) {
	const port = 7800
	c := connect(t, "eth0", own[0], own[1], guarded[0], guarded[1])
	for i, self := range own {
		peer, third, otherOwn := self.Next(), self.Next().Next(), guarded[i]
		must(t, c.handle.AddrAdd(c.far, &netlink.Addr{IPNet: netlink.NewIPNet(third.AsSlice()), Flags: unix.IFA_F_NODAD}))
		connections := []struct {
			name                 string
			from, to             netip.Addr
			port                 uint16
			isInbound, isBlocked bool
		}{
			{"to the peer", self, peer, port, false, true},
			{"from the peer", peer, self, port, true, true},
			{"from a third host", third, self, port, true, true},
			{"to a third host", self, third, port, false, false},
			{"to another port", self, peer, port + 1, false, false},
			{"to another address of this host", peer, otherOwn, port, true, false},
		}
		check := func(hasGate bool) {
			for _, x := range connections {
				want, timeout := true, 20*time.Second
				if hasGate && x.isBlocked {
					want, timeout = false, 100*time.Millisecond
				}
				var got bool
				if x.isInbound {
					inside(func() { got = netns.Set(c.namespace) == nil && isRefused(x.from, x.to, x.port, timeout) })
				} else {
					got = isRefused(x.from, x.to, x.port, timeout)
				}
				if got != want {
					t.Errorf("%v, with a gate: %v; a connection %s is answered: %v", self, hasGate, x.name, got)
				}
			}
		}

		check(false)
		report := func(err error) {
			if err != nil {
				t.Error(err)
			}
		}
		g, err := BlockClear(Replication{Own: self, Peer: peer, Port: port}, report, report)
		must(t, err)
		g.Release()
		must(t, AdmitClear(port/10))
		check(true)
		must(t, AdmitClear(port))
		check(false)
	}
}

func TestOnlyTheInterfaceToThePeerNeedsTheGate(t *testing.T) {
	const port = 7800
	connect(t, "eth0", own...)
	shaped := connect(t, "eth1").near.Attrs().Index
	obstacle := netlink.QdiscAttrs{LinkIndex: shaped, Parent: netlink.HANDLE_INGRESS}
	must(t, netlink.QdiscAdd(&netlink.Ingress{QdiscAttrs: obstacle}))
	for _, self := range own {
		var fault atomic.Value
		coverage := func(err error) { fault.Store(fmt.Sprint(err)) }
		g, err := BlockClear(Replication{Own: self, Peer: self.Next(), Port: port}, coverage, func(error) {})
		must(t, err)
		if fault.Load() != "<nil>" {
			t.Errorf("%v: %v", self, fault.Load())
		}
		detour := &netlink.Route{LinkIndex: shaped, Dst: netlink.NewIPNet(self.Next().AsSlice())}
		must(t, netlink.RouteAdd(detour))
		eventually(t, "the fault is reported", func() bool { return strings.Contains(fault.Load().(string), "eth1") })
		must(t, netlink.RouteDel(detour))
		eventually(t, "the fault has ended", func() bool { return fault.Load() == "<nil>" })
		g.Release()
		must(t, AdmitClear(port))
	}
}
