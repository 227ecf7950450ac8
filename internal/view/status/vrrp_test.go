package status

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

func TestAnElectionMayTakeFourIntervals(t *testing.T) {
	for _, c := range []struct {
		interval string
		after    time.Duration
		starting bool
	}{
		{"100ms", 4 * time.Second, true},
		{"100ms", 10 * time.Second, false},
		{"3s", 10 * time.Second, true},
		{"3s", 20 * time.Second, false},
	} {
		x := newExample(t, exampleConfig+fmt.Sprintf(`
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.9.0.9/24", takeover = "vrrp", vrrp_interval = %q }
}`, c.interval))
		x.result("a", "front", "start", 0, 0)
		primitives := Of(x.state, x.local, noon.Add(c.after)).Primitives
		front := primitives[slices.IndexFunc(primitives, func(p Primitive) bool { return p.ID == "front" })]
		if (len(front.Starting) > 0) != c.starting {
			t.Errorf("interval %s, after %v: %+v", c.interval, c.after, front)
		}
	}
}

func TestACurrentHolderOverridesAnOutdatedOne(t *testing.T) {
	holds := []heartbeat.Address{heartbeat.AddressOf("front")}
	for _, c := range []struct {
		name      string
		ownHolds  []heartbeat.Address
		peerLate  bool
		wantNodes []string
	}{
		{"both report now", holds, false, []string{"a", "b"}},
		{"the peer has crashed", holds, true, []string{"a"}},
		{"only a heartbeat is late", nil, true, []string{"b"}},
	} {
		x := newExample(t, exampleConfig)
		x.local.Holds = c.ownHolds
		x.local.Peers = []event.PeerView{{Node: "b", Heard: true, Reachable: true, Holds: holds, Late: c.peerLate}}
		if got := Of(x.state, x.local, noon).Holders("front"); !slices.Equal(got, c.wantNodes) {
			t.Errorf("%s: the holders are %v, want %v", c.name, got, c.wantNodes)
		}
	}
}
