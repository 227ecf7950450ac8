package sim

import (
	"fmt"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// TestUnsafeDeviceIsNotUsed stores a device that reports success without switching its
// target off, as earlier versions allowed, and partitions the node that runs the
// services. The device must not be called, and the services must not start twice.
func TestUnsafeDeviceIsNotUsed(t *testing.T) {
	for agent, params := range map[string][]string{
		"fence_sbd":     {"devices", "/dev/sdb"},
		"fence_ipmilan": {"ip", "10.0.0.9", "pcmk_host_map", "n1:1;n2:2;n3:3"},
	} {
		for _, nodes := range []int{2, 3} {
			t.Run(fmt.Sprintf("%s, %d nodes", agent, nodes), func(t *testing.T) {
				t.Parallel()
				play(t, shape(nodes), func(s *stage) {
					apply := func(c cluster.Config) {
						if r := s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: c}}}}); r.Err != nil {
							t.Fatalf("%v: %v", s, r.Err)
						}
					}
					c := s.shape.config()
					device := c.FindResource(devicePower)
					device.Agent.Type, device.Params = agent, attributes("power-params", params...)
					apply(c)
					s.pass(5)

					s.shape.Lying, s.devices[0].lies = true, true
					owner, boots := s.owner(), s.boots()
					s.isolate(owner)
					s.never(30, "the device is called", func() bool { return s.stats["fence device called"] > 0 })
					s.noShots(boots, owner)

					s.shape.Lying, s.devices[0].lies = false, false
					s.heal(owner)
					s.await(30, "a node leads", func() bool { return s.leader() > 0 })
					apply(s.shape.config())
				})
			})
		}
	}
}
