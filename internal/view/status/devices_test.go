package status

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestAnOldLogDoesNotShowThatADeviceWorks(t *testing.T) {
	power := cluster.Resource{ID: "power", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "stonith", Type: "fence_test"}}
	s := &cluster.State{Config: cluster.Config{Resources: []cluster.Resource{power}}, Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline}}}
	s.Devices = []cluster.DeviceState{{ID: "power", Digest: cluster.FenceDigest(s.Config.ParamsOf(&power))}}
	for want, l := range map[string]event.Local{"works": {Node: "a", Quorate: true}, "unknown": {Node: "a", Contact: -1}} {
		if got := Of(s, &l, time.Time{}).Devices[0].State; got != want {
			t.Errorf("with quorum %t it is %s", l.Quorate, got)
		}
	}
}
