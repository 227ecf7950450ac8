package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/fitness"
)

var cleanUpR1 = event.Request{Commands: []cluster.Command{{Forget: &cluster.HistoryForget{Resource: "r1", Failcount: true}}}}

// failAtHome makes r1 prefer another host, on which its next start fails. It returns that host.
func (s *stage) failAtHome() (home int) {
	s.t.Helper()
	home = s.next(s.runs("r1"))
	s.agent = append(s.agent, agentTrouble{host: home - 1, action: "start", fault: agentFails, until: s.now + time.Minute})
	s.configure(func(c *cluster.Config) {
		c.ResourceDefaults = attributes("defaults", "resource-stickiness", "10", "failure-timeout", "15s")
		c.Locations = append(slices.Clone(c.Locations), cluster.Location{ID: "home", Resource: "r1", Node: s.host(home).name, Score: "100"})
	})
	s.await(10, "the start fails", func() bool { return s.unfitForR1(home) })
	s.await(10, "r1 is back", func() bool { return s.served() && !s.hasR1(home)() })
	s.staysPut(60)
	if slices.Contains(cluster.FailingOn(s.member(home)), "r1") || !s.unfitForR1(home) {
		s.t.Fatalf("%v: want an unfit node whose fail count has expired: %v", s, s.member(home).Attributes)
	}
	return home
}

func (s *stage) unfitForR1(n int) bool {
	state := s.host(n).daemon.state
	return fitness.In(state).Faults(state.Agreed().ServiceOf("r1"), s.host(n).name).Unfit()
}

func (s *stage) hasR1(n int) func() bool {
	return func() bool { return s.host(n).agents.active["r1"] != nil }
}

func (s *stage) staysPut(long float64) {
	s.t.Helper()
	runs := s.hasR1(s.runs("r1"))
	s.never(long, "the working r1 was stopped", func() bool { return !runs() })
}

// TestTimeProvesNoRepair: the preferred node gets its service back only after evidence of a repair.
func TestTimeProvesNoRepair(t *testing.T) {
	validation := func(state cluster.ValidationState) map[string]cluster.Validation {
		return map[string]cluster.Validation{"r1": {State: state}}
	}
	report := func(s *stage, n int, commands []cluster.Command) {
		s.wish(n, event.Request{Commands: commands})
		s.pass(1)
	}
	for name, repair := range map[string]func(s *stage, home int){
		"a cleanup, but no reboot": func(s *stage, home int) {
			s.crash(home)
			s.staysPut(20)
			s.boot(home)
			s.staysPut(60)
			s.await(30, "the node is back", func() bool { return s.member(home).State == cluster.NodeOnline })
			s.wish(s.leader(), cleanUpR1)
		},
		"validate passes again": func(s *stage, home int) {
			report(s, home, s.member(home).SetValidations(validation(cluster.ValidationPassed)))
			s.staysPut(5)
			report(s, home, s.member(home).SetValidations(validation(cluster.ValidationFailed)))
			report(s, home, s.member(home).SetValidations(validation(cluster.ValidationPassed)))
		},
		"a prerequisite is back": func(s *stage, home int) {
			report(s, home, s.member(home).SetUnprepared([]string{"r1"}))
			report(s, home, s.member(home).SetUnprepared(nil))
		},
		"other parameters": func(s *stage, _ int) {
			s.configure(func(c *cluster.Config) {
				c.Resources = slices.Clone(c.Resources)
				c.FindResource("r1").Params = attributes("r1-params", "command", "corrected")
			})
		},
		"a start as the last resort": func(s *stage, home int) { s.crash(s.next(home)) },
	} {
		t.Run(name, func(t *testing.T) {
			play(t, shape(2), func(s *stage) {
				home := s.failAtHome()
				repair(s, home)
				s.await(30, "r1 is at home", s.hasR1(home))
				s.await(10, "the record has ended", func() bool { return cluster.FailedStarts(s.member(home)) == nil })
			})
		})
	}
}

// TestAHalfStartedServiceFencesNoHost: it starts nowhere else either, even after failure_timeout.
func TestAHalfStartedServiceFencesNoHost(t *testing.T) {
	block := func(s *stage) (target int) {
		s.configure(func(c *cluster.Config) { c.ResourceDefaults = attributes("defaults", "failure-timeout", "15s") })
		target, before := s.next(s.runs("r1")), s.reboots()
		s.agent = append(s.agent,
			agentTrouble{host: target - 1, action: "start", fault: agentFails, until: s.now + time.Minute},
			agentTrouble{host: target - 1, action: "stop", fault: agentCannotUndo, until: s.now + time.Minute})
		s.wish(target, moveTo(s.host(target).name))
		s.await(5, "the stop fails", func() bool { return s.member(target).CannotStop("r1") })
		s.never(60, "the block has ended, or a host was fenced", func() bool {
			return s.reboots() > before || !s.member(target).CannotStop("r1") || s.hasR1(s.next(target))()
		})
		return target
	}
	play(t, shape(3), func(s *stage) {
		s.wish(block(s), cleanUpR1)
		s.await(10, "r1 runs after the cleanup", s.served)
	})
	play(t, shape(3), func(s *stage) {
		s.crash(block(s))
		s.await(30, "a crash still causes a failover", s.served)
	})
}

// TestARemovedAgentFencesNoHost: the stop fails, and the service stays where it is.
func TestARemovedAgentFencesNoHost(t *testing.T) {
	block := func(s *stage, stop func(owner int)) (owner int) {
		owner, before := s.runs("r1"), s.reboots()
		s.agent = append(s.agent, agentTrouble{host: owner - 1, action: "stop", fault: agentRemoved, until: s.now + time.Minute})
		stop(owner)
		s.await(5, "the stop fails", func() bool { return s.member(owner).CannotStop("r1") })
		s.never(60, "r1 has ended, or a host was fenced", func() bool { return s.reboots() > before || !s.hasR1(owner)() })
		return owner
	}
	move := func(s *stage) int { return block(s, func(n int) { s.wish(n, moveTo(s.host(s.next(n)).name)) }) }
	play(t, shape(3), func(s *stage) {
		owner := move(s)
		s.wish(owner, cleanUpR1)
		s.wish(owner, moveTo(s.host(s.next(owner)).name))
		s.await(10, "r1 moves once its agent is back", s.hasR1(s.next(owner)))
	})
	play(t, shape(3), func(s *stage) {
		s.crash(move(s))
		s.await(30, "a crash still causes a failover", s.served)
	})
	play(t, shape(3), func(s *stage) {
		owner := block(s, func(int) {
			s.configure(func(c *cluster.Config) {
				c.Resources = slices.DeleteFunc(slices.Clone(c.Resources), func(r cluster.Resource) bool { return r.ID == "r1" })
			})
		})
		s.wish(owner, cleanUpR1)
		s.await(10, "the removed r1 stops", func() bool { return !s.hasR1(owner)() })
		s.wish(s.leader(), apply(s.shape.config()))
	})
}
