package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/dbmodel"
	"linuxha/internal/view/readiness"
)

func strict(world func(int, ...string) Shape, nodes int) Shape {
	return world(nodes, cluster.SynchronousMinParam, "1")
}

// killPrimary ends the primary's server, and returns its host and its epoch.
func (s *stage) killPrimary() (n int, epoch uint64) {
	n, epoch = s.dbPrimary(), s.db.record.Epoch
	s.host(n).agents.die(databaseName)
	return n, epoch
}

// crashEndsIn kills the primary's server, and checks that the forecast and the cluster both come to an outcome.
func (s *stage) crashEndsIn(want report.Outcome) {
	s.t.Helper()
	leader := s.host(s.leader())
	model := readiness.New(readiness.Facts{State: s.agreedState(), Now: leader.clocks().Wall, Leader: leader.name})
	forecast := model.WhatIf(report.ProcessFault + ":" + databaseName)
	rewinds := s.stats["order rewind"]
	crashed, epoch := s.killPrimary()
	s.await(5, "the next primary serves", func() bool { return s.db.record.Epoch > epoch && s.db.record.Phase == replication.Serving })
	s.awaitCommits(3, epoch)
	if stayed := s.dbPrimary() == crashed; stayed != (want == report.Restarts) {
		s.t.Errorf("%v: the server on n%d has crashed, and n%d is the primary; want: %s", s, crashed, s.dbPrimary(), want)
	}
	if want == report.Restarts && s.stats["order rewind"] > rewinds {
		s.t.Errorf("%v: a copy was rewound", s)
	}
	if e := forecast.On("p"); e == nil || e.Outcome != want || !slices.Equal(e.To, []string{s.db.record.Primary.Node}) {
		s.t.Errorf("%v: the primary is %s, but the forecast was %+v", s, s.db.record.Primary.Node, e)
	}
}

func (s *stage) awaitMembers(count int) {
	s.t.Helper()
	s.await(60, "the set has settled", func() bool {
		return len(s.db.record.Sets) == 1 && len(s.db.record.Set().Members) == count
	})
	s.pass(1)
}

func TestACrashedPrimaryFailsOverOnlyIfTheReplicasSuffice(t *testing.T) {
	for name, c := range map[string]struct {
		world Shape
		want  report.Outcome
	}{
		"three copies":             {strict(replicated, 3), report.Moves},
		"two copies":               {strict(replicated, 2), report.Restarts},
		"two copies, none needed":  {replicated(2), report.Moves},
		"three copies, two needed": {replicated(3, cluster.SynchronousParam, "2", cluster.SynchronousMinParam, "2"), report.Restarts},
		"one is never_primary":     {replicated(3, cluster.SynchronousMinParam, "1", cluster.NeverPrimaryParam, "n3"), report.Restarts},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, c.world, func(s *stage) { s.crashEndsIn(c.want) })
		})
	}
}

// TestASecondCrashCostsNoSecondCopy: the first primary has yet to find out that it needs a rewind.
func TestASecondCrashCostsNoSecondCopy(t *testing.T) {
	play(t, strict(sealing, 3), func(s *stage) {
		first := s.host(s.dbPrimary()).server()
		first.Recovery = dbmodel.RecoveryGoesOn
		s.crashEndsIn(report.Moves)
		s.pass(4)
		s.crashEndsIn(report.Restarts)
		first.Recovery = dbmodel.RecoveryEnds
	})
}

func TestACrashedPrimaryRestartsBesideALostNode(t *testing.T) {
	for name, lost := range map[string]func(s *stage) int{
		"the former primary": (*stage).dbPrimary,
		"a replica":          func(s *stage) int { return s.next(s.dbPrimary()) },
	} {
		t.Run(name, func(t *testing.T) {
			play(t, strict(sealing, 3), func(s *stage) {
				n := lost(s)
				s.crash(n)
				s.awaitMembers(1)
				s.pass(60)
				if state := s.member(n).State; state != cluster.NodeLost {
					t.Fatalf("%v: n%d is %s", s, n, state)
				}
				s.crashEndsIn(report.Restarts)
				s.await(3, "the address is there", func() bool { return s.host(s.dbPrimary()).agents.active[databaseAddress] != nil })
			})
		})
	}
}

// With promote_after = "fencing", only a lost primary has to be fenced before the database goes on.
func TestADatabaseWaitsForNoFencingOfAReplica(t *testing.T) {
	play(t, strict(replicated, 3), func(s *stage) {
		s.devices[0].fails = s.now + time.Hour
		s.crash(s.next(s.dbPrimary()))
		s.awaitMembers(1)
		s.pass(60)
		s.crashEndsIn(report.Restarts)
	})
}

// TestACrashedPrimaryWaitsForNoLostMember: the lost replica is still in the set.
func TestACrashedPrimaryWaitsForNoLostMember(t *testing.T) {
	play(t, strict(sealing, 3), func(s *stage) {
		s.leadFrom(s.dbPrimary())
		s.crash(s.next(s.dbPrimary()))
		crashed, epoch := s.killPrimary()
		s.awaitCommits(10, epoch)
		if s.dbPrimary() != crashed || s.stats["order rewind"] > 0 {
			t.Errorf("%v: %d rewinds, and the record is %+v", s, s.stats["order rewind"], s.db.record)
		}
	})
}

// TestACrashDuringADaemonRestart: no monitor reports it, and the leader learns of it from a probe.
func TestACrashDuringADaemonRestart(t *testing.T) {
	play(t, strict(sealing, 3), func(s *stage) {
		s.crash(s.next(s.dbPrimary()))
		s.awaitMembers(1)
		crashed, epoch := s.killPrimary()
		s.host(crashed).daemonStep(event.Stopping{Restart: true})
		if s.awaitCommits(5, epoch); s.dbPrimary() != crashed {
			t.Errorf("%v: the primary is n%d", s, s.dbPrimary())
		}
	})
}

// TestTheThirdCrashFailsOver: a cleanup, like the expiry of a fail count, makes no crash forgotten.
func TestTheThirdCrashFailsOver(t *testing.T) {
	for pause, third := range map[float64]report.Outcome{200: report.Moves, 320: report.Restarts} {
		play(t, strict(replicated, 2), func(s *stage) {
			for range 2 {
				s.crashEndsIn(report.Restarts)
				s.pass(pause)
				s.wish(1, event.Request{Refresh: &cluster.HistoryForget{}})
				s.pass(3)
			}
			s.crashEndsIn(third)
			s.awaitMembers(1)
			if third == report.Moves { // the other server has not crashed yet
				s.crashEndsIn(report.Restarts)
			}
		})
	}
}

func TestALongCrashRecoveryIsAwaited(t *testing.T) {
	play(t, strict(sealing, 3), func(s *stage) {
		s.crash(s.next(s.dbPrimary()))
		s.awaitMembers(1)
		server := s.host(s.dbPrimary()).server()
		server.Recovery = dbmodel.RecoveryGoesOn
		crashed, epoch := s.killPrimary()
		s.pass(2 * cluster.RecoveryPatience.Seconds())
		s.host(s.leader()).daemonStep(event.Stopping{Restart: true})
		s.never(2*cluster.RecoveryPatience.Seconds(), "a copy is promoted", func() bool { return s.db.record.Epoch > epoch })
		server.Recovery = dbmodel.RecoveryEnds
		if s.awaitCommits(3, epoch); s.dbPrimary() != crashed {
			t.Errorf("%v: the primary is n%d", s, s.dbPrimary())
		}
	})
}

func TestAFailedCrashRecoveryFailsOver(t *testing.T) {
	patience := cluster.RecoveryPatience.Seconds()
	failOnce := func(action string) func(*stage, *Host) {
		return func(s *stage, h *Host) {
			s.agent = append(s.agent, agentTrouble{host: h.index, action: action, fault: agentFails, until: s.now + time.Minute})
			h.agents.die(databaseName)
		}
	}
	recoverFor := func(long float64, then func(*Host)) func(*stage, *Host) {
		return func(s *stage, h *Host) {
			h.server().Recovery = dbmodel.RecoveryGoesOn
			h.agents.die(databaseName)
			s.pass(long)
			then(h)
		}
	}
	stall := func(h *Host) { h.server().Recovery = dbmodel.RecoveryStalls }
	for name, c := range map[string]struct {
		crash  func(*stage, *Host)
		within float64
	}{
		"the promotion fails":   {failOnce("promote"), 3},
		"the start fails":       {failOnce("start"), 3},
		"the server ends again": {recoverFor(5, func(h *Host) { h.agents.die(databaseName) }), 3},
		"the copy is unfit":     {recoverFor(5, func(h *Host) { h.server().Findings = noLocale }), 3},
		"the data is gone":      {func(_ *stage, h *Host) { h.agents.die(databaseName); h.server().Wipe() }, 3},
		"it stalls at once":     {recoverFor(0, stall), patience + 3},
		"it stalls later":       {recoverFor(2*patience, stall), patience + 3},
		"every order fails":     {func(s *stage, h *Host) { s.db.stuck = h; h.agents.die(databaseName) }, patience + 3},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, lastIsWitness(strict(replicated, 3)), func(s *stage) {
				crashed, epoch := s.host(s.dbPrimary()), s.db.record.Epoch
				c.crash(s, crashed)
				s.await(c.within, "the replica is promoted", func() bool {
					return s.db.record.Epoch > epoch && s.db.record.Primary.Node != crashed.name
				})
				crashed.server().Recovery, crashed.server().Findings, s.db.stuck = dbmodel.RecoveryEnds, nil, nil
			})
		})
	}
}

// TestACrashBeforeItsFormatFailsOver: an older leader would not wait for the recovery, and an older
// daemon would store no crash.
func TestACrashBeforeItsFormatFailsOver(t *testing.T) {
	old := strict(replicated, 2)
	old.Format = cluster.FormatPrimaryCrashes - 1
	play(t, old, func(s *stage) {
		s.crashEndsIn(report.Moves)
		if d := s.agreedState().Database(databaseName); d.Crashes != nil || d.Recovering {
			t.Errorf("%v: the database is %+v", s, d)
		}
	})
}
