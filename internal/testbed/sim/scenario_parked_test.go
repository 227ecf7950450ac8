package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// After 'ha migrate back', the hosts run the services of another manager.
func TestAParkedClusterResetsNoHost(t *testing.T) {
	suicidal := noFencing(shape(3))
	suicidal.NoQuorum = "fence"
	for name, world := range map[string]Shape{
		"two nodes": shape(2), "three nodes": shape(3), "no_quorum fence": suicidal,
		"watchdogs": watchdogs(shape(3)), "tie-breaker": tiedPair(watchdogs(shape(2))),
	} {
		t.Run(name, func(t *testing.T) {
			play(t, world, func(s *stage) {
				n, cfg := s.owner(), s.shape.config()
				cfg.Options = append(cluster.Overriding(settings.MaintenanceMode.As("true")), cfg.Options...)
				park := apply(cfg)
				park.Commands[0].Config.Park = true
				if r := s.wish(s.leader(), park); r.Err != nil {
					t.Fatalf("%v: %v", s, r.Err)
				}
				reset := func() bool { return slices.ContainsFunc(s.hosts, func(h *Host) bool { return !h.power }) }
				s.never(10, "parking resets a host", reset)
				s.isolate(n)
				s.never(60, "a partition resets a host", reset)
				s.heal(n)
				s.never(20, "its end resets a host", reset)
				if r := s.wish(s.leader(), apply(s.shape.config())); r.Err != nil {
					t.Fatalf("%v: %v", s, r.Err)
				}
				s.never(10, "the end of the maintenance resets a host", reset)
				n = s.owner()
				s.isolate(n)
				if world.Watchdog { // a node that can stop its services keeps feeding it
					s.host(n).pause(time.Minute, false)
				}
				s.await(60, "fencing acts again", reset)
			})
		})
	}
}
