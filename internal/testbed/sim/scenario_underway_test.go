package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// slowAgents is a world whose agents take seconds, and in which a service waits for all
// of a clone to start, or for a promotion.
func slowAgents(after string) Shape {
	s := shape(3)
	s.Resources, s.Group = 1, 0
	s.Slow, s.After, s.Clone, s.Promotable = true, after, after == afterStart, after == afterPromotion
	return s
}

// begins waits until a host begins an operation that takes a while.
func (s *stage) begins(action string) {
	s.t.Helper()
	s.await(60, "a "+action+" is under way", func() bool {
		for _, h := range s.hosts {
			for _, r := range h.agents.runs {
				if r.op.Action == action && !r.ended && s.now-r.began > 200*time.Millisecond {
					return true
				}
			}
		}
		return false
	})
}

// apply applies the world's configuration with a change that matters to nobody, or with
// another parameter for all agents.
func (s *stage) apply(other string) {
	s.await(10, "somebody leads", func() bool { return s.leader() > 0 })
	c := s.shape.config()
	c.Options = append(c.Options, cluster.AttrSet{ID: "extra", Pairs: []cluster.NVPair{{Name: "cluster-recheck-interval", Value: s.now.String()}}})
	for i := range c.Resources {
		r := &c.Resources[i]
		if len(r.Children) > 0 {
			r = &r.Children[0]
		}
		if other != "" && r.Agent.Class != "stonith" {
			r.Params = attributes(r.ID+"-params", "command", other)
		}
	}
	s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: c}}}})
}

// TestAPlanInterrupted: the plan is made anew while something starts or is promoted, by
// the same leader or the next one. What has to wait for it waits, nothing starts twice,
// and everybody is told of what was done.
func TestAPlanInterrupted(t *testing.T) {
	for _, x := range []struct {
		name, after, action string
		deposed, edited     bool
	}{
		{"a clone starts", afterStart, "start", false, false},
		{"a clone starts, and another one leads", afterStart, "start", true, false},
		{"a clone starts, and gets other parameters", afterStart, "start", false, true},
		{"a promotable clone starts", afterPromotion, "start", false, false},
		{"a promotable clone starts, and another one leads", afterPromotion, "start", true, false},
		{"an instance is promoted", afterPromotion, "promote", false, false},
		{"an instance is promoted, and another one leads", afterPromotion, "promote", true, false},
	} {
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			perhaps(t, slowAgents(x.after), 4, func(s *stage) {
				s.crash(1, 2, 3)
				s.pass(5)
				s.boot(1, 2, 3)
				for i := range 3 {
					s.begins(x.action)
					other := ""
					if x.edited {
						other = fmt.Sprint("other ", i)
					}
					s.apply(other)
					if x.deposed {
						s.wish(s.leader(), event.Request{Transfer: new(string)})
					}
				}
				s.await(90, "all runs", func() bool { return s.serves() == "" })
				s.pass(3)
				s.truth.Settled(s.now)
			})
		})
	}
}

// TestTheGroundFailsDuringAStart: the first member of a group fails while the second one starts.
// It is stopped only when that start has ended and was undone.
func TestTheGroundFailsDuringAStart(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		h := s.host(s.runs("g1"))
		s.agent = append(s.agent, agentTrouble{host: h.index, action: "start", fault: agentSlow, until: s.now + seconds(1)})
		h.agents.die("g2")
		s.begins("start")
		var stops []string
		s.onOperation = func(_ *Host, op *event.Operation) {
			if op.Action == "stop" {
				stops = append(stops, op.Name)
			}
		}
		h.agents.die("g1")
		if s.pass(30); fmt.Sprint(stops) != "[g2 g1]" {
			t.Errorf("%v: stopped were %v", s, stops)
		}
	})
}

// TestNothingStartsOnWhatIsStopping: a stop is called off while the prerequisite of a service is
// still being stopped, or demoted.
func TestNothingStartsOnWhatIsStopping(t *testing.T) {
	group := shape(3)
	group.Slow = true
	for action, c := range map[string]struct {
		world                Shape
		first, role, service string
	}{
		"stop":   {group, "g", "Stopped", "g2"},
		"demote": {slowAgents(afterPromotion), "p", "Unpromoted", "after"},
	} {
		t.Run(action, func(t *testing.T) {
			play(t, c.world, func(s *stage) {
				s.runs(c.service)
				ending := func() bool {
					return slices.ContainsFunc(s.hosts, func(h *Host) bool {
						return slices.ContainsFunc(h.agents.runs, func(r *agentRun) bool { return r.op.Action == action && r.op.Name != c.service && !r.ended })
					})
				}
				for _, h := range s.hosts {
					s.agent = append(s.agent, agentTrouble{host: h.index, action: action, fault: agentSlow, until: s.now + time.Minute})
				}
				config := s.shape.config()
				first := config.FindResource(c.first)
				first.Meta = append(first.Meta, attributes("role", "target-role", c.role)...)
				s.wish(s.leader(), apply(config))
				s.await(60, "the prerequisite is ending", ending)
				s.onOperation = func(_ *Host, op *event.Operation) {
					if op.Action == "start" && op.Name == c.service && ending() {
						t.Errorf("%v: %s starts during that", s, c.service)
					}
				}
				s.wish(s.leader(), apply(s.shape.config()))
				s.pass(40)
				s.runs(c.service)
			})
		})
	}
}

// TestAPlanDuringTheEndOfAMigration leaves the guest alone, while its source is being stopped.
func TestAPlanDuringTheEndOfAMigration(t *testing.T) {
	world := oneService(3)
	world.Migrate = true
	play(t, world, func(s *stage) {
		source := s.runs("r1")
		target := s.host(s.next(source))
		s.agent = append(s.agent, agentTrouble{host: source - 1, action: "stop", fault: agentSlow, until: s.now + time.Minute})
		s.wish(source, moveTo(target.name))
		s.begins("stop")
		s.onOperation = func(h *Host, op *event.Operation) {
			if h == target && op.Name == "r1" && op.Action == "stop" {
				t.Errorf("%v: the guest is stopped", s)
			}
		}
		s.apply("")
		s.pass(30)
		s.onOperation = nil
	})
}

// TestAStartThatTheNextLeaderMissed: the leader changes while a satellite starts a service, and the
// next one plans before it reaches the satellite. That plan must not start the service again.
func TestAStartThatTheNextLeaderMissed(t *testing.T) {
	perhaps(t, shape(4), 4, func(s *stage) {
		l, next, satellite := s.leader(), 0, 0
		for n := range s.hosts {
			if !s.member(n + 1).Voter {
				satellite = n + 1
			} else if n+1 != l {
				next = n + 1
			}
		}
		s.wish(l, moveTo(s.host(l).name))
		s.cut(next, satellite, 1)
		s.pass(3)
		s.holdNext("start", s.host(satellite))
		s.host(l).request(moveTo(s.host(satellite).name), func(event.Reply) {})
		s.await(5, "the start begins", func() bool { return s.host(satellite).running("start") != nil })
		s.host(l).request(event.Request{Transfer: &s.host(next).name}, func(event.Reply) {})
		s.await(5, "the leader changes", func() bool { return s.leader() == next })
		s.release(s.host(satellite), "start")
		s.pass(0.05)
		s.cut(next, satellite, -1)
		s.pass(10)
	})
}
