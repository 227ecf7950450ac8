package sim

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
)

// The scenarios of R12 in SAFETY.md#databases.

// maintainDatabase puts the database in maintenance, and returns the function that ends that.
func (s *stage) maintainDatabase() (end func()) {
	c := s.shape.config()
	clone := c.FindResource("p")
	clone.Meta = append(clone.Meta, attributes("by-hand", "maintenance", "true")...)
	s.wish(1, apply(c))
	s.pass(2)
	replica := s.next(s.dbPrimary())
	return func() { s.wish(replica, apply(s.shape.config())) }
}

// serveByHand stops the primary, and lets clients commit on a server that is started by hand.
func (s *stage) serveByHand(n int) (stop func()) {
	for _, h := range []*Host{s.host(s.dbPrimary()), s.host(n)} {
		h.server().Shutdown()
		h.agents.die(databaseName)
	}
	s.host(s.dbPrimary()).agents.replicaDied = false
	s.host(n).server().StartByHand(n != s.dbPrimary())
	s.pass(1)
	return s.host(n).server().Stop
}

func TestCommitsByHandAreKept(t *testing.T) {
	for _, world := range []Shape{sealing(3), replicated(2)} {
		for _, leftRunning := range []bool{false, true} {
			play(t, world, func(s *stage) {
				epoch, end := s.db.record.Epoch, s.maintainDatabase()
				stop := s.serveByHand(s.dbPrimary())
				if !leftRunning {
					stop()
				}
				end()
				if leftRunning {
					s.staysBlocked(replication.ForeignServer)
					s.wantCritical(1, "a writable server that the cluster did not start")
					stop()
				}
				s.awaitCommits(8, epoch)
			})
		}
	}
}

func TestAReplicaIsPromotedByHand(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		_, second, third := s.dbHosts()
		epoch, end := s.db.record.Epoch, s.maintainDatabase()
		stop := s.serveByHand(second)
		s.wish(1, switchover(s.host(third).name))
		end()
		s.staysBlocked(replication.ForeignServer)
		s.wish(1, standby(s.host(second).name)) // that stops the instance, but not this server
		s.staysBlocked(replication.ForeignServer)
		accept := &cluster.ReplicationChange{Resource: databaseName, Change: s.db.record.AcceptLoss(s.host(third).name)}
		s.refused(s.wish(1, event.Request{Commands: []cluster.Command{{Replication: accept}}}), cluster.RefusedUnsafe, "accepting the loss")
		s.wish(1, online(s.host(second).name))
		stop()
		s.awaitCommits(8, epoch)
	})
}

// TestAReplicaIsPromotedByHandAndLost: its timeline begins where the cluster's next one does.
func TestAReplicaIsPromotedByHandAndLost(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		primary, _, third := s.dbHosts()
		epoch, end := s.db.record.Epoch, s.maintainDatabase()
		s.serveByHand(third)
		s.crash(third)
		s.db.Forgive(s.host(primary).name)
		s.pass(5)
		end()
		s.awaitCommits(10, epoch)
		s.staysUntilRebuilt(third)
	})
}

func TestALaggingReplicaIsPromotedByHand(t *testing.T) {
	for _, keepsReplica := range []bool{false, true} {
		play(t, sealing(3), func(s *stage) {
			kept, second, _ := s.dbHosts()
			end := s.maintainDatabase()
			s.db.blocked[s.host(second).name]++
			s.pass(1)
			s.serveByHand(second)()
			clear(s.db.blocked)
			end()
			s.staysBlocked(replication.Diverged)
			s.wantCritical(1, "choose the node whose commits to keep")
			if keepsReplica {
				kept = second
			}
			s.db.Forgive(s.host(kept).name)
			accept := &cluster.ReplicationChange{Resource: databaseName, Change: s.db.record.AcceptLoss(s.host(kept).name)}
			s.wish(1, event.Request{Commands: []cluster.Command{{Replication: accept}}})
			s.awaitSuccessor(8)
			if !keepsReplica {
				s.requestRebuild(s.host(second).name)
			}
			s.awaitReturn()
		})
	}
}

// promoteTwins gives two stopped replicas the same timeline, with different commits. The second gets more.
func (s *stage) promoteTwins(shorter, longer int) {
	if a, b := s.host(shorter).server().Position(), s.host(longer).server().Position(); a != b {
		s.t.Fatalf("%v: the replicas are at %s and %s", s, a, b)
	}
	for i, n := range []int{shorter, longer} {
		server := s.host(n).server()
		server.StartByHand(true)
		for range 10 * (i + 1) {
			server.Write()
		}
		server.Stop()
	}
}

// staysUntouched checks that a running copy neither follows nor is overwritten, until it is rebuilt.
func (s *stage) staysUntouched(n int, end replication.Position) {
	s.t.Helper()
	s.never(20, "the copy changes", func() bool { return s.host(n).server().Position() != end })
	s.wantCritical(s.dbPrimary(), "ha postgres rebuild")
	s.requestRebuild(s.host(n).name)
	s.awaitReturn()
}

func TestTwoReplicasArePromotedByHand(t *testing.T) {
	for _, keepsShorter := range []bool{false, true} {
		play(t, sealing(3), func(s *stage) {
			_, other, kept := s.dbHosts()
			epoch, end := s.db.record.Epoch, s.maintainDatabase()
			s.host(s.dbPrimary()).server().Shutdown()
			for _, h := range s.hosts {
				h.agents.die(databaseName)
			}
			if s.promoteTwins(other, kept); keepsShorter {
				other, kept = kept, other
			}
			otherEnd := s.host(other).server().Position()
			end()
			s.staysBlocked(replication.Diverged)
			s.wantCritical(1, "choose the node whose commits to keep")
			s.db.Forgive(s.host(kept).name)
			accept := &cluster.ReplicationChange{Resource: databaseName, Change: s.db.record.AcceptLoss(s.host(kept).name)}
			s.wish(1, event.Request{Commands: []cluster.Command{{Replication: accept}}})
			s.awaitCommits(8, epoch)
			s.staysUntouched(other, otherEnd)
		})
	}
}

func TestAShutdownAfterCommitsByHand(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		primary, epoch, end := s.dbPrimary(), s.db.record.Epoch, s.maintainDatabase()
		s.serveByHand(primary)()
		s.wish(1, event.Request{Refresh: &cluster.HistoryForget{}})
		s.pass(2)
		s.powerOff(primary)
		end()
		s.staysBlocked(replication.ChangedByHand)
		s.boot(primary)
		s.awaitCommits(15, epoch)
	})
}

func TestThePrimaryDiesInMaintenance(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		primary, second, _ := s.dbHosts()
		epoch, end := s.db.record.Epoch, s.maintainDatabase()
		s.serveByHand(primary)
		s.crash(primary)
		s.pass(5)
		end()
		s.never(40, "a replica is promoted", func() bool { return s.db.record.Epoch > epoch })
		s.wantCritical(second, "ha fence confirm")
		s.db.Forgive(s.host(second).name)
		s.wish(second, event.Request{Confirm: s.host(primary).name})
		s.awaitCommits(5, epoch)
		s.staysUntilRebuilt(primary)
	})
}

func TestFailoverAfterAnUneventfulMaintenance(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		s.maintainDatabase()()
		s.keepsServing(2)
		s.crash(s.dbPrimary())
		s.awaitSuccessor(3)
	})
}

// TestAStandbyFollowsTheMaintenance: the last primary is slow to answer, and does so before it stops.
func TestAStandbyFollowsTheMaintenance(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		primary, epoch, end := s.dbPrimary(), s.db.record.Epoch, s.maintainDatabase()
		s.serveByHand(primary)()
		s.wish(1, standby(s.host(primary).name))
		s.db.stuck = s.host(primary)
		end()
		s.pass(6)
		s.db.stuck = nil
		s.awaitCommits(8, epoch)
	})
}

func TestAllServersAreStoppedByHand(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		epoch, end := s.db.record.Epoch, s.maintainDatabase()
		for _, h := range s.hosts {
			h.agents.die(databaseName)
		}
		end()
		s.awaitCommits(10, epoch)
	})
}

// pg_upgrade starts the stopped primary, and so extends its WAL, even if it only checks.
func TestAStartHearsTheLastPrimary(t *testing.T) {
	perhaps(t, replicated(2), tier.Pick[uint64](2, 8, 40), func(s *stage) {
		primary, epoch := s.dbPrimary(), s.db.record.Epoch
		stopped := s.shape.config()
		stopped.FindResource("p").Meta = append(stopped.FindResource("p").Meta, attributes("stop", "target-role", "Stopped")...)
		s.wish(s.leader(), apply(stopped))
		s.pass(10)
		s.host(primary).server().StartByHand(false)
		s.host(primary).server().Shutdown()
		s.wish(s.leader(), apply(s.shape.config()))
		s.awaitCommits(10, epoch)
		s.await(20, "the other copy confirms commits", func() bool { return s.db.record.Confirms(s.host(s.next(s.dbPrimary())).name) })
	})
}
