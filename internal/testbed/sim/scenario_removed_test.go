package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// removeSlow takes r1 from the configuration, which said how to stop it, while that hangs.
func (s *stage) removeSlow(stop ...cluster.NVPair) (reboots int) {
	s.configure(func(c *cluster.Config) {
		c.Resources = slices.Clone(c.Resources)
		r := &c.Resources[slices.IndexFunc(c.Resources, func(r cluster.Resource) bool { return r.ID == "r1" })]
		r.Operations = slices.DeleteFunc(slices.Clone(r.Operations), func(op cluster.Operation) bool { return op.Name == "stop" || op.Name == "monitor" })
		r.Operations = append(r.Operations, cluster.Operation{ID: "r1-stop", Name: "stop", Interval: "0s", Attrs: stop})
	})
	s.runs("r1")
	for n := range s.hosts {
		s.agent = append(s.agent, agentTrouble{host: n, action: "stop", fault: agentHangs, until: s.now + time.Hour})
	}
	s.configure(func(c *cluster.Config) {
		c.Resources = slices.DeleteFunc(slices.Clone(c.Resources), func(r cluster.Resource) bool { return r.ID == "r1" })
	})
	return s.reboots()
}

// TestRemovedServiceStopsAsItWasSaid: what the configuration said of the stop of a service
// holds until it has stopped, though a change has removed all of it.
func TestRemovedServiceStopsAsItWasSaid(t *testing.T) {
	t.Run("timeout", func(t *testing.T) {
		play(t, shape(3), func(s *stage) {
			before := s.removeSlow(cluster.NVPair{Name: "timeout", Value: "60s"})
			s.never(55, "a host was fenced before the time was over", func() bool { return s.reboots() > before })
			s.await(30, "a host was fenced", func() bool { return s.reboots() > before })
			s.agent = nil
			s.await(30, "a leader", func() bool { return s.leader() > 0 })
			s.wish(s.leader(), apply(s.shape.config()))
		})
	})
	t.Run("on-fail", func(t *testing.T) {
		play(t, shape(3), func(s *stage) {
			before := s.removeSlow(cluster.NVPair{Name: "timeout", Value: "5s"}, cluster.NVPair{Name: "on-fail", Value: "block"})
			s.never(60, "a host was fenced", func() bool { return s.reboots() > before })
			s.agent = nil
			s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Forget: &cluster.HistoryForget{Resource: "r1", Failcount: true}}}})
			s.await(20, "it has stopped", func() bool { return len(s.truth.Owners("r1")) == 0 })
			s.wish(s.leader(), apply(s.shape.config()))
		})
	})
}
