package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/sim/truth"
)

// A new daemon's probes fail on a slow host, so the recovery of the primary has no demotion.
func TestDependentsStopBeforeAPrimaryThatFailsItsProbe(t *testing.T) {
	play(t, withDatabase(), func(s *stage) {
		c := s.shape.config()
		s.truth.Declare(truth.Service{Name: "mount"})
		c.Resources = append(slices.Clone(c.Resources), primitive("mount"))
		c.Colocations = append(slices.Clone(c.Colocations), cluster.Colocation{ID: "with", Resource: "mount", With: "p", WithRole: "Promoted", Score: cluster.Infinity})
		c.Orders = append(slices.Clone(c.Orders), cluster.Order{ID: "after", First: "p", FirstAction: "promote", Then: "mount", ThenAction: "start"})
		s.wish(s.leader(), apply(c))
		s.await(60, "the mount runs on the primary", func() bool { return s.primary() > 0 && s.runs("mount") == s.primary() })
		primary, hasStopped := s.host(s.primary()), false
		s.onOperation = func(at *Host, op *event.Operation) {
			if at != primary || op.Action != "stop" || op.Resource != databaseName {
				return
			}
			hasStopped = true
			if at.agents.active["mount"] != nil {
				t.Errorf("%v: the primary stops below its mount", s)
			}
		}
		s.slowStops = true
		for range 20 { // Each fails one probe.
			s.agent = append(s.agent, agentTrouble{host: primary.index, action: "monitor", fault: agentFails, until: s.now + seconds(2)})
		}
		s.restart(primary.index+1, 100*time.Millisecond)
		s.await(120, "the primary is recovered", func() bool { return hasStopped })
		s.dropStack()
	})
}
