package sim

import (
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
)

// A DRBD resource of the user's that has no fencing policy waits for its primary (SAFETY.md#volumes).

// withoutDRBDPolicy turns the promotable clone into such a resource, and returns its primary.
func (s *stage) withoutDRBDPolicy(acceptsLoss string) int {
	c := s.shape.config()
	r := c.FindResource("database")
	r.Agent = cluster.Agent{Class: "ocf", Provider: "linbit", Type: "drbd"}
	r.Params = attributes("drbd", "drbd_resource", "r0")
	clone := c.FindResource("p")
	clone.Meta = append(clone.Meta, attributes("loss", "failover-with-loss", acceptsLoss)...)
	s.wish(s.leader(), apply(c))
	s.pass(10)
	primary := s.settledPrimary()
	for n := range s.hosts {
		reports := map[string]cluster.DRBDReport{"database": {NoPolicy: true}}
		s.wish(s.leader(), event.Request{Commands: cluster.SetDRBDReports(s.agreedState(), s.member(n+1), reports)})
	}
	s.pass(1)
	return primary
}

// promotedBeside reports whether another host than n runs a primary.
func (s *stage) promotedBeside(n int) func() bool {
	return func() bool {
		return slices.ContainsFunc(s.hosts, func(h *Host) bool {
			p := h.agents.active["database"]
			return h != s.host(n) && h.power && p != nil && p.promoted
		})
	}
}

func TestDRBDWithoutAPolicyWaitsForItsPrimary(t *testing.T) {
	pair := withDatabase()
	pair.Nodes = 2
	crash := func(s *stage, n int) { s.crash(n) }
	for name, test := range map[string]struct {
		world Shape
		fault func(s *stage, primary int)
	}{
		"crash":         {withDatabase(), crash},
		"one of two":    {pair, crash},
		"with watchdog": {watchdogs(withDatabase()), crash},
		"blackout": {withDatabase(), func(s *stage, n int) {
			s.crash(1, 2, 3)
			s.boot(s.next(n), s.next(s.next(n)))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, test.world, func(s *stage) {
				primary := s.withoutDRBDPolicy("false")
				outcome := s.forecast().WhatIf(report.Fault("node:" + s.host(primary).name))
				if effect := outcome.On("p"); len(effect.To) > 0 || !strings.Contains(effect.Why, "no fencing policy") {
					t.Errorf("%v: the forecast is %+v", s, effect)
				}
				test.fault(s, primary)
				s.never(60, "another copy is promoted", s.promotedBeside(primary))
				if m := s.member(primary); !m.Off() {
					t.Errorf("%v: the primary is %s, so the wait shows nothing", s, m.State)
				}
				s.boot(primary)
				s.await(60, "the last primary serves again", func() bool { return s.primary() == primary })
				s.wish(s.leader(), apply(s.shape.config()))
			})
		})
	}
}

func TestDRBDWithoutAPolicyMovesOnRequest(t *testing.T) {
	for name, test := range map[string]struct {
		acceptsLoss string
		cause       func(s *stage, primary int)
	}{
		"shutdown":      {"false", func(s *stage, n int) { s.leave(n) }},
		"accepted loss": {"true", func(s *stage, n int) { s.crash(n) }},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, withDatabase(), func(s *stage) {
				primary := s.withoutDRBDPolicy(test.acceptsLoss)
				test.cause(s, primary)
				s.await(60, "another copy is promoted", s.promotedBeside(primary))
				s.pass(10)
				s.crash(primary)
				s.host(primary).stopped = false
				s.boot(primary)
			})
		})
	}
}
