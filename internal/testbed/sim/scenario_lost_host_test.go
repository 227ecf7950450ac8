package sim

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A shutdown never hangs because of a lost host (SAFETY.md#leaving).

// loseIdleHost crashes n3 once it runs nothing, and waits until the others have noticed.
func (s *stage) loseIdleHost() {
	s.wish(1, standby("n3"))
	s.await(30, "n3 runs nothing", func() bool { return len(s.host(3).agents.running()) == 0 && s.served() })
	s.pass(2)
	s.crash(3)
	s.await(10, "n3 is lost", func() bool { return s.member(3).State == cluster.NodeLost })
}

func (s *stage) rebootStopped(n int) {
	s.host(n).cutPower()
	s.pass(5)
	s.host(n).restorePower()
}

func (s *stage) returnIdleHost() {
	s.boot(3)
	s.wish(s.leader(), online("n3"))
}

func TestAShutdownTakesItsVoteAlong(t *testing.T) {
	for name, leader := range map[string]int{"the leader leaves": 2, "a follower leaves": 1} {
		t.Run(name, func(t *testing.T) {
			play(t, noFencing(shape(3)), func(s *stage) {
				s.loseIdleHost()
				s.leadFrom(leader)
				s.leave(2)
				s.await(10, "the shutdown ends", s.ended(2))
				s.await(1, "n1 knows that n2 has left", func() bool {
					m := s.host(1).daemon.state.Member("n2")
					return m.State == cluster.NodeOffline && m.Voter
				})
				s.rebootStopped(2)
				s.await(30, "the two serve again", func() bool { return s.hasLeader() && s.served() })
				s.returnIdleHost()
			})
		})
	}
}

// n3 is only partitioned. The vote of n2 still counts, so n1 needs n3 for a majority.
func TestALostNodeReturnsToAVoterThatHasLeft(t *testing.T) {
	play(t, noFencing(shape(3)), func(s *stage) {
		s.isolate(3)
		s.await(10, "n3 is lost", func() bool { return s.member(3).State == cluster.NodeLost })
		s.leave(2)
		s.await(15, "the shutdown ends", s.ended(2))
		s.pass(3)
		s.never(10, "a node leads alone", s.hasLeader)
		s.heal(3)
		s.await(60, "the other two serve", func() bool { return s.hasLeader() && s.served() })
	})
}

func TestAShutdownWaitsForAFencing(t *testing.T) {
	slowDevice := shape(3)
	slowDevice.FenceTime = 8 * time.Second
	for name, world := range map[string]Shape{"a slow device": slowDevice, "watchdogs": patient(watchdogs(shape(3)))} {
		t.Run(name, func(t *testing.T) {
			play(t, world, func(s *stage) {
				s.leadFrom(1)
				s.loseIdleHost()
				s.leave(2)
				s.never(25, "n1 loses quorum", func() bool { return !s.host(1).daemon.local.Quorate })
				s.await(5, "n1 serves alone", func() bool { return s.ended(2)() && s.alone(1) && s.served() })
				s.returnIdleHost()
			})
		})
	}
}

func TestAShutdownOutlastsAFailingDevice(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.devices[0].fails = s.now + time.Hour
		s.loseIdleHost()
		s.leave(2)
		s.await(fencingTimeout.Seconds()+10, "the shutdown ends", s.ended(2))
		s.rebootStopped(2)
		s.await(30, "quorum returns", s.hasLeader)
		s.returnIdleHost()
	})
}

// The stop of a clone follows that of its dependent, which the lost node cannot carry out.
func TestAShutdownPassesTheStopsOfALostNode(t *testing.T) {
	world := shape(3)
	world.Resources, world.Group, world.Clone, world.After = 0, 0, true, afterStart
	play(t, world, func(s *stage) {
		lost := s.runs("after")
		n := s.next(lost)
		s.devices[0].fails = s.now + time.Hour
		s.crash(lost)
		s.pass(10)
		s.leave(n)
		s.await(fencingTimeout.Seconds()+10, "the shutdown ends", s.ended(n))
		if left := s.host(n).agents.running(); len(left) > 0 {
			t.Errorf("%v: the daemon has left %v running", s, left)
		}
	})
}

// The lost target of a migration keeps its half of the grant, so the guest cannot go to the third node.
func TestAShutdownStopsAGuestThatCannotMigrate(t *testing.T) {
	play(t, noFencing(guestWorld(3)), func(s *stage) {
		source := s.runs("r1")
		target := s.next(source)
		s.holdNext("migrate_to", s.host(source))
		s.wish(s.leader(), moveTo(s.host(target).name))
		s.await(5, "it migrates", func() bool { return s.host(source).running("migrate_to") != nil })
		s.crash(target)
		s.pass(3)
		s.release(s.host(source), "migrate_to")
		s.await(5, "it is declined", s.declines(1))
		s.leave(source)
		s.await(15, "the shutdown ends", s.ended(source))
		if owners := s.truth.Owners("r1"); len(owners) > 0 {
			s.t.Errorf("%v: the guest runs on %v", s, owners)
		}
		s.rebootStopped(source)
		s.boot(target)
	})
}

// g2 is unmanaged, so g1 must keep running below it.
func TestANodeDetachesBesideALostNode(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.devices[0].fails = s.now + time.Hour
		s.loseIdleHost()
		n := s.runs("g2")
		s.configure(func(c *cluster.Config) {
			c.Resources = s.shape.config().Resources
			c.FindResource("g2").Meta = attributes("g2-meta", "is-managed", "false")
		})
		s.leave(n)
		s.await(fencingTimeout.Seconds()+10, "the shutdown ends", s.ended(n))
		if !s.has(n, "g1", "g2") {
			t.Errorf("%v: only %v keep running", s, s.host(n).agents.running())
		}
		s.host(n).stopped = false
		s.host(n).start()
		s.await(30, "quorum returns", s.hasLeader)
		s.configure(func(c *cluster.Config) { c.Resources = s.shape.config().Resources })
		s.returnIdleHost()
	})
}

func TestAFailedStopHoldsItsPrerequisiteBesideALostNode(t *testing.T) {
	play(t, noFencing(shape(3)), func(s *stage) {
		s.loseIdleHost()
		n := s.runs("g2")
		for range s.host(n).agents.running() {
			s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentFails, until: s.now + time.Minute})
		}
		s.leave(n)
		s.never(30, "g1 is stopped below g2", func() bool { return s.has(n, "g2") && !s.has(n, "g1") })
		if !s.has(n, "g2") {
			t.Errorf("%v: the stop of g2 has not failed", s)
		}
		s.returnIdleHost()
	})
}

// A stop of the whole cluster cannot be completed beside a lost node, but each host can be shut down.
func TestAShutdownPassesABlockedClusterStop(t *testing.T) {
	play(t, noFencing(shape(3)), func(s *stage) {
		s.loseIdleHost()
		s.wish(1, event.Request{Commands: []cluster.Command{{Stop: &cluster.StopStep{Step: cluster.StopAsked}}}})
		s.pass(10)
		s.leave(2)
		s.await(10, "the shutdown ends", s.ended(2))
		s.rebootStopped(2)
		s.await(30, "quorum returns", s.hasLeader)
		s.wish(1, event.Request{Commands: []cluster.Command{{Stop: &cluster.StopStep{Step: cluster.StopOver}}}})
		s.returnIdleHost()
	})
}

// Whichever host is lost, its instance must not take the place of a stopped one (SAFETY.md#stateless-resources).
func TestASiteRestartsBesideALostNode(t *testing.T) {
	for lost := 1; lost <= 3; lost++ {
		play(t, site(3), func(s *stage) {
			s.crash(lost)
			s.pass(10)
			for _, n := range []int{s.next(lost), s.next(s.next(lost))} {
				s.host(n).agents.die(siteName)
				s.await(5, "the site is restarted", s.servesSite(n))
			}
		})
	}
}

// The address has to wait for the fencing of its holder, but the instances behind it do not.
func TestASiteRestartsWhileItsAddressAwaitsAFencing(t *testing.T) {
	world := site(3)
	world.Fencing, world.Admin = true, &Administered{Fenced: true}
	play(t, world, func(s *stage) {
		lost := s.runs(fencedName)
		s.devices[0].fails = s.now + time.Hour
		s.crash(lost)
		s.pass(10)
		n := s.next(lost)
		s.host(n).agents.die(siteName)
		s.await(10, "the site is restarted", func() bool { return s.has(n, siteName) })
	})
}

// The former host still runs its services (SAFETY.md#readmission).
func TestANewHostDoesNotFenceTheFormerOne(t *testing.T) {
	refusesAnotherHost := func(s *stage, n int) {
		token := cluster.Token{Hash: "new", Expires: epoch.Add(24 * time.Hour)}
		newHost := s.host(n).asMember()
		newHost.Incarnation.Boot = "another host's"
		join := event.Request{Commands: []cluster.Command{{Token: &token}, {Admit: &cluster.Admit{Member: newHost, TokenHash: token.Hash}}}}
		s.refused(s.wish(s.leader(), join), cluster.RefusedUnsafe, "a join under its name")
	}
	t.Run("partitioned", func(t *testing.T) {
		play(t, noFencing(shape(3)), func(s *stage) {
			owner := s.owner()
			s.isolate(owner)
			s.await(10, "the owner is lost", func() bool { return s.hasLeader() && s.member(owner).State == cluster.NodeLost })
			refusesAnotherHost(s, owner)
			s.heal(owner)
		})
	})
	t.Run("in maintenance without a daemon", func(t *testing.T) {
		play(t, noFencing(shape(3)), func(s *stage) {
			owner, other, _ := s.detachOwner("node")
			s.await(10, "the others know that", func() bool { return s.hasLeader() && s.member(owner).Detached })
			refusesAnotherHost(s, owner)
			s.begin(owner)
			s.pass(10)
			s.wish(other, apply(s.shape.config()))
		})
	})
}
