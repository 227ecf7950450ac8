package sim

import (
	"testing"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/view/status"
)

// A boot ends every right to decide alone (SAFETY.md#boot): scenarios in which people have made
// others go on meanwhile.

// TestTwoReturnBesideAForcedOne: n2 and n3 lose power, people force quorum on n1, which
// serves; n2 and n3 boot, cut off from it.
func TestTwoReturnBesideAForcedOne(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.crash(2, 3)
		s.pass(15)
		s.force(1)
		s.await(40, "n1 goes on alone", func() bool { return s.alone(1) && s.owns(1) })
		s.isolate(1)
		s.boot(2, 3)
		s.pass(60)
		s.boot(1)
		s.pass(60)
		s.heal(1)
		s.startAfresh(1)
	})
}

// TestTwoReturnWhoHoldTheForcedOneForOff: n3 was fenced, n1 and n2 lose power, and people
// force quorum on n3. What the log of n1 and n2 says of n3 was true of a former boot.
func TestTwoReturnWhoHoldTheForcedOneForOff(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.crash(3)
		s.await(30, "two voters", func() bool { return s.voters() == 2 && s.served() })
		s.pass(3)
		s.crash(1, 2)
		s.boot(3)
		s.pass(12)
		s.force(3)
		s.await(40, "n3 goes on alone", func() bool { return s.alone(3) && s.owns(3) })
		s.isolate(3)
		s.boot(1, 2)
		s.await(60, "n1 and n2 have made sure of n3, and serve", func() bool { return s.leader() > 0 && s.leader() < 3 && s.served() })
		s.pass(20)
		s.heal(3)
		s.startAfresh(3)
	})
}

// TestOldSoleVoterBesideTwo: n1 was the last one, lost power, and boots cut off from n2
// and n3, which go on by people's word.
func TestOldSoleVoterBesideTwo(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.lastOneOfThree()
		since := s.boots()
		s.isolate(1)
		s.boot(1)
		s.never(60, "n1 leads", func() bool { return s.host(1).leads() })
		s.noShots(since, 2, 3)
		s.heal(1)
		s.startAfresh(1)
	})
}

// lastOneOfThree makes n1 the only voter, takes its power, and has people make n2 and n3
// go on without it.
func (s *stage) lastOneOfThree() {
	s.t.Helper()
	s.crash(3)
	s.await(30, "two voters", func() bool { return s.voters() == 2 })
	s.pass(1)
	s.crash(2)
	s.await(30, "n1 goes on alone", func() bool { return s.alone(1) && s.owns(1) })
	s.crash(1)
	s.boot(2, 3)
	s.pass(12)
	s.force(2)
	s.await(60, "n2 and n3 vote, and serve", func() bool { return s.voters() == 2 && s.goesOn() })
	s.pass(5)
}

// TestOldLastReturnsAndHears: the same, and n1 hears the others: it keeps what it has, says
// so, and holds nobody up.
func TestOldLastReturnsAndHears(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.lastOneOfThree()
		since := s.boots()
		s.boot(1)
		s.await(15, "n1 says that histories have parted", func() bool { return s.alarms(1) })
		for _, n := range []int{2, 3} {
			for _, name := range s.host(n).agents.running() {
				s.host(n).agents.die(name)
			}
		}
		s.pass(1)
		s.await(20, "what died is served again", s.served)
		if s.host(1).leads() || s.alarms(2) || s.alarms(3) {
			t.Errorf("%v: n1 leads: %t; n2 and n3 are held up: %t, %t", s, s.host(1).leads(), s.alarms(2), s.alarms(3))
		}
		s.noShots(since, 2, 3)
		s.startAfresh(1)
	})
}

// TestTwinsShoot: both of a pair were made to go on alone, one after the other; cut off,
// and each with a way to the device, they leave each other alone.
func TestTwinsShoot(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		s.crash(2)
		s.await(30, "n1 goes on alone", func() bool { return s.alone(1) && s.owns(1) })
		s.crash(1)
		s.boot(2)
		s.pass(12)
		s.force(2)
		s.await(40, "n2 goes on alone", func() bool { return s.alone(2) && s.owns(2) })
		s.isolate(1)
		s.boot(1)
		since := s.boots()
		s.pass(120)
		s.noShots(since, 1, 2)
		s.heal(1)
		s.startAfresh(1)
	})
}

// TestTwoHistoriesBoot: both of a pair have gone on alone, and boot at the same time. Neither
// leads, both say why, and the cluster serves once people have given one history up.
func TestTwoHistoriesBoot(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		s.crash(2)
		s.await(30, "n1 goes on alone", func() bool { return s.alone(1) && s.owns(1) })
		s.crash(1)
		s.boot(2)
		s.pass(12)
		s.force(2)
		s.await(40, "n2 goes on alone", func() bool { return s.alone(2) && s.owns(2) })
		s.crash(2)
		s.boot(1, 2)
		s.never(30, "one of them leads", func() bool { return s.leader() > 0 })
		for _, h := range s.hosts {
			if awaited := h.daemon.local.Awaited; len(awaited) != 1 || !awaited[0].OtherHistory {
				t.Errorf("%v: %s waits for %+v", s, h.name, awaited)
			}
		}
		s.startAfresh(1)
		s.await(60, "the cluster serves", s.goesOn)
	})
}

// TestLastBootsAlone: all daemons were stopped in order, all hosts are up, and the one that
// left last boots alone: it waits, and says for whom.
func TestLastBootsAlone(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.stopInOrder(1, 2, 3)
		since := s.boots()
		s.host(3).stopped = false
		s.host(3).switchOff()
		s.pass(2)
		s.host(3).switchOn()
		s.never(30, "n3 leads alone", func() bool { return s.leader() > 0 })
		s.noShots(since, 1, 2)
		for _, a := range s.host(3).daemon.local.Awaited {
			if a.Sign != event.SignRefuses {
				t.Errorf("%v: n3 waits for %+v, want it to know that the daemon was stopped there", s, a)
			}
		}
		if len(s.host(3).daemon.local.Awaited) != 2 {
			t.Errorf("%v: n3 waits for %+v", s, s.host(3).daemon.local.Awaited)
		}
		s.begin(1)
		s.await(20, "two serve", s.goesOn)
		s.noShots(since, 1, 2)
		s.begin(2)
	})
}

// TestHistoriesApart: a forced history, cut off from the one before; hosts of both lose
// power and boot at random.
func TestHistoriesApart(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		perhaps(t, shape(nodes), 4, func(s *stage) {
			if nodes == 3 {
				s.lastOneOfThree()
			} else {
				s.crash(2)
				s.await(30, "n1 goes on alone", func() bool { return s.alone(1) && s.owns(1) })
				s.crash(1)
				s.boot(2)
				s.pass(12)
				s.force(2)
				s.await(40, "n2 goes on", s.goesOn)
			}
			s.isolate(1)
			s.boot(1)
			for range 40 {
				if n := s.rng.IntN(nodes) + 1; s.host(n).power {
					s.crash(n)
				} else {
					s.boot(n)
				}
				s.pass(s.between(0, 25*time.Second).Seconds())
			}
			s.heal(1)
			s.crash(1)
			s.host(1).disk.wipe()
			for n := 2; n <= nodes; n++ {
				s.boot(n)
			}
			s.pass(30)
			s.boot(1)
			s.pass(10)
		})
	}
}

// TestForcedAnywhere: hosts lose power and boot, links break and heal, and people force
// quorum wherever all others are off. Histories part for it, and services never run twice.
func TestForcedAnywhere(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		forced := 0
		for seed := range uint64(8) {
			shape := shape(nodes)
			shape.Seed = 5000 + seed
			s := newStage(t, shape)
			if !s.form() {
				t.Fatalf("%v: the cluster was not formed", s)
			}
			s.pass(5)
			s.truth.Excused = []string{"fork", "grant", "removed", "acked", "confirm", "equal", "parted", "live", "shot", "radius", "term"}
			forced += s.anywhere(nodes)
			for _, b := range s.truth.Breaches {
				t.Errorf("%d nodes, seed %d: %v", nodes, shape.Seed, b)
			}
		}
		if forced < 5 {
			t.Errorf("%d nodes: quorum was forced %d times only", nodes, forced)
		}
	}
}

func (s *stage) anywhere(nodes int) (forced int) {
	cuts := map[[2]int]bool{}
	for range 80 {
		n := s.rng.IntN(nodes) + 1
		alone := true
		for o := 1; o <= nodes; o++ {
			alone = alone && (o == n || !s.host(o).power)
		}
		switch o := n%nodes + 1; {
		case s.host(n).daemon != nil && alone && s.leader() == 0 && s.chance(0.7):
			if s.wish(n, event.Request{ForceQuorum: true}).Err == nil {
				forced++
			}
		case s.chance(0.4):
			p := [2]int{min(n, o), max(n, o)}
			if cuts[p] = !cuts[p]; cuts[p] {
				s.cut(n, o, 1)
			} else {
				s.cut(n, o, -1)
			}
		case s.host(n).power:
			s.crash(n)
		default:
			s.boot(n)
		}
		s.pass(s.between(0, 25*time.Second).Seconds())
		if len(s.truth.Breaches) > 0 {
			return forced
		}
	}
	return forced
}

// TestNobodyKnowsOfTheThird: n3 was fenced and is gone, and so is the way to its fence device,
// when n1 and n2 boot. People may have made it go on, so they wait until people say no.
func TestNobodyKnowsOfTheThird(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.crash(3)
		s.await(30, "two voters", func() bool { return s.voters() == 2 && s.served() })
		s.pass(3)
		s.crash(1, 2)
		s.devices[0].fails = s.now + time.Hour
		s.boot(1, 2)
		s.never(60, "they go on by themselves", func() bool { return s.leader() > 0 })
		s.force(1)
		s.await(60, "n1 and n2 vote, and serve", func() bool { return s.goesOn() && s.voters() == 2 })
	})
}

// TestWhoIsNotHeardHasNoQuorum: the same, and n3 is up, but a firewall drops its heartbeats. It
// can say by its port that it does not lead.
func TestWhoIsNotHeardHasNoQuorum(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.crash(3)
		s.await(30, "two voters", func() bool { return s.voters() == 2 && s.served() })
		s.pass(3)
		s.crash(1, 2)
		s.host(3).filtered++
		s.boot(1, 2, 3)
		since := s.boots()
		s.await(40, "n1 and n2 serve", s.goesOn)
		s.noShots(since, 3)
		s.host(3).filtered--
	})
}

// TestTwoHistoriesReachTheSameThird: n1 and n2 have each gone on without the other, and boot. They
// exchange no heartbeats, and each has just found the other without quorum when both reach n3.
func TestTwoHistoriesReachTheSameThird(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.crash(3)
		s.await(30, "two voters", func() bool { return s.voters() == 2 && s.served() })
		s.pass(3)
		s.crash(2)
		s.await(30, "n1 goes on alone", func() bool { return s.alone(1) && s.owns(1) })
		s.crash(1, 2, 3)
		s.boot(2)
		s.pass(12)
		s.force(2)
		s.await(40, "n2 goes on", s.goesOn)
		s.crash(2)

		s.host(1).filtered++
		s.host(2).filtered++
		s.boot(1, 2, 3)
		s.pass(20)
		s.cut(1, 2, 1)
		s.host(1).filtered--
		s.host(2).filtered--
		s.never(2, "one of them leads", func() bool { return s.leader() > 0 })

		s.crash(1)
		s.cut(1, 2, -1)
		s.await(60, "n2 serves", s.goesOn)
		s.startAfresh(1)
	})
}

// TestALoneBootMayBeStale: that n2 has no power does not show that it never went on without n1.
func TestALoneBootMayBeStale(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		unheard := func(want string) func() bool {
			return func() bool { return s.alone(1) == (want != "") && s.goesOn() && s.host(1).daemon.local.Unheard == want }
		}
		s.crash(2)
		s.await(30, "n1 goes on alone", func() bool { return s.alone(1) && s.owns(1) })
		s.crash(1)
		s.boot(1)
		s.await(40, "n1 serves, and knows the doubt", unheard("n2"))
		s.restart(1, time.Second)
		s.pass(5)
		s.await(20, "so does its next daemon", unheard("n2"))
		s.boot(2)
		s.await(40, "n2 ends the doubt", unheard(""))
	})
}

// TestWhoDidNotBootIsNotOnline: all lose power, and the log of the two that return holds the third for up.
func TestWhoDidNotBootIsNotOnline(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		gone := s.runs("r1")
		s.crash(1, 2, 3)
		s.boot(s.next(gone), s.next(s.next(gone)))
		s.await(8, "two have quorum", func() bool { return s.leader() > 0 && s.host(s.leader()).daemon.local.Quorate })
		d := s.host(s.leader()).daemon
		v := status.Of(d.state, d.local, s.host(s.leader()).clocks().Wall)
		if node, r := v.Member(s.host(gone).name), v.Resource("r1"); node.State != "pending" || r.State != "unknown" {
			t.Errorf("%v: the node is %s, its service %s", s, node.State, r.State)
		}
		s.await(40, "they serve", s.goesOn)
		s.boot(gone)
	})
}
