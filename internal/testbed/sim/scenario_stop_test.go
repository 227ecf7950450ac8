package sim

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// The whole cluster stops in good order, and any majority starts it again (SAFETY.md#cluster-stop).

// TestAnyMajorityStartsAgain: nobody is needed in particular, and nobody is shot.
func TestAnyMajorityStartsAgain(t *testing.T) {
	for _, off := range []bool{false, true} {
		for third, world := range []Shape{watchdogs(shape(3)), noFencing(shape(3)), shape(3)} {
			third++
			play(t, world, func(s *stage) {
				first, second := third%3+1, (third+1)%3+1
				s.stopCluster(1)
				s.await(20, "all daemons end", s.ended(1, 2, 3))
				s.idle(1, 2, 3)
				if off { // they lose power, and one of them never returns
					s.crash(1, 2, 3)
					s.host(first).stopped, s.host(second).stopped = false, false
					s.boot(first, second)
				} else {
					s.begin(first)
					since := s.boots()
					s.never(20, "one alone leads", func() bool { return s.leader() > 0 })
					s.noShots(since, 1, 2, 3)
					s.begin(second)
				}
				since := s.boots()
				s.await(20, "two serve", s.goesOn)
				s.pass(20)
				s.noShots(since, 1, 2, 3)
				s.host(third).stopped = false
				if off {
					s.boot(third)
				} else {
					s.begin(third)
				}
				s.pass(5)
			})
		}
	}
}

// TestWhoLeftBeforeStartsAgain: n3 left before the others were stopped, and has its vote
// back: with n1 it starts the cluster.
func TestWhoLeftBeforeStartsAgain(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.stopInOrder(3)
		s.await(20, "two vote", func() bool { return s.voters() == 2 })
		s.stopCluster(1)
		s.await(20, "all daemons end", s.ended(1, 2, 3))
		since := s.boots()
		s.begin(1, 3)
		s.await(20, "they serve", s.goesOn)
		s.noShots(since, 1, 2, 3)
		s.begin(2)
		s.pass(5)
	})
}

// With n4 gone, three nodes vote and the witness does not. Both need their votes back, or their site
// could not start the cluster.
func TestTheWitnessGetsItsVoteBackAtAStop(t *testing.T) {
	play(t, watchdogs(witnessed(shape(5))), func(s *stage) {
		s.await(60, "all five hosts vote", func() bool { return s.voters() == 5 })
		s.stopInOrder(4)
		s.await(20, "three vote", func() bool { return s.voters() == 3 })
		s.stopCluster(1)
		s.await(20, "all daemons end", s.ended(1, 2, 3, 4, 5))
		s.begin(3, 4, 5)
		s.await(20, "one site serves with the witness", s.goesOn)
		s.begin(1, 2)
		s.pass(5)
	})
}

// TestNothingChangesWhileItStops: nobody is let in, and people change nothing, until the
// order is taken back.
func TestNothingChangesWhileItStops(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		held := s.owner()
		for range s.host(held).agents.running() {
			s.agent = append(s.agent, agentTrouble{host: held - 1, action: "stop", fault: agentHangs, until: s.now + 15*time.Second})
		}
		for _, d := range s.devices {
			d.fails = s.now + time.Minute // else who does not stop is fenced
		}
		stop := func(step string) event.Reply {
			return s.wish(1, event.Request{Commands: []cluster.Command{{Stop: &cluster.StopStep{Step: step}}}})
		}
		if r := stop(cluster.StopAsked); r.Err != nil {
			t.Fatalf("%v: %v", s, r.Err)
		}
		s.refused(stop(cluster.StopAsked), cluster.RefusedConflict, "a second order")
		s.refused(s.wish(1, event.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: s.host(1).daemon.state.Config}}}}), cluster.RefusedConflict, "a change of the configuration")
		s.refused(s.wish(1, event.Request{Commands: []cluster.Command{{Token: &cluster.Token{Hash: "n4", Expires: epoch.Add(time.Hour)}}}}), cluster.RefusedConflict, "a token for a new node")
		s.refused(stop(cluster.StopDone), cluster.RefusedUnsafe, "the word that all has stopped")
		s.never(5, "the cluster has stopped", func() bool { return s.stoppedWhole(1) || s.stoppedWhole(2) || s.stoppedWhole(3) })
		if r := stop(cluster.StopOver); r.Err != nil {
			t.Errorf("%v: taken back: %v", s, r.Err)
		}
		s.await(90, "all serve again", s.goesOn)
	})
}

// TestPairStopsWhole: neither of two goes for the vote when the other one has ended.
func TestPairStopsWhole(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		s.stopCluster(1)
		s.await(20, "both daemons end", s.ended(1, 2))
		since := s.boots()
		s.begin(1)
		s.never(40, "one alone leads", func() bool { return s.leader() > 0 })
		s.begin(2)
		s.await(20, "both serve", s.goesOn)
		s.noShots(since, 1, 2)
	})
}

// TestStoppedAndStartedTooEarly: when the cluster has stopped, systemd starts a daemon again
// that has crashed, while the others are about to end.
func TestStoppedAndStartedTooEarly(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.stopCluster(1)
		s.await(20, "everything has stopped", func() bool { return s.stoppedWhole(1) && s.stoppedWhole(2) })
		s.host(1).kill()
		s.begin(1)
		s.never(20, "something runs", func() bool {
			return len(s.host(1).agents.running())+len(s.host(2).agents.running())+len(s.host(3).agents.running()) > 0
		})
		s.begin(2)
		s.await(20, "two serve", s.goesOn)
		s.begin(3)
		s.pass(5)
	})
}

// TestStopHalfWay: one is cut off, loses power, or has its daemon started again while the
// cluster stops. The others end, and start again.
func TestStopHalfWay(t *testing.T) {
	for what, hit := range map[string]func(s *stage, n int){
		"cut":     func(s *stage, n int) { s.isolate(n) },
		"crash":   func(s *stage, n int) { s.crash(n) },
		"restart": func(s *stage, n int) { s.host(n).kill(); s.host(n).start() },
	} {
		for _, leads := range []bool{true, false} {
			for _, after := range []float64{0.015, 0.03, 0.1, 0.3, 1.2} {
				perhaps(t, shape(3), 2, func(s *stage) {
					n := s.leader()
					if !leads {
						n = s.owner()
					}
					others := []int{n%3 + 1, (n+1)%3 + 1}
					for _, h := range s.hosts {
						h.stopped = true
					}
					s.after(seconds(after), func() { hit(s, n) })
					r := s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Stop: &cluster.StopStep{Step: cluster.StopAsked}}}})
					unknown := r.Err != nil // then the leader died, and nobody may have heard of it
					if !s.until(seconds(60), seconds(0.05), s.ended(others...)) && !unknown {
						t.Errorf("%v: %s of n%d after %v s: the others have not ended", s, what, n, after)
					}
					s.pass(3)
					if what == "cut" {
						s.heal(n)
					}
					for _, h := range s.hosts {
						h.stopped = false
					}
					s.begin(others...)
					s.await(60, "all serve again", s.goesOn)
					s.boot(n)
					s.begin(n)
				})
			}
		}
	}
}

// TestAllAreAskedToStop: as by a power supply that runs low. All end in time, and any two
// start again.
func TestAllAreAskedToStop(t *testing.T) {
	for _, nodes := range []int{2, 3, 5} {
		perhaps(t, shape(nodes), 8, func(s *stage) {
			all := make([]int, nodes)
			for i := range all {
				all[i] = i + 1
				s.after(s.between(0, 1500*time.Millisecond), func() { s.leave(i + 1) })
			}
			s.await(25, "all daemons end", s.ended(all...))
			s.idle(all...)
			since := s.boots()
			s.begin(all[1:]...)
			if nodes > 2 {
				s.await(30, "they serve without n1", s.goesOn)
			}
			s.begin(1)
			s.await(30, "they serve", s.goesOn)
			s.noShots(since, all...)
		})
	}
}

// TestStopWaitsForTheLost: no device tells what became of a host that dies with its services
// while the cluster stops. The others wait, and say for whom, until people have looked.
func TestStopWaitsForTheLost(t *testing.T) {
	play(t, noFencing(shape(3)), func(s *stage) {
		n := s.owner()
		others := []int{n%3 + 1, (n+1)%3 + 1}
		for range s.host(n).agents.running() {
			s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentHangs, until: s.now + 15*time.Second})
		}
		s.stopCluster(others[0])
		s.crash(n)
		s.never(20, "the others end", s.ended(others...))
		s.await(5, "they say for whom they wait", func() bool {
			l := s.leader()
			if l == 0 {
				return false
			}
			r := s.host(l).daemon.state.CheckStopped()
			return r != nil && strings.HasPrefix(r.Text, s.host(n).name+" is lost")
		})
		if r := s.wish(others[0], event.Request{Confirm: s.host(n).name}); r.Err != nil {
			t.Errorf("%v: %v", s, r.Err)
		}
		s.await(20, "they end", s.ended(others...))
		s.begin(others...)
		s.await(20, "they serve", s.goesOn)
		s.host(n).stopped = false
		s.boot(n)
		s.pass(5)
	})
}

// TestJoinsWhileItStops: n3 has lost its state, and was let in a moment before the cluster stops:
// it still has to say what runs there.
func TestJoinsWhileItStops(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.host(3).kill()
		s.host(3).counter = s.host(3).disk.stored.Identity.Counter
		s.host(3).disk.wipe()
		s.begin(3)
		s.await(30, "n3 is let in", func() bool { return s.host(3).disk.stored.Identity.RaftID != 0 })
		s.stopCluster(1)
		s.await(30, "all daemons end", s.ended(1, 2, 3))
		s.begin(1, 2, 3)
		s.await(20, "they serve", s.goesOn)
	})
}

// TestAllRebootBeforeTheyHaveStopped: a service hangs in its stop, so the init systems give up.
// After the boot the cluster starts, instead of completing that stop.
func TestAllRebootBeforeTheyHaveStopped(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		play(t, oneService(nodes), func(s *stage) {
			all := []int{1, 2, 3}[:nodes]
			for _, n := range all {
				s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentHangs, until: s.now + time.Minute})
				s.leave(n)
			}
			s.await(5, "the cluster stops", func() bool { return s.leader() > 0 && s.agreedState().Stop != nil })
			s.pass(1)
			s.crash(all...)
			s.agent = nil
			s.boot(all...)
			s.begin(all...)
			s.never(5, "a new daemon ends", func() bool { return s.host(1).daemon == nil })
			s.await(30, "it serves again", func() bool { return s.goesOn() && s.agreedState().Stop == nil })
		})
	}
}

// TestANodeComesWhileAllStop: the two nodes that are up are shut down, which counts as a stop of the
// whole cluster. The third one returns before that is done. Nobody has asked it to stop.
func TestANodeComesWhileAllStop(t *testing.T) {
	world := shape(3)
	world.Resources, world.Group = 1, 0
	play(t, world, func(s *stage) {
		s.leave(3)
		s.await(30, "n3 has left", s.ended(3))
		s.pass(3)
		h := s.host(s.runs("r1"))
		s.holdNext("stop", h)
		s.leave(1)
		s.leave(2)
		s.await(5, "all stop", func() bool { return h.running("stop") != nil && h.daemon.state.Stop != nil })
		s.host(3).stopped = false
		s.host(3).start()
		s.pass(3)
		s.agent = nil
		for h.running("stop") != nil {
			s.release(h, "stop")
		}
		s.await(30, "n3 runs everything", func() bool { return s.ended(1, 2)() && s.owns(3) })
	})
}
