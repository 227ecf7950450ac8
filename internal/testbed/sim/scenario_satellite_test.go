package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// large is a world of seven voters and some satellites that watch only them.
func large(satellites int) Shape {
	s := shape(7 + satellites)
	s.FullMesh, s.Links = 3, 1
	return s
}

// seats returns the voters, the leader first, and the satellites in the order in which they get a vote.
func (s *stage) seats() (voters, satellites []int) {
	s.await(20, "seven vote", func() bool { return s.voters() == 7 })
	voters = []int{s.leader()}
	for _, m := range s.host(voters[0]).daemon.state.Members {
		switch n := s.byName[m.Name].index + 1; {
		case !m.Voter:
			satellites = append(satellites, n)
		case n != voters[0]:
			voters = append(voters, n)
		}
	}
	return voters, satellites
}

// cutFrom cuts one host off from some others.
func (s *stage) cutFrom(n int, others ...int) {
	for _, o := range others {
		s.cut(n, o, 1)
	}
}

// stillHeard checks that people's word was refused since one host hears another.
func (s *stage) stillHeard(r event.Reply, by, n int) {
	s.t.Helper()
	if want := s.host(by).name + " still receives heartbeats from " + s.host(n).name; r.Err == nil || !strings.Contains(r.Err.Text, want) {
		s.t.Errorf("%v: the answer is %v, want: %s", s, r.Err, want)
	}
}

// TestSatellitesWatchVoters: a satellite exchanges heartbeats with seven hosts, also after
// a seat has changed hands, and no heartbeat names more than the voters and its receiver.
func TestSatellitesWatchVoters(t *testing.T) {
	play(t, large(4), func(s *stage) {
		voters, _ := s.seats()
		s.crash(voters[0])
		s.await(20, "it has lost its vote", func() bool { return s.voters() == 7 && !s.member(voters[0]).Voter })
		s.boot(voters[0])
		s.await(30, "all is well", func() bool { return s.well() == "" })
		s.pass(3)
		voters, _ = s.seats()
		for i, h := range s.hosts {
			want, d := 7, h.daemon
			if slices.Contains(voters, i+1) {
				want = len(s.hosts) - 1
			}
			if len(d.beat.Peers) != want || len(d.local.Peers) != want || len(d.beat.Packet.Heard) > 7 || !h.linked() {
				t.Errorf("%v: %s sends to %v, names %v, and hears %v; want %d peers", s, h.name, d.beat.Peers, d.beat.Packet.Heard, d.local.Peers, want)
			}
		}
	})
}

// TestOnlyASatelliteHearsIt: people call a host off that has lost its way to all voters (SAFETY.md#proof-of-off).
func TestOnlyASatelliteHearsIt(t *testing.T) {
	play(t, noFencing(large(2)), func(s *stage) {
		voters, satellites := s.seats()
		lost := satellites[0]
		confirm := event.Request{Confirm: s.host(lost).name}
		s.cutFrom(lost, voters...)
		s.await(10, "it is lost", func() bool { return s.member(lost).State == cluster.NodeLost })
		s.stillHeard(s.wish(voters[1], confirm), satellites[1], lost)
		s.crash(lost)
		s.pass(2)
		if r := s.wish(satellites[1], confirm); r.Err != nil {
			t.Errorf("%v: it is off, and the word is refused: %v", s, r.Err)
		}
	})
}

// TestForceOnASatellite: all voters are gone for good. The satellites have never heard each
// other, and none of them is left out (SAFETY.md#forced-quorum).
func TestForceOnASatellite(t *testing.T) {
	play(t, large(3), func(s *stage) {
		voters, satellites := s.seats()
		s.clock.stop = true
		s.pass(3)
		s.crash(voters...)
		s.cut(satellites[0], satellites[2], 1)
		s.pass(10)
		since := s.boots()
		s.stillHeard(s.wish(satellites[0], event.Request{ForceQuorum: true, Ask: true}), satellites[1], satellites[2])
		s.cut(satellites[0], satellites[2], -1)
		s.pass(3)
		s.force(satellites[0])
		s.await(60, "the three vote, and serve", func() bool { return s.goesOn() && s.voters() == 3 })
		s.noShots(since, satellites...)
	})
}

// TestASatelliteLeadsAtOnce: it gets a vote and the lead before the other satellites have
// answered its first heartbeat (SAFETY.md#one-log).
func TestASatelliteLeadsAtOnce(t *testing.T) {
	play(t, hasty(large(3)), func(s *stage) {
		voters, satellites := s.seats()
		s.pass(12) // The time is over that a daemon gives others after its own start.
		since, next, restarts := s.boots(), satellites[0], satellites[2]
		s.net.paths[0][next-1][satellites[1]-1].delay = 200 * time.Millisecond
		s.host(restarts).stopped = true
		s.host(restarts).daemonStep(event.Stopping{Restart: true})
		s.crash(voters[1])
		s.await(10, "it votes", func() bool { return s.member(next).Voter })
		s.wish(voters[0], event.Request{Transfer: &s.host(next).name})
		s.await(5, "it leads", func() bool { return s.leader() == next })
		s.net.paths[0][next-1][satellites[1]-1].delay = 0
		s.pass(3)
		s.begin(restarts)
		s.pass(15)
		s.noShots(since, satellites...)
	})
}

// TestALeaderMissesASatellite: the other voters hear it, so one of them leads (SAFETY.md#one-log).
func TestALeaderMissesASatellite(t *testing.T) {
	play(t, large(2), func(s *stage) {
		voters, satellites := s.seats()
		since := s.boots()
		s.cut(voters[0], satellites[0], 1)
		s.await(5, "another one leads", func() bool { return s.leader() > 0 && s.leader() != voters[0] })
		s.pass(10)
		s.noShots(since, satellites[0], voters[0])
	})
}

// TestASatelliteMissesAllChanges: none of the voters that it knows votes when it is back.
func TestASatelliteMissesAllChanges(t *testing.T) {
	play(t, large(4), func(s *stage) {
		voters, satellites := s.seats()
		s.stopInOrder(satellites[0])
		s.stopInOrder(voters...)
		s.begin(satellites[0])
		s.await(20, "it is online", func() bool { return s.member(satellites[0]).State == cluster.NodeOnline })
	})
}

// TestABootedSatelliteShootsNobody: it hears most voters and no leader. Another satellite,
// which is off by its old log, has long been back (SAFETY.md#boot).
func TestABootedSatelliteShootsNobody(t *testing.T) {
	play(t, large(2), func(s *stage) {
		voters, satellites := s.seats()
		booted, other := satellites[0], satellites[1]
		s.clock.stop = true
		s.stopInOrder(other, booted)
		s.crash(booted)
		s.cutFrom(booted, voters[0], other)
		s.host(booted).stopped = false
		s.boot(booted)
		s.pass(4)
		s.begin(other)
		since := s.boots()
		s.pass(30)
		s.noShots(since, other)
	})
}

// TestTwoDieTogether: the recovery is named after the one that had the service.
func TestTwoDieTogether(t *testing.T) {
	world := large(2)
	world.Resources, world.Group = 1, 0
	for serves := range 2 {
		play(t, world, func(s *stage) {
			voters, satellites := s.seats()
			owner := s.host(satellites[serves]).name
			s.wish(voters[0], moveTo(owner))
			s.pass(5)
			s.crash(satellites...)
			s.await(20, "the events name "+owner, func() bool {
				return slices.ContainsFunc(s.host(voters[0]).daemon.state.Events, func(e cluster.Event) bool { return e.Stage == "start" && e.Node == owner })
			})
		})
	}
}
