package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
)

// These scenarios test when the core closes and opens an epoch. The rules of replication
// themselves are in scenario_database_test.go.

// TestASuspectPrimaryKeepsItsEpoch: it is unreachable for longer than the dead time, but returns
// before its fencing begins.
func TestASuspectPrimaryKeepsItsEpoch(t *testing.T) {
	world := replicated(3)
	world.FenceWait = "10s"
	play(t, world, func(s *stage) {
		primary, epoch := s.dbPrimary(), s.db.record.Epoch
		s.isolate(primary)
		s.await(5, "it is lost", func() bool { return s.member(primary).State == cluster.NodeLost })
		s.heal(primary)
		s.never(15, "the epoch ends", func() bool { return !s.db.record.IsOpen() || s.db.record.Epoch != epoch })
	})
}

// TestReplicasSealWhileTheDeviceFences: the promotion then follows the fencing at once.
func TestReplicasSealWhileTheDeviceFences(t *testing.T) {
	world := replicated(3)
	world.FenceTime = 5 * time.Second
	play(t, world, func(s *stage) {
		primary := s.dbPrimary()
		s.crash(primary)
		s.await(20, "both replicas have answered", func() bool { return len(s.db.record.Answers) == 2 })
		if s.member(primary).Off() {
			t.Errorf("%v: they have answered only after the fencing", s)
		}
		s.await(20, "it is fenced", func() bool { return s.member(primary).Off() })
		s.await(0.1, "the next epoch opens", func() bool { return s.db.record.IsOpen() })
	})
}

// TestADatabaseFailoverPassesASlowStart: neither a start under way nor the wait for the end of an
// aborted transition delays it.
func TestADatabaseFailoverPassesASlowStart(t *testing.T) {
	perhaps(t, replicated(3), 4, func(s *stage) {
		primary := s.dbPrimary()
		third := s.host(s.next(primary))
		s.holdNext("start", third)
		third.agents.die(databaseName)
		s.await(10, "its start begins", func() bool { return third.running("start") != nil })
		s.await(5, "it has left the set", func() bool { return len(s.db.record.Sets) == 1 && len(s.db.record.Set().Members) == 1 })
		epoch := s.db.record.Epoch
		s.host(primary).agents.die(databaseName)
		s.await(0.45, "the next epoch opens", func() bool { return s.db.record.Epoch > epoch })
		s.awaitCommits(3, epoch)
		s.release(third, "start")
	})
}

// TestASwitchoverToACopyThatNeverAnswers: another copy is promoted when the time to seal is over.
func TestASwitchoverToACopyThatNeverAnswers(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		epoch, target := s.db.record.Epoch, s.host(s.next(s.dbPrimary()))
		s.db.stuck = target
		s.wish(1, switchover(target.name))
		s.await(cluster.SealTime.Seconds()+1, "the next epoch opens", func() bool { return s.db.record.Epoch > epoch })
		s.awaitCommits(3, epoch)
		s.db.stuck = nil
	})
}

func TestThePrimaryLeavesInOrder(t *testing.T) {
	for name, leave := range map[string]func(s *stage, n int){
		"standby":  func(s *stage, n int) { s.wish(n, standby(s.host(n).name)) },
		"shutdown": func(s *stage, n int) { s.leave(n) },
	} {
		for _, nodes := range []int{2, 3} {
			t.Run(name, func(t *testing.T) {
				perhaps(t, replicated(nodes), 1, func(s *stage) {
					primary, epoch := s.dbPrimary(), s.db.record.Epoch
					leave(s, primary)
					s.awaitCommits(4, epoch)
					s.wish(s.dbPrimary(), online(s.host(primary).name))
				})
			})
		}
	}
}

// TestAForcedQuorumDoubtsTheRecord: the others may have gone through epochs that this node has missed.
func TestAForcedQuorumDoubtsTheRecord(t *testing.T) {
	perhaps(t, replicated(3), 1, func(s *stage) {
		primary := s.dbPrimary()
		s.crash(s.next(primary), s.next(s.next(primary)))
		s.pass(5)
		s.force(primary)
		s.staysBlocked(replication.RecordIsOld)
		epoch := s.db.record.Epoch
		accept := &cluster.ReplicationChange{Resource: databaseName, Change: s.db.record.AcceptLoss(s.host(primary).name)}
		s.wish(primary, event.Request{Commands: []cluster.Command{{Replication: accept}}})
		s.awaitCommits(5, epoch)
	})
}

func TestADatabaseIsRemovedAndAddedAgain(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		before, without := s.db.record, s.shape.config()
		without.Resources, without.Locations = without.Resources[:len(without.Resources)-1], nil
		s.truth.Excused = []string{"grant"} // the instances of any removed clone look like one exclusive resource
		s.wish(1, apply(without))
		s.await(10, "all instances have stopped", func() bool { return len(s.truth.Owners(databaseName)) == 0 })
		s.pass(2)
		s.wish(1, apply(s.shape.config()))
		s.awaitCommits(10, before.Epoch)
		if s.db.record.System != before.System {
			t.Errorf("%v: another database was created: %+v", s, s.db.record)
		}
	})
}

// TestTheOnlyCopyWinsTheFencingRace: its node has just been put in standby, and would otherwise go last.
func TestTheOnlyCopyWinsTheFencingRace(t *testing.T) {
	play(t, replicated(2), func(s *stage) {
		primary := s.dbPrimary()
		replica := s.host(s.next(primary))
		s.db.blocked[replica.name]++
		s.await(10, "the primary commits alone", func() bool { return len(s.db.record.Sets) == 1 && s.db.record.Set().K == 0 })
		s.holdNext("demote", s.host(primary))
		s.wish(primary, standby(s.host(primary).name))
		s.pass(0.5) // both know of that
		s.isolate(primary)
		s.await(60, "one goes on alone", func() bool { return s.leader() > 0 && s.voters() == 1 })
		if s.leader() != primary {
			t.Errorf("%v: the node with the only current copy was fenced", s)
		}
		s.heal(primary)
		s.db.blocked[replica.name]--
		s.wish(s.leader(), online(s.host(primary).name))
	})
}

func TestEveryNodeHasTheReportsOfAllCopies(t *testing.T) {
	perhaps(t, replicated(3), 1, func(s *stage) {
		have := func(want int) func() bool {
			return func() bool {
				return !slices.ContainsFunc(s.hosts, func(h *Host) bool { return h.daemon != nil && len(h.daemon.local.Replicas) != want })
			}
		}
		s.await(3, "each node has three reports", have(3))
		s.crash(s.leader())
		s.await(10, "the lost node's report is gone", have(2))
	})
}

func TestOnlyItsNodeReportsOnACopy(t *testing.T) {
	perhaps(t, replicated(2), 1, func(s *stage) {
		n := s.next(s.dbPrimary())
		renew := s.db.record.RequestRebuild(s.host(n).name)
		renew.Kind = replication.ChangeRenew
		for _, c := range []cluster.ReplicationChange{{Change: renew}, {Change: renew, From: s.member(n).Incarnation}, {Doubt: "a user"}} {
			c.Resource = databaseName
			s.refused(s.wish(n, event.Request{Commands: []cluster.Command{{Replication: &c}}}), cluster.RefusedUnsafe, "a user's change of the record")
		}
	})
}

// TestADrainedPrimaryAnswersBeforeItStops: the other replica does not answer, so nothing else shows
// that the successor has every commit.
func TestADrainedPrimaryAnswersBeforeItStops(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		primary, epoch := s.dbPrimary(), s.db.record.Epoch
		s.db.stuck = s.host(s.next(primary))
		c := s.shape.config()
		onNode(&c, s.host(primary).name, "standby")
		drain := apply(c)
		drain.Commands = append(drain.Commands, switchover(s.host(s.next(s.next(primary))).name).Commands...)
		s.wish(primary, drain)
		s.await(3, "the next epoch opens", func() bool { return s.db.record.Epoch > epoch })
		s.db.stuck = nil
		s.wish(primary, apply(s.shape.config()))
	})
}

func TestAFailoverNeedsNoReplicaInMaintenance(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		primary, epoch, c := s.dbPrimary(), s.db.record.Epoch, s.shape.config()
		onNode(&c, s.host(s.next(primary)).name, "maintenance")
		s.wish(primary, apply(c))
		s.pass(2)
		s.crash(primary)
		s.awaitCommits(8, epoch)
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

func TestAPrimaryInMaintenanceDropsASilentReplica(t *testing.T) {
	perhaps(t, replicated(2), 1, func(s *stage) {
		primary, c := s.dbPrimary(), s.shape.config()
		replica := s.host(s.next(primary)).name
		onNode(&c, s.host(primary).name, "maintenance")
		s.wish(primary, apply(c))
		s.db.blocked[replica]++
		if gap := s.longestGap(8); gap > 4*time.Second {
			t.Errorf("%v: commits waited for %v", s, gap)
		}
		s.db.blocked[replica]--
		s.wish(primary, apply(s.shape.config()))
	})
}
