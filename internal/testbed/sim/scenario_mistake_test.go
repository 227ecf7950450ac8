package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// People err, and no host is at fault (SAFETY.md#mistakes).

// reboots counts how often hosts have booted again.
func (s *stage) reboots() (n int) {
	for _, h := range s.hosts {
		n += h.boots - 1
	}
	return n
}

// mistype applies the world's configuration with a slip of the pen in one resource.
func (s *stage) mistype(resource string) event.Request {
	c := s.shape.config()
	c.FindResource(resource).Agent.Type = mistyped
	return apply(c)
}

// TestAMistypedAgent: one wrong letter, applied, costs its service and no host. With the
// letter put right the service comes back by itself.
func TestAMistypedAgent(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		before := s.reboots()
		s.wish(s.leader(), s.mistype("r1"))
		s.await(10, "the old one is stopped", func() bool { return len(s.truth.Owners("r1")) == 0 })
		s.never(15, "a host was fenced", func() bool { return s.reboots() > before })
		s.wish(s.leader(), apply(s.shape.config()))
		s.await(5, "all runs again", s.served)
	})
}

// TestOneCauseOneHost: a service cannot be stopped, on whatever host. It costs the first;
// on the second it is blocked, and an alarm names the command to go on.
func TestOneCauseOneHost(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		for n := range s.hosts {
			for range 20 {
				s.agent = append(s.agent, agentTrouble{host: n, action: "stop", fault: agentFails, until: s.now + time.Hour})
			}
		}
		before := s.reboots()
		move := func() {
			owner := s.truth.Owners("r1")[0]
			to := s.hosts[slices.IndexFunc(s.hosts, func(h *Host) bool { return h.name != owner })]
			s.wish(s.leader(), moveTo(to.name))
		}
		move()
		s.await(20, "a host was fenced, and r1 runs again", func() bool { return s.reboots() == before+1 && s.served() && s.leader() > 0 })
		s.pass(5)
		move()
		alarm := func(e cluster.Event) bool {
			return e.Kind == "alarm" && strings.Contains(e.Text, "ha resource cleanup r1")
		}
		s.await(20, "people are told how to go on", func() bool {
			return s.leader() > 0 && slices.ContainsFunc(s.host(s.leader()).daemon.state.Events, alarm)
		})
		s.never(20, "another host was fenced", func() bool { return s.reboots() > before+1 })
		s.agent = nil
		s.wish(s.leader(), event.Request{Refresh: &cluster.HistoryForget{Resource: "r1"}})
		s.await(10, "all runs again", s.served)
	})
}

// TestNoBystanderIsShot: one of two voters goes on alone, with a history of its own, while a
// third node is coming back and does not vote yet. That one is not at fault: it follows by
// itself, and what it runs goes on.
func TestNoBystanderIsShot(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		third := s.leader()%3 + 1
		s.crash(third)
		s.await(30, "two voters are left", func() bool { return s.leader() > 0 && s.voters() == 2 })
		dies := s.leader()
		lives := 6 - third - dies
		s.boot(third)
		s.until(seconds(30), 100*time.Microsecond, func() bool { // the one that lives knows no change of voters yet
			m := s.host(lives).daemon.state.Member(s.host(third).name)
			return m.State == cluster.NodeOnline && !m.Voter
		})
		boots := s.host(third).boots
		s.crash(dies)
		s.await(30, "one goes on alone", func() bool { return s.alone(lives) })
		s.await(10, "the third one votes", func() bool { return s.voters() == 2 })
		if s.host(third).boots != boots {
			s.t.Errorf("%v: the third one was shot", s)
		}
	})
}
