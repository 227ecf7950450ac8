package sim

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/dbmodel"
	"linuxha/internal/testbed/mutation"
	"linuxha/internal/testbed/tier"
)

// replicated is a world that runs only the model database, with an instant fence device.
func replicated(nodes int, params ...string) Shape {
	s := shape(nodes)
	s.Resources, s.Group, s.FenceTime = 0, 0, 50*time.Millisecond
	s.Promotable, s.Replicated, s.Replication, s.Admitted = true, true, params, true
	return s
}

// dbPrimary returns the host of the record's primary.
func (s *stage) dbPrimary() int { return s.byName[s.db.record.Primary.Node].index + 1 }

// awaitCommits waits until a primary other than that of an epoch has acknowledged commits.
func (s *stage) awaitCommits(limit float64, after uint64) {
	s.t.Helper()
	s.await(limit, "a new primary serves", func() bool { return s.db.record.Epoch > after && s.db.record.Phase == replication.Serving })
	before := s.db.Commits()
	s.await(limit, "commits are acknowledged", func() bool { return s.db.Commits() > before })
}

// longestGap lets time pass, and returns the longest interval without an acknowledged commit.
func (s *stage) longestGap(long float64) (gap time.Duration) {
	commits, last := s.db.Commits(), s.now
	s.until(seconds(long), 5*time.Millisecond, func() bool {
		if gap = max(gap, s.now-last); s.db.Commits() > commits {
			commits, last = s.db.Commits(), s.now
		}
		return false
	})
	return gap
}

// staysBlocked checks that no epoch opens, and the reason.
func (s *stage) staysBlocked(reason replication.Reason) {
	s.t.Helper()
	epoch := s.db.record.Epoch
	s.await(60, "the epoch is closed, and a node leads", func() bool { return !s.db.record.IsOpen() && s.leader() > 0 })
	s.never(30, "a copy is promoted", func() bool { return s.db.record.Epoch > epoch })
	if len(s.truth.Breaches) > 0 {
		return
	}
	if v := s.db.record.Verdict(s.agreedState().ReplicationContext(databaseName)); v.Reason != reason {
		s.t.Errorf("%v: the verdict is %+v, want %s", s, v, reason)
	}
}

// mishaps are what can happen to a host at a step, until the script ends.
var mishaps = map[string]func(s *stage, h *Host){
	"crashes":      func(s *stage, h *Host) { s.World.crash(h, 5*time.Second) },
	"loses server": func(_ *stage, h *Host) { h.agents.die(databaseName) },
	"loses daemon": func(s *stage, h *Host) { h.kill(); s.startAgain(h, 300*time.Millisecond) },
}

// atEachStep plays a script once for each step of replication that it causes, and lets a mishap
// strike at that step. Without a release check, each step gets only one combination.
func atEachStep(t *testing.T, world Shape, steps int, script func(s *stage)) {
	victims := []string{"first primary", "newest primary", "leader", "replica"}
	for step := range steps {
		for i, mishap := range slices.Sorted(maps.Keys(mishaps)) {
			for j, victim := range victims {
				if !tier.IsRelease() && (i != step%len(mishaps) || j != step%len(victims)) {
					continue
				}
				t.Run(fmt.Sprintf("%s %s at %d", victim, mishap, step), func(t *testing.T) {
					perhaps(t, world, 1, func(s *stage) {
						first := s.dbPrimary()
						sprung := s.when(stepReplicates, 0, step, func(*Host) {
							n := []int{first, s.dbPrimary(), cmp.Or(s.leader(), first), s.next(s.dbPrimary())}[j]
							if s.host(n).power {
								mishaps[mishap](s, s.host(n))
							}
						})
						script(s)
						s.await(30, "the step is reached", sprung)
						s.pass(8)
					})
				})
			}
		}
	}
}

func TestFailoverInterrupted(t *testing.T) {
	atEachStep(t, replicated(3), 13, func(s *stage) { s.host(s.dbPrimary()).agents.die(databaseName) })
}

func TestSwitchoverInterrupted(t *testing.T) {
	atEachStep(t, replicated(2), 7, func(s *stage) { s.ask(s.host(1), switchover(s.host(s.next(s.dbPrimary())).name)) })
}

// TestSetChangeInterrupted: the only replica falls silent, leaves the set, and joins it again.
func TestSetChangeInterrupted(t *testing.T) {
	world := replicated(3)
	world.Witness = true
	atEachStep(t, world, 6, func(s *stage) {
		replica := s.host(3 - s.dbPrimary()).name
		s.db.blocked[replica]++
		s.pass(5)
		s.db.blocked[replica]--
	})
}

// TestDatabaseFailsOverByItself: no administrator cleans up, and the failed host stays off.
func TestDatabaseFailsOverByItself(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		play(t, replicated(nodes), func(s *stage) {
			epoch := s.db.record.Epoch
			s.host(s.dbPrimary()).agents.die(databaseName)
			s.awaitCommits(3, epoch)
			s.await(10, "the former primary follows", func() bool { return s.serves() == "" })
			epoch = s.db.record.Epoch
			s.crash(s.dbPrimary())
			s.awaitCommits(8, epoch)
		})
	}
}

func TestTwoDatabaseFailoversInARow(t *testing.T) {
	play(t, replicated(5, cluster.SynchronousParam, "2"), func(s *stage) {
		for range 2 {
			epoch := s.db.record.Epoch
			s.crash(s.dbPrimary())
			s.awaitCommits(8, epoch)
		}
	})
}

// TestSwitchoverNeedsNoRewind: the chosen node is promoted at once, and the others just follow.
func TestSwitchoverNeedsNoRewind(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		play(t, replicated(nodes), func(s *stage) {
			epoch, to := s.db.record.Epoch, s.next(s.dbPrimary())
			s.wish(1, switchover(s.host(to).name))
			s.awaitCommits(3, epoch)
			s.await(5, "the others follow", func() bool { return s.serves() == "" })
			if s.dbPrimary() != to || s.db.record.Epoch != epoch+1 || s.stats["order rewind"] > 0 {
				t.Errorf("%v: %d rewinds, and the record is %+v", s, s.stats["order rewind"], s.db.record)
			}
		})
	}
}

// TestReplicaCrashHoldsUpNoCommit: the bound is a few of the model's steps, and less than a dead time.
func TestReplicaCrashHoldsUpNoCommit(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		epoch := s.db.record.Epoch
		s.crash(s.next(s.dbPrimary()))
		if gap := s.longestGap(10); gap > 250*time.Millisecond || s.db.record.Epoch != epoch || len(s.db.record.Set().Members) != 1 {
			t.Errorf("%v: commits waited for %v, and the record is %+v", s, gap, s.db.record)
		}
	})
}

// TestDaemonRestartKeepsThePrimary: neither an announced restart nor a quick one ends the epoch.
func TestDaemonRestartKeepsThePrimary(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		epoch, h := s.db.record.Epoch, s.host(s.dbPrimary())
		h.daemonStep(event.Stopping{Restart: true})
		gap := s.longestGap(10)
		mishaps["loses daemon"](s, h)
		s.wish(s.next(h.index+1), event.Request{Refresh: &cluster.HistoryForget{}})
		if gap = max(gap, s.longestGap(10)); gap > 250*time.Millisecond || s.db.record.Epoch != epoch {
			t.Errorf("%v: commits waited for %v, and the record is %+v", s, gap, s.db.record)
		}
	})
}

// TestDatabaseColdStart: two of three hosts return after a power cut.
func TestDatabaseColdStart(t *testing.T) {
	for absent := 1; absent <= 3; absent++ {
		perhaps(t, replicated(3), 1, func(s *stage) {
			epoch := s.db.record.Epoch
			s.crash(1, 2, 3)
			s.boot(s.next(absent))
			s.pass(5)
			s.boot(s.next(s.next(absent)))
			s.awaitCommits(30, epoch)
		})
	}
}

// TestStaleReplicaIsNotPromoted: the primary has committed alone, and is then lost with its data.
func TestStaleReplicaIsNotPromoted(t *testing.T) {
	world := replicated(3)
	world.Witness = true
	play(t, world, func(s *stage) {
		primary, epoch := s.dbPrimary(), s.db.record.Epoch
		replica := s.host(3 - primary).name
		s.db.blocked[replica]++
		s.pass(5)
		s.crash(primary)
		s.db.blocked[replica]--
		s.staysBlocked(replication.Unheard)
		accept := &cluster.ReplicationChange{Resource: databaseName, Change: s.db.record.AcceptLoss(replica)}
		if reply := s.wish(3, event.Request{Commands: []cluster.Command{{Replication: accept}}}); reply.Err != nil {
			t.Errorf("%v: %v", s, reply.Err)
		}
		s.awaitCommits(5, epoch)
	})
}

// TestBootedPrimaryHasAnOlderDisk: it was set back too little for the record to show that, and the
// replica that has the last commits is slow to answer.
func TestBootedPrimaryHasAnOlderDisk(t *testing.T) {
	play(t, replicated(2), func(s *stage) {
		primary, epoch := s.dbPrimary(), s.db.record.Epoch
		flushed := s.db.record.Copies[s.host(primary).name].Flushed
		s.await(15, "the position is committed", func() bool { return s.db.record.Copies[s.host(primary).name].Flushed != flushed })
		image := s.host(primary).server().Disk
		s.pass(1)
		s.crash(1, 2)
		s.host(primary).server().Disk = image
		s.holdNext("start", s.host(s.next(primary)))
		s.boot(1, 2)
		s.awaitCommits(90, epoch)
	})
}

// TestLoneNodeDoubtsItsRecord: its log says that it was the primary, but the peer, which has no
// power, may have served since.
func TestLoneNodeDoubtsItsRecord(t *testing.T) {
	play(t, replicated(2), func(s *stage) {
		first, epoch := s.dbPrimary(), s.db.record.Epoch
		s.crash(s.next(first))
		s.await(30, "the primary commits alone", func() bool { return s.db.record.Set().K == 0 && len(s.db.record.Sets) == 1 })
		s.crash(first)
		s.boot(first)
		s.staysBlocked(replication.RecordIsOld)
		s.boot(s.next(first))
		s.awaitCommits(60, epoch)
	})
}

// TestReplicationRules is dbmodel's TestExplore, for the mutations.
func TestReplicationRules(t *testing.T) {
	if mutation.Active == "" {
		t.Skip("package dbmodel runs the same seeds without a mutation")
	}
	for seed := uint64(1); seed <= dbmodel.Seeds; seed++ {
		if _, err := dbmodel.Explore(seed, nil); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// TestDatabaseSeeds runs random worlds with the model database. HA_SIM_SEEDS and HA_SIM_FIRST
// change which.
func TestDatabaseSeeds(t *testing.T) {
	seeds, _ := strconv.Atoi(os.Getenv("HA_SIM_SEEDS"))
	first, _ := strconv.ParseUint(os.Getenv("HA_SIM_FIRST"), 10, 64)
	if tier.IsRelease() {
		seeds = cmp.Or(seeds, 200)
	}
	s := Many(cmp.Or(first, 1), cmp.Or(seeds, 10), Options{Length: 2 * time.Minute, Database: true}, nil)
	for _, r := range s.Failures {
		t.Errorf("seed %d: %v (see it: ha sim --database --seed %d --minutes 2 --trace)", r.Shape.Seed, r.Breaches[0], r.Shape.Seed)
	}
	if s.Stats["epoch opened"] < 3*s.Seeds || s.Stats["order rewind"] == 0 {
		t.Errorf("hardly anything happened: %v", s.Stats)
	}
}
