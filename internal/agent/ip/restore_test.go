package ip

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestRemovedAddressIsRestored(t *testing.T) {
	for address, own := range map[string]string{"10.9.0.100/24": "10.9.0.1/24", "fd09::100/64": "fd09::1/64"} {
		t.Run(address, func(t *testing.T) {
			w := newWorld(t)
			var withdrawn atomic.Bool
			w.agent.grace = 0
			w.agent.o.Host.Granted = func(event.Operation) bool { return !withdrawn.Load() }
			remove := func(address string) *netlink.Addr {
				addr, err := netlink.ParseAddr(address)
				must(t, err)
				must(t, netlink.AddrDel(w.link("eth0"), addr))
				return addr
			}
			monitor := func(when string, restored bool) {
				t.Helper()
				r := w.agent.Run(context.Background(), event.Operation{Name: "vip", Action: "monitor", Interval: time.Second,
					Params: []cluster.NVPair{param("address", address), param("arp_rate", "0")}})
				if (r.Code == cluster.CodeOK) != restored || w.has(address) != restored {
					t.Fatalf("%s: %+v, present: %v", when, r, w.has(address))
				}
			}
			w.expect("start", address, cluster.CodeOK)
			for range 3 {
				remove(address)
				w.notice("vanished")
				monitor("with the grant", true)
			}
			w.expect("stop", address, cluster.CodeOK)
			monitor("after a stop", false)

			w.expect("start", address, cluster.CodeOK)
			remove(address)
			withdrawn.Store(true)
			monitor("without the grant", false)
			withdrawn.Store(false)
			monitor("after it was reported as stopped", false)

			w.expect("start", address, cluster.CodeOK)
			for range restoreRate {
				w.agent.held["vip"].restores.take(time.Now().Add(-5*time.Second), restoreRate)
			}
			remove(address)
			monitor("after too many removals", false)

			w.expect("start", address, cluster.CodeOK)
			remove(address)
			remove(own)
			monitor("without the host's own address", true)

			far, err := w.far.LinkByName("eth0")
			must(t, err)
			if taken := remove(address); taken.IP.To4() != nil { // IPv6 answers only after a moment
				must(t, w.far.AddrAdd(far, taken))
				monitor("while another host has it", false)
			}
		})
	}
}
