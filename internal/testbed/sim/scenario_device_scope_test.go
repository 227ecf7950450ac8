package sim

import (
	"testing"

	"linuxha/internal/cluster"
)

// defineDevice gives the power device another agent and other parameters.
func (s *stage) defineDevice(agent string, params ...string) {
	s.configure(func(c *cluster.Config) {
		device := c.FindResource(devicePower)
		device.Agent.Type, device.Params = agent, attributes("power-params", params...)
	})
	s.pass(5)
}

// TestAFixedPlugFencesOnlyItsNode partitions the serving node while the only device switches another
// host, whatever its target.
func TestAFixedPlugFencesOnlyItsNode(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		owner := s.owner()
		wired := s.host(s.next(owner))
		s.defineDevice("fence_sim", "plug", wired.name)
		s.devices[0].wired = wired
		s.isolate(owner)
		s.never(30, "the device is called", func() bool { return s.stats["fence device called"] > 0 })

		s.devices[0].wired = nil
		boots := s.host(owner).boots
		s.defineDevice("fence_sim", "plug", s.host(owner).name)
		s.await(60, "the device fences the node of its plug", func() bool { return s.host(owner).boots > boots })
		s.heal(owner)
		s.defineDevice("fence_sim", "pcmk_host_check", "none")
	})
}

// TestARebootActionDoesNotProvePowerFencing has agents that list reboot, and succeed while their
// target keeps running.
func TestARebootActionDoesNotProvePowerFencing(t *testing.T) {
	for agent, params := range map[string][]string{
		"fence_aws_vpc_net": nil,
		"fence_azure_arm":   {"network_fencing", "true"},
		"fence_sim":         {"pcmk_reboot_action", "diag", "pcmk_off_action", "diag"},
	} {
		t.Run(agent, func(t *testing.T) {
			play(t, shape(2), func(s *stage) {
				s.defineDevice(agent, params...)
				s.shape.Lying, s.devices[0].lies = true, true
				s.isolate(1)
				s.never(20, "a node continues alone", func() bool { return s.alone(1) || s.alone(2) })

				s.shape.Lying, s.devices[0].lies = false, false
				s.heal(1)
				s.await(60, "the services run", s.goesOn)
				s.defineDevice("fence_sim", "pcmk_host_check", "none")
			})
		})
	}
}
