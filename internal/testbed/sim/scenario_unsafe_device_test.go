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

// TestADeviceIsNotUsedAfterAFalseSuccess partitions the serving node after such an alarm.
func TestADeviceIsNotUsedAfterAFalseSuccess(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		play(t, shape(nodes), func(s *stage) {
			c := s.shape.config()
			digest := cluster.FenceDigest(c.ParamsOf(c.FindResource(devicePower)))
			alarm := cluster.Event{Kind: "alarm", Node: "n1", Resource: devicePower, Details: map[string]string{cluster.FalseReportDigest: digest}}
			s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Event: &alarm}}})
			s.pass(2)

			s.shape.Lying, s.devices[0].lies = true, true
			owner := s.owner()
			s.isolate(owner)
			s.never(30, "the device is called", func() bool { return s.stats["fence device called"] > 0 })

			s.shape.Lying, s.devices[0].lies = false, false
			s.heal(owner)
			s.await(60, "the services run", func() bool { return s.leader() > 0 && s.served() })
			s.correctDevices()
			s.pass(10)
			s.crash(s.owner())
			s.await(60, "the corrected device allows a failover", s.served)
		})
	}
}

// TestARenamedDeviceStaysUnused renames and cleans up a device after a false success, which repairs nothing.
func TestARenamedDeviceStaysUnused(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		const renamed = "pdu"
		ask := func(c cluster.Command) {
			s.ask(s.host(s.leader()), event.Request{Commands: []cluster.Command{c}})
			s.pass(5)
		}
		c := s.shape.config()
		digest := cluster.FenceDigest(c.ParamsOf(c.FindResource(devicePower)))
		ask(cluster.Command{Event: &cluster.Event{Kind: "alarm", Node: "n1", Resource: devicePower, Details: map[string]string{cluster.FalseReportDigest: digest}}})
		c.FindResource(devicePower).ID, s.devices[0].id = renamed, renamed
		s.wish(s.leader(), apply(c))
		s.pass(5)
		ask(cluster.Command{Forget: &cluster.HistoryForget{Resource: renamed, Failcount: true}})

		owner := s.owner()
		s.isolate(owner)
		called := func() bool { return s.stats["fence device called"] > 0 }
		s.never(30, "the device is called", called)
		repair := cluster.Command{Forget: &cluster.HistoryForget{Resource: renamed, Failcount: true, Repaired: true}}
		ask(repair)
		s.never(60, "a repair is accepted while a node is lost", called)

		s.heal(owner)
		s.await(60, "the services run", func() bool { return s.leader() > 0 && s.served() })
		s.pass(30)
		ask(repair)
		s.crash(s.owner())
		s.await(60, "the repaired device allows a failover", func() bool { return called() && s.served() })
	})
}

// TestADeviceResetsItsCaller tests the fencing of a pair whose ports are swapped.
func TestADeviceResetsItsCaller(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		caller, target := s.host(s.leader()), s.host(s.next(s.leader()))
		before := caller.boots
		s.devices[0].wired = caller
		s.ask(caller, event.Request{Fence: &event.FenceRequest{Node: target.name}})
		s.pass(120)
		if resets := caller.boots - before; resets < 2 || resets > 3 {
			t.Fatalf("%v: %s was reset %d times", s, caller.name, resets)
		}
		s.devices[0].wired, before = nil, target.boots
		s.correctDevices()
		s.await(60, "the corrected device fences", func() bool { return target.boots > before && s.served() })
	})
}
