package sim

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
)

// People's word stands until they end it (SAFETY.md#overrides).

// TestAMovedServiceStays: a service is moved away from the node that it prefers. It stays
// there while others come and go and the daemon there restarts, until that host is lost.
func TestAMovedServiceStays(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		home := s.truth.Owners("r1")[0]
		away := s.leader()%3 + 1
		if s.host(away).name == home {
			away = away%3 + 1
		}
		on := func(node string) func() bool {
			return func() bool { o := s.truth.Owners("r1"); return len(o) == 1 && o[0] == node }
		}
		left := func() bool { return !on(s.host(away).name)() }
		config := s.shape.config()
		config.Locations = append(config.Locations, cluster.Location{ID: "home", Resource: "r1", Node: home, Score: "100"})
		s.wish(s.leader(), apply(config))
		s.pass(2)
		s.wish(s.leader(), moveTo(s.host(away).name))
		s.await(5, "r1 has moved", on(s.host(away).name))
		s.pass(1)
		config.Resources = append(config.Resources, primitive("new"))
		s.wish(s.leader(), apply(config))
		s.never(5, "r1 went when something else came", left)
		s.restart(away, 300*time.Millisecond)
		s.never(10, "r1 went when the daemon there restarted", left)
		s.crash(away)
		s.await(20, "r1 is back where it prefers to be", on(home))
	})
}

// TestAMoveBesideASlowStart: a move comes true, and ends, while the transition still waits
// for another service.
func TestAMoveBesideASlowStart(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		away := s.host(s.runs("r1")%3 + 1)
		third := s.host((away.index+1)%3 + 1)
		there := func() bool { o := s.truth.Owners("r1"); return len(o) == 1 && o[0] == away.name }
		config := s.shape.config()
		config.Resources = append(config.Resources, primitive("slow"))
		config.Locations = append(config.Locations, cluster.Location{ID: "slow", Resource: "slow", Node: third.name, Score: "100"})
		s.agent = append(s.agent, agentTrouble{host: third.index, action: "start", fault: agentHangs, until: s.now + time.Minute})
		s.wish(s.leader(), apply(config))
		s.await(5, "the slow start begins", func() bool { return len(s.agent) == 0 })
		s.wish(s.leader(), moveTo(away.name))
		s.await(3, "r1 has moved", there)
		s.await(0.5, "the move is known to have come true", func() bool {
			moves := s.host(s.leader()).daemon.state.Moves
			return len(moves) == 1 && moves[0].Stays()
		})
	})
}

// TestRefreshOfWhatWasRemoved: people have all history erased just when a service has left the
// configuration. It is stopped all the same.
func TestRefreshOfWhatWasRemoved(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		config := s.shape.config()
		config.Resources = append(config.Resources, primitive("old"))
		s.wish(s.leader(), apply(config))
		s.await(5, "it runs", func() bool { return len(s.truth.Owners("old")) == 1 })
		s.pass(1)
		both := apply(s.shape.config())
		both.Commands = append(both.Commands, cluster.Command{Forget: &cluster.HistoryForget{}})
		s.wish(s.leader(), both)
		s.await(10, "it is stopped", func() bool { return len(s.truth.Owners("old")) == 0 })
	})
}

// TestCleanupOfAGroup: its members' failures are forgotten.
func TestCleanupOfAGroup(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		config := s.shape.config()
		config.Resources = append(config.Resources, cluster.Resource{ID: "shop", Kind: cluster.Group, Children: []cluster.Resource{primitive("till")}})
		for _, h := range s.hosts {
			s.agent = append(s.agent, agentTrouble{host: h.index, action: "start", fault: agentFails, until: s.now + time.Minute})
		}
		s.wish(s.leader(), apply(config))
		s.await(20, "it has failed everywhere", func() bool { return len(s.agent) == 0 })
		s.pass(5)
		s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Forget: &cluster.HistoryForget{Resource: "shop", Failcount: true}}}})
		s.await(10, "it runs", func() bool { return len(s.truth.Owners("till")) == 1 })
	})
}

// TestAMoveOfWhatIsStarting: the start comes to its end, and then the service moves.
func TestAMoveOfWhatIsStarting(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		config := s.shape.config()
		config.Resources = append(config.Resources, primitive("slow"))
		config.Locations = append(config.Locations, cluster.Location{ID: "slow", Resource: "slow", Node: s.host(1).name, Score: "100"})
		s.agent = append(s.agent, agentTrouble{host: 0, action: "start", fault: agentSlow, until: s.now + time.Minute})
		s.wish(s.leader(), apply(config))
		s.await(5, "the slow start begins", func() bool { return len(s.agent) == 0 })
		s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "slow", Node: s.host(2).name}}}})
		s.await(30, "it has moved", func() bool { o := s.truth.Owners("slow"); return len(o) == 1 && o[0] == s.host(2).name })
	})
}

// TestARestartThatWakesSlowly: a daemon that announced its restart is heard again, and hears
// nobody for some dead times. Its host is not fenced for that.
func TestARestartThatWakesSlowly(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		since, other := s.boots(), s.leader()
		n := 3 - other
		s.host(n).daemonStep(event.Stopping{Restart: true})
		s.pass(0.02)
		s.oneWay(other, n, 1)
		s.pass(3.5)
		s.oneWay(other, n, -1)
		s.pass(10)
		s.noShots(since, 1, 2)
	})
}

// TestAFailedStopWithoutADevice: before format 16, watchdogs do not fence a host that is
// well. The service is blocked until that host has booted, and all others are looked after.
func TestAFailedStopWithoutADevice(t *testing.T) {
	older := watchdogs(shape(3))
	older.Format = cluster.FormatWatchdogFencing - 1
	play(t, older, func(s *stage) {
		n := s.runs("r1")
		s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentFails, until: s.now + time.Minute})
		s.wish(s.leader(), moveTo(s.host(n%3+1).name))
		s.await(5, "r1 is blocked", func() bool { return s.host(n).daemon.state.Culprit("r1") != nil })
		config := s.shape.config()
		config.Resources = append(config.Resources, primitive("new"))
		s.wish(s.leader(), apply(config))
		s.await(5, "another service starts", func() bool { return len(s.truth.Owners("new")) == 1 })
		s.crash(n)
		s.await(30, "r1 runs again", func() bool { return len(s.truth.Owners("r1")) == 1 })
	})
}

// TestAFailedStopWithoutAnyFencing: the node's other services are still recovered.
func TestAFailedStopWithoutAnyFencing(t *testing.T) {
	play(t, noFencing(shape(2)), func(s *stage) {
		s.configure(func(c *cluster.Config) {
			c.Options = append([]cluster.AttrSet{{ID: "fencing", Score: 1000, Pairs: []cluster.NVPair{settings.Fencing.As("true")}}}, c.Options...)
		})
		n := s.runs("g1")
		s.wish(n, moveTo(s.host(n).name))
		s.await(10, "r1 runs beside the group", func() bool { return s.runs("r1") == n })
		s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentFails, until: s.now + time.Minute})
		s.wish(n, moveTo(s.host(s.next(n)).name))
		s.await(5, "r1 is blocked", func() bool { return s.agreedState().Culprit("r1") != nil })
		s.host(n).agents.die("g2")
		s.runs("g2")
		s.wish(n, event.Request{Commands: []cluster.Command{{Forget: &cluster.HistoryForget{Resource: "r1", Failcount: true, Requested: "root"}}}})
	})
}

// TestMonitoredAfterAFailedStop: the failure is cleaned up, and the service dies afterwards.
func TestMonitoredAfterAFailedStop(t *testing.T) {
	play(t, noFencing(shape(3)), func(s *stage) {
		n := s.runs("r1")
		s.pass(5)
		s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentFails, until: s.now + time.Minute})
		s.wish(n, moveTo(s.host(s.next(n)).name))
		s.pass(5)
		s.wish(n, moveTo(s.host(n).name))
		s.wish(n, event.Request{Commands: []cluster.Command{{Forget: &cluster.HistoryForget{Resource: "r1", Failcount: true, Requested: "root"}}}})
		s.pass(5)
		s.host(s.runs("r1")).agents.die("r1")
		s.runs("r1")
	})
}

// TestARequestDuringAHandover is carried out by the next leader.
func TestARequestDuringAHandover(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		former := s.leader()
		s.ask(s.host(former), event.Request{Transfer: &s.host(s.next(former)).name})
		if r := s.wish(former, standby(s.host(former).name)); r.Err != nil {
			t.Errorf("%v: %v", s, r.Err)
		}
	})
}
