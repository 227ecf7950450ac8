package sim

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
)

// The cluster takes over again after a maintenance (SAFETY.md#unsure-resources).

// maintain leaves r1 alone in one of the ways, and returns its host.
func (s *stage) maintain(way string, config cluster.Config) int {
	n := s.runs("r1")
	leftAlone[way](&config, s.host(n).name)
	s.wish(n, apply(config))
	s.pass(2)
	return n
}

// moveByHand has the cluster believe that r1 still runs on host n, and is stopped where it now runs.
// It returns the wait for a single copy that has its grant.
func (s *stage) moveByHand(n int, to *Host) (settle func()) {
	s.host(n).agents.deactivate("r1")
	to.agents.active["r1"] = &process{service: "r1"}
	s.truth.StartedByHand(to.name, "r1")
	return func() {
		s.pass(20)
		s.await(60, "r1 runs once, under a grant", func() bool {
			on := s.truth.Owners("r1")
			return len(on) == 1 && s.well() == "" && s.agreedState().GrantFor("r1", on[0]) != nil
		})
	}
}

func TestASecondCopyCausesAnUnplannedOutage(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		n := s.runs("r1")
		other := s.host(s.next(n))
		s.crash(s.next(n))
		s.pass(20)
		s.boot(s.next(n))
		other.agents.active["r1"] = &process{service: "r1"}
		s.truth.StartedByHand(other.name, "r1")
		s.await(30, "the outage has its cause", func() bool {
			state := s.host(n).daemon.state
			return slices.ContainsFunc(state.Chronicle.Service(state.Agreed().ServiceOf("r1")).Spans, func(x cluster.Span) bool {
				return x.State == cluster.SpanUnplanned && x.Why == "r1 was also active on "+other.name
			})
		})
	})
}

func TestMovedByHandInMaintenance(t *testing.T) {
	for way := range leftAlone {
		for _, policy := range []string{"stop_start", "stop_unexpected"} {
			t.Run(way+" "+policy, func(t *testing.T) {
				play(t, shape(3), func(s *stage) {
					n := s.runs("r1")
					to := s.host(s.next(n))
					config := func() cluster.Config {
						c := s.shape.config()
						c.ResourceDefaults = append(attributes("found", "multiple-active", policy), c.ResourceDefaults...)
						return c
					}
					s.maintain(way, config())
					settle := s.moveByHand(n, to)
					s.wish(n, apply(config()))
					settle()
				})
			})
		}
	}
}

// TestMovedByHandBeforeAReboot: the node stays in maintenance, but no longer shields the service.
func TestMovedByHandBeforeAReboot(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		n := s.maintain("node", s.shape.config())
		settle := s.moveByHand(n, s.host(s.next(n)))
		s.crash(n)
		s.boot(n)
		settle()
	})
}

// TestMaintenanceAfterAMigration: the probe on the source must not make the migration look unfinished.
func TestMaintenanceAfterAMigration(t *testing.T) {
	world := shape(3)
	world.Resources, world.Group, world.Migrate = 1, 0, true
	play(t, world, func(s *stage) {
		source := s.owner()
		target := s.next(source)
		s.wish(source, moveTo(s.host(target).name))
		s.await(30, "r1 has moved", func() bool { return s.owner() == target })
		s.pass(5)
		stops := s.stats["operation stop"]
		s.maintain("cluster", s.shape.config())
		s.wish(source, apply(s.shape.config()))
		s.pass(5)
		s.wish(source, apply(s.shape.config())) // for a plan that sees the probes
		s.never(20, "something is stopped", func() bool { return s.stats["operation stop"] > stops })
	})
}

// TestStartedByHandAfterAMigration: likewise the probe that finds it running on the former target.
func TestStartedByHandAfterAMigration(t *testing.T) {
	world := shape(3)
	world.Resources, world.Group, world.Migrate = 1, 0, true
	play(t, world, func(s *stage) {
		source := s.owner()
		target := s.host(s.next(source))
		s.wish(source, moveTo(target.name))
		s.await(30, "r1 has moved", func() bool { return s.owner() == s.next(source) })
		s.pass(5)
		stopped := s.shape.config()
		stopped.FindResource("r1").Meta = append(attributes("off", "target-role", "Stopped"), stopped.FindResource("r1").Meta...)
		s.wish(source, apply(stopped))
		s.await(30, "r1 has stopped", func() bool { return len(s.truth.Owners("r1")) == 0 })
		s.pass(2)
		config := s.shape.config()
		leftAlone["cluster"](&config, "")
		s.wish(source, apply(config))
		target.agents.active["r1"] = &process{service: "r1"}
		s.truth.StartedByHand(target.name, "r1")
		stops := s.stats["operation stop"]
		s.wish(source, apply(s.shape.config()))
		s.never(20, "something is stopped", func() bool { return s.stats["operation stop"] > stops })
	})
}
