package sim

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// noVote is the request that gives exactly some hosts vote = false.
func (s *stage) noVote(hosts ...int) event.Request {
	s.await(20, "the format is in use", func() bool { return s.leader() > 0 && s.agreedState().FormatInUse() >= cluster.FormatGuests })
	c := s.agreedState().Config
	c.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), func(n cluster.Node) bool { return n.NoVote })
	for _, n := range hosts {
		c.Nodes = append(c.Nodes, cluster.Node{Name: s.host(n).name, NoVote: true})
	}
	return event.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: c}}}}
}

func (s *stage) setNoVote(hosts ...int) {
	s.t.Helper()
	if r := s.wish(s.leader(), s.noVote(hosts...)); r.Err != nil {
		s.t.Fatalf("%v: %v", s, r.Err)
	}
}

// votersAre tells whether there is a leader, and exactly some hosts vote.
func (s *stage) votersAre(hosts ...int) func() bool {
	return func() bool {
		return s.leader() > 0 && s.voters() == len(hosts) && !slices.ContainsFunc(hosts, func(n int) bool { return !s.member(n).Voter })
	}
}

// TestALeaderGivesUpItsVote: the leader gets vote = false, and hands over without disturbing a
// service. It does not replace a voter that fails, and votes again when the setting is removed.
func TestALeaderGivesUpItsVote(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		x := s.leader()
		a, b := s.next(x), s.next(s.next(x))
		s.harmless(func() {
			s.setNoVote(x)
			s.await(20, "the other two vote", s.votersAre(a, b))
			s.pass(3)
		})
		since, lost := s.boots(), s.leader()
		left := a + b - lost
		s.crash(lost)
		s.await(60, "the other voter continues alone", func() bool { return s.alone(left) && s.served() && s.member(x).State == cluster.NodeOnline })
		s.never(10, "the satellite votes", func() bool { return s.member(x).Voter })
		s.noShots(since, x, left)
		s.boot(lost)
		s.await(60, "two vote again", s.votersAre(a, b))
		s.setNoVote()
		s.await(20, "all vote", s.votersAre(1, 2, 3))
	})
}

// TestASatelliteIsNoPeer: of two nodes, the one with vote = false neither fences the voter nor
// continues alone.
func TestASatelliteIsNoPeer(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		s.setNoVote(2)
		s.await(20, "n1 is the only voter", s.votersAre(1))
		s.pass(3)
		since := s.boots()
		s.crash(1)
		s.never(60, "n2 leads", s.leads(2))
		s.noShots(since, 1, 2)
		s.idle(2)
		s.boot(1)
		s.await(60, "n1 is the only voter again", func() bool { return s.alone(1) && s.served() })
	})
}

// TestForceOnANodeThatMissedItsSetting: n2 gets vote = false while it is down, so it accepts forced
// quorum. n1 must therefore wait for it after a boot.
func TestForceOnANodeThatMissedItsSetting(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		s.noVote() // waits for the format
		s.crash(2)
		s.await(30, "n1 continues alone", func() bool { return s.alone(1) && s.owns(1) })
		s.setNoVote(2)
		s.pass(1)
		s.crash(1)
		s.boot(2)
		s.pass(12)
		s.force(2)
		s.await(30, "n2 continues alone", func() bool { return s.alone(2) && s.owns(2) })
		since := s.boots()
		s.isolate(1)
		s.boot(1)
		s.never(60, "n1 acts on its old state", func() bool { return s.leader() == 1 || s.owns(1) })
		s.noShots(since, 2)
		s.host(1).switchOff()
		s.host(1).disk.wipe()
		s.heal(1)
		s.host(1).switchOn()
		s.pass(10)
	})
}

// TestPartitionWhileAVoteIsGivenUp: the two nodes are partitioned at each moment of the change.
// No service may run twice, with fence devices or with watchdogs and a tie-breaker.
func TestPartitionWhileAVoteIsGivenUp(t *testing.T) {
	for _, world := range []Shape{shape(2), tied()} {
		for step := range 8 {
			perhaps(t, world, 1, func(s *stage) {
				x := s.owner()
				cut := s.when("", 0, step, func(*Host) { s.isolate(x) })
				s.wish(s.leader(), s.noVote(x)) // The partition may come before the answer.
				s.await(20, "the change gets that far", cut)
				s.pass(40)
				s.heal(x)
				s.await(120, "the other node votes alone", func() bool { return s.votersAre(s.next(x))() && s.served() && s.agreedState().Tiebreaker == nil })
				s.setNoVote()
				s.await(120, "both vote again", s.votersAre(1, 2))
			})
		}
	}
}

// TestForceOnANodeWithoutVote: it has the newest log, so quorum can be forced only there, and only
// beside a voter. It then passes the vote on.
func TestForceOnANodeWithoutVote(t *testing.T) {
	play(t, noFencing(shape(4)), func(s *stage) {
		x := 1 + slices.IndexFunc(s.hosts, func(h *Host) bool { return !s.member(h.index + 1).Voted })
		a, b, c := s.next(x), s.next(s.next(x)), s.next(s.next(s.next(x)))
		s.setNoVote(x)
		s.wish(s.leader(), event.Request{Transfer: &s.host(a).name})
		s.await(10, "a voter leads", s.leads(a))
		s.pass(2)
		s.isolate(c)
		s.pass(0.1)
		s.wish(a, online("n1"))
		s.pass(0.1)
		s.crash(a, b)
		s.pass(10)
		s.refused(s.wish(x, event.Request{ForceQuorum: true}), cluster.RefusedUnsafe, "vote = false")
		s.heal(c)
		s.pass(10)
		s.refused(s.wish(c, event.Request{ForceQuorum: true}), cluster.RefusedConflict, s.host(x).name+" has a newer log")
		s.force(x)
		s.await(60, "the lagging node is the only voter", func() bool { return s.alone(c) && s.served() })
	})
}
