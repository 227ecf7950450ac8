package speaker

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/internal/agent/plugin"
)

func TestAddressChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		set := NewSet(plugin.Host{})
		defer set.settled.Stop()
		a, b, own := netip.MustParseAddr("10.0.0.100"), netip.MustParseAddr("10.0.0.101"), netip.MustParseAddr("10.0.0.1")
		set.speakers["a"] = &speaker{virtual: []netip.Addr{a}, keeper: &keeper{}}
		set.speakers["b"] = &speaker{virtual: []netip.Addr{b}, keeper: &keeper{}}
		expect := func(when string, wantA, wantB bool) {
			t.Helper()
			synctest.Wait()
			gotA, gotB := set.get("a").keeper.stale.Swap(false), set.get("b").keeper.stale.Swap(false)
			if gotA != wantA || gotB != wantB {
				t.Errorf("%s: refreshed a %v, b %v", when, gotA, gotB)
			}
		}
		for range 4 {
			set.AddressChanged(a)
			time.Sleep(settleTime / 2)
			expect("while a virtual IP moves", true, false)
		}
		time.Sleep(settleTime)
		expect("after it has settled", true, true)
		set.AddressChanged(own)
		expect("after a change of the host's address", true, true)
	})
}
