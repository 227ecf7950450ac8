package sim

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
)

// dbHosts returns the primary's host and the two others.
func (s *stage) dbHosts() (primary, second, third int) {
	primary = s.dbPrimary()
	return primary, s.next(primary), s.next(s.next(primary))
}

// powerOff shuts hosts down cleanly, one after the other.
func (s *stage) powerOff(hosts ...int) {
	s.t.Helper()
	for _, n := range hosts {
		s.stopInOrder(n)
		s.crash(n)
		s.host(n).stopped = false
	}
}

// wantCritical checks that a host reports a critical problem whose text or hint has some words.
func (s *stage) wantCritical(n int, words string) {
	s.t.Helper()
	if len(s.truth.Breaches) > 0 {
		return
	}
	problems := health.Of(s.host(n).view(), nil).Problems
	matches := func(p client.Warning) bool {
		return p.Severity != client.SeverityWarning && strings.Contains(p.Text+p.Hint, words)
	}
	if !slices.ContainsFunc(problems, matches) {
		s.t.Errorf("%v: n%d does not report %q: %+v", s, n, words, problems)
	}
}

func TestAShutdownKeepsTheThirdVote(t *testing.T) {
	for _, leads := range []bool{false, true} {
		play(t, sealing(3), func(s *stage) {
			primary, _, third := s.dbHosts()
			if leads {
				s.leadFrom(third)
			}
			s.powerOff(third)
			s.raisedNoAlarm()
			s.crash(primary)
			s.boot(third)
			s.awaitSuccessor(20)
		})
	}
}

// TestAShutdownJustAfterACrash: the crashed voter still counts as reachable when the other has stopped everything.
func TestAShutdownJustAfterACrash(t *testing.T) {
	world := shape(3)
	world.Resources, world.Group = 0, 0 // so that the shutdown takes no time
	play(t, world, func(s *stage) {
		leader := s.leader()
		second, third := s.next(leader), s.next(s.next(leader))
		s.crash(second)
		s.leave(third)
		s.never(10, "the leader loses quorum", func() bool { return !s.host(leader).daemon.local.Quorate })
		s.await(30, "the shutdown ends", s.ended(third))
	})
}

// TestAPrimaryWithoutMembersIsRevoked: it has acknowledged nothing, so its predecessor has every commit.
func TestAPrimaryWithoutMembersIsRevoked(t *testing.T) {
	play(t, leasing(sealing(3, cluster.SynchronousMinParam, "1")), func(s *stage) {
		primary, second, third := s.dbHosts()
		s.crash(third)
		s.pass(5)
		s.leave(primary)
		s.await(10, "the last replica is promoted", func() bool { return s.dbPrimary() == second })
		s.pass(5)
		s.crash(primary, second)
		s.host(primary).stopped = false
		s.boot(primary, third)
		s.awaitCommits(55, s.db.record.Epoch)
	})
}

// TestTheThirdVoteReturnsWithTheSecond: in between, the last host has quorum alone.
func TestTheThirdVoteReturnsWithTheSecond(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		primary, second, third := s.dbHosts()
		s.powerOff(third, second)
		s.keepsServing(10)
		s.boot(second)
		s.pass(15)
		s.crash(primary)
		s.boot(third)
		s.awaitSuccessor(20)
	})
}

// TestDaemonsRestartWhileTheThirdIsOff: each restart interrupts the quorum, but not a lease.
func TestDaemonsRestartWhileTheThirdIsOff(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		primary, second, third := s.dbHosts()
		s.powerOff(third)
		for _, n := range []int{primary, second} {
			s.host(n).daemonStep(event.Stopping{Restart: true})
			s.never(8, "the primary is interrupted", func() bool { return !s.host(primary).gateIsOpen() || !s.db.record.IsOpen() })
		}
	})
}

func TestTheThirdVoterIsRemoved(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		primary, second, third := s.dbHosts()
		s.powerOff(third)
		m := s.member(third)
		if r := s.wish(primary, event.Request{Commands: []cluster.Command{{Remove: &cluster.Remove{Node: m.Name, RaftID: m.RaftID}}}}); r.Err != nil {
			t.Fatalf("%v: %v", s, r.Err)
		}
		s.pass(3)
		s.crash(second)
		s.never(10, "one of two voters loses its lease", func() bool { return !s.host(primary).gateIsOpen() })
		s.boot(second)
		s.startAfresh(third)
	})
}

func TestStorageFencingDoesNotBlockTheDatabase(t *testing.T) {
	world := hasty(replicated(3))
	world.Storage, world.PromoteAfter = true, cluster.AfterLease
	for _, blackout := range []bool{false, true} {
		play(t, world, func(s *stage) {
			primary, second, third := s.dbHosts()
			gone := primary
			s.crash(primary)
			if blackout {
				gone = third
				s.crash(second, third)
				s.boot(primary, second)
			}
			s.awaitSuccessor(55)
			s.await(5, "the storage is fenced", func() bool { return s.member(gone).Cut })
		})
	}
}

// TestPowerFencingFollowsStorageFencing: level 1 cuts the storage, which the database does not need.
func TestPowerFencingFollowsStorageFencing(t *testing.T) {
	world := hasty(replicated(3))
	world.Storage, world.Beside = true, true
	for _, blackout := range []bool{false, true} {
		play(t, world, func(s *stage) {
			primary, second, third := s.dbHosts()
			epoch := s.db.record.Epoch
			s.crash(primary)
			if blackout {
				s.crash(second, third)
				s.boot(primary, second)
			}
			s.awaitCommits(55, epoch)
		})
	}
}

// blackoutSetsPrimaryBack leaves the last commits only on the host that it returns, which stays off.
func (s *stage) blackoutSetsPrimaryBack() (ahead int) {
	primary, second, third := s.dbHosts()
	h := s.host(primary)
	flushed := s.db.record.Copies[h.name].Flushed
	s.await(15, "the position is committed", func() bool { return s.db.record.Copies[h.name].Flushed != flushed })
	image := h.server().Disk
	s.db.blocked[s.host(second).name]++
	s.pass(1)
	s.crash(1, 2, 3)
	clear(s.db.blocked)
	h.server().Disk = image
	s.boot(primary, second)
	return third
}

func TestALateReplicaIsHeard(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		late := s.blackoutSetsPrimaryBack()
		s.pass(22)
		if d := s.host(s.next(late)).view().Databases[0]; d.State != client.DatabasePromoting {
			t.Errorf("%v: the database is %s: %s", s, d.State, d.Why)
		}
		s.boot(late)
		s.awaitSuccessor(15)
	})
}

// staysUntilRebuilt boots a host whose copy has commits that the primary lacks.
func (s *stage) staysUntilRebuilt(n int) {
	s.t.Helper()
	server := s.host(n).server()
	end := server.Position()
	s.boot(n)
	s.never(30, "the copy is overwritten", func() bool { return !server.Has(end) })
	s.wantCritical(s.dbPrimary(), "ha postgres rebuild")
	s.rebuildDiverged()
	s.awaitReturn()
}

func TestASkippedReplicaReturnsAhead(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		ahead := s.blackoutSetsPrimaryBack()
		s.db.Forgive(s.db.record.Primary.Node) // the guarantee excludes such a disk
		s.awaitSuccessor(50)
		s.staysUntilRebuilt(ahead)
	})
}

func TestStatusNamesWhatNeedsACommand(t *testing.T) {
	t.Run("blackout while the third is off", func(t *testing.T) {
		play(t, replicated(3), func(s *stage) {
			s.powerOff(3)
			s.crash(1, 2)
			s.boot(2, 3)
			s.pass(20)
			for _, n := range []int{2, 3} {
				s.wantCritical(n, "n3 has no vote because it was off before the outage; if that is impossible, see 'ha quorum force")
			}
		})
	})
	t.Run("sole voter", func(t *testing.T) {
		play(t, sealing(3), func(s *stage) {
			s.powerOff(3, 2)
			s.crash(1)
			s.boot(2, 3)
			s.pass(20)
			s.wantCritical(2, "bring back n1: it is the only voter")
			s.wantCritical(3, "bring back n1")
		})
	})
	t.Run("doubted record", func(t *testing.T) {
		play(t, sealing(3), func(s *stage) {
			s.crash(1, 3)
			s.pass(10)
			s.force(2)
			s.boot(3)
			s.staysBlocked(replication.RecordIsOld)
			s.wantCritical(2, "the cluster's log may lack a later failover")
			s.wantCritical(2, "--accept-loss")
		})
	})
}
