package sim

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/event"
)

// These scenarios test that a tie-breaker keeps services available. See scenario_tiebreaker_test.go.

// TestTiebreakerOutages: how long it takes, in simulated time, until the survivor may start the service.
func TestTiebreakerOutages(t *testing.T) {
	crash := func(s *stage) { s.crash(1) }
	for _, c := range []struct {
		name        string
		shape       Shape
		fail        func(s *stage)
		least, most float64
	}{
		{"the serving host", tied(), crash, 10.2, 12.5},
		{"with a fence device", hasty(withDevice(tied())), crash, 1.5, 3.5},
		{"with its fence device", withDevice(tied()), func(s *stage) { s.devices[0].hangs = true; s.crash(1) }, 10.2, 12.5},
		{"all power", tied(), func(s *stage) { s.crash(1, 2); s.boot(2) }, 20.2, 24},
	} {
		t.Run(c.name, func(t *testing.T) {
			playTied(t, c.shape, func(s *stage) {
				began := s.now
				c.fail(s)
				s.await(c.most, "n1 counts as off", func() bool { return s.leader() == 2 && s.member(1).Off() })
				if took := s.now - began; took < seconds(c.least) {
					t.Errorf("%v: n1 counts as off after only %v", s, took)
				}
				s.wins(2)
			})
		})
	}
}

// TestASlowRestartBesideATiebreaker: the other daemon is away for 20 s, and the log goes on.
func TestASlowRestartBesideATiebreaker(t *testing.T) {
	playTied(t, withDevice(tied()), func(s *stage) {
		lineage := s.host(1).lineage()
		s.undisturbed(func() {
			s.announceRestart(2)
			s.pass(20)
			s.begin(2)
			s.await(10, "both are listed", s.lists("n1", "n2"))
			s.pass(10)
		})
		if s.host(1).lineage() != lineage {
			t.Errorf("%v: n1 has started a new lineage", s)
		}
	})
}

// TestThePreferredHostsDiskHangs when the nodes are split: it could never commit anything.
func TestThePreferredHostsDiskHangs(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.host(1).slow = time.Minute
		s.isolate(1)
		s.wins(2)
	})
}

// TestTheLinkHealsDuringTheCountdown: the loser joins the winner's lineage with what it still runs.
func TestTheLinkHealsDuringTheCountdown(t *testing.T) {
	for _, after := range []float64{0, 1, 3, 6, 9} {
		for _, hangs := range []bool{false, true} {
			playTied(t, tied(), func(s *stage) {
				if hangs {
					s.stopsHang(1)
				}
				heal := s.cutStore(1)
				s.isolate(1)
				s.await(5, "n2 wins", func() bool { return s.alone(2) })
				s.pass(after)
				heal()
				s.heal(1)
				s.pass(12)
				s.agent = nil
				s.await(60, "all is well", func() bool { return s.well() == "" && s.shared() == "" })
			})
		}
	}
}

// TestTheLoserLosesItsState, joins afresh, and can then win itself.
func TestTheLoserLosesItsState(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.undisturbed(func() { s.isolate(2); s.wins(1) })
		s.heal(2)
		s.startAfresh(2)
		s.await(30, "both are listed", func() bool { return s.well() == "" && s.shared() == "" })
		s.crash(1)
		s.wins(2)
	})
}

// TestAThirdMemberLeavesAndJoins: the tie-breaker is active only in between, and the removed host
// gains nothing from the store.
func TestAThirdMemberLeavesAndJoins(t *testing.T) {
	three := withDevice(tied())
	three.Nodes = 3
	playTied(t, three, func(s *stage) {
		s.remove(3)
		s.await(20, "both are listed", s.lists("n1", "n2"))
		s.isolate(3)
		s.boot(3)
		s.never(30, "the record changes", func() bool { return !s.lists("n1", "n2")() || s.host(3).leads() })
		s.heal(3)
		s.startAfresh(3)
		s.await(30, "three vote, without a tie-breaker", func() bool { return s.voters() == 3 && s.agreedState().Tiebreaker == nil })
		s.crash(1)
		s.await(30, "the service is recovered", s.goesOn)
	})
}

// TestTheTiebreakerFails: for a moment, again and again, for long, or while one node is alone.
func TestTheTiebreakerFails(t *testing.T) {
	playTied(t, withDevice(tied()), func(s *stage) {
		active := func() bool { return s.host(1).daemon.state.Tiebreaker != nil }
		s.undisturbed(func() {
			s.hitStore(Fault{Kind: "store flaps", For: time.Minute}, nil)
			s.never(70, "the tie-breaker is inactive", func() bool { return !active() })
			heal := s.troubleStore(unreachable())
			s.await(45, "the tie-breaker is inactive", func() bool { return !active() })
			heal()
			s.never(55, "it is trusted again at once", active)
			s.await(30, "the tie-breaker is active", func() bool { return s.shared() == "" })
			s.pass(1)
			s.crash(2)
			s.wins(1)
			s.troubleStore(unreachable())
			s.pass(60)
		})
	})
}

// TestATiebreakerThatNeitherNodeCanTake is deactivated, although one of them still reads the record.
// The loss of the idle node then stops nothing.
func TestATiebreakerThatNeitherNodeCanTake(t *testing.T) {
	for name, fail := range map[string]func(s *stage){
		"too slow": func(s *stage) {
			s.troubleStore(func(_ *Host, _ *tiebreaker.Request, f *fate) { f.lands += 1300 * time.Millisecond })
		},
		"read-only": func(s *stage) {
			s.hold()
			s.atSwaps(func(_ *tiebreaker.Record, f *fate) { f.refused = true })
			s.begin(2)
		},
		"wiped": func(s *stage) { s.cutStore(1); s.store.data = nil },
		"a sole voter is cut off": func(s *stage) {
			s.cutStore(1)
			s.stopInOrder(2)
			s.begin(2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			playTied(t, tied(), func(s *stage) {
				s.undisturbed(func() {
					fail(s)
					s.await(60, "both vote without a tie-breaker", func() bool { return s.voters() == 2 && s.host(1).daemon.state.Tiebreaker == nil })
					if name == "too slow" {
						s.never(150, "it is active again", func() bool { return s.host(1).daemon.state.Tiebreaker != nil })
					}
					s.pass(1)
					s.isolate(2)
					s.pass(15)
				})
				s.store.troubles = nil
			})
		})
	}
}

// TestAReloadWaitsWhileTheRecordIsHeld: a new daemon would have neither the record nor a lease.
func TestAReloadWaitsWhileTheRecordIsHeld(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.hold()
		s.announceRestart(1)
		s.never(10, "the daemon of n1 exits", func() bool { return s.host(1).daemon == nil })
		s.begin(2)
		s.await(10, "the daemon of n1 exits", func() bool { return s.host(1).daemon == nil })
		s.begin(1)
	})
}

// TestStorageFencingWithATiebreaker: two nodes can use a device that leaves the boot alive, and an
// administrator's confirmation.
func TestStorageFencingWithATiebreaker(t *testing.T) {
	unwatched := tied()
	unwatched.Watchdog = false
	storage := withDevice(unwatched)
	storage.Storage = true
	for name, shape := range map[string]Shape{"storage": storage, "confirmation": unwatched} {
		t.Run(name, func(t *testing.T) {
			playTied(t, shape, func(s *stage) {
				s.crash(1)
				s.await(10, "n1 is lost", func() bool { return s.alone(2) && s.member(1).State != cluster.NodeOnline })
				if !shape.Fencing {
					s.never(30, "the service is recovered without proof", s.served)
					s.wish(2, event.Request{Confirm: "n1"})
				}
				s.wins(2)
			})
		})
	}
}

// TestAStatelessServiceOnACutOffNode is not reported as down while the other node is in standby.
func TestAStatelessServiceOnACutOffNode(t *testing.T) {
	replayTied(t, 1228062151, 1228261139)
}

// TestARestoredRecordThatExcludesTheLeader: only the follower can tell that the record is an older copy.
func TestARestoredRecordThatExcludesTheLeader(t *testing.T) {
	replayTied(t, 1228230720, 1228231565, 1228232278, 1228232321)
}

// TestForcedQuorumOnAnOldDiskImage while the store is unreachable: the old record lists the forced
// node, but names a term that its log may never reach.
func TestForcedQuorumOnAnOldDiskImage(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		image := s.host(2).disk.stored
		for range 4 {
			s.restart(s.leader(), time.Second)
			s.pass(20)
		}
		s.pass(25)
		s.crash(1, 2)
		s.host(2).restore(&image)
		heal := s.cutStore(2)
		s.boot(2)
		s.pass(20)
		s.force(2)
		s.await(60, "n2 leads", s.leads(2))
		heal()
		s.await(20, "n2 has a record of its own", s.lists("n2"))
		s.startAfresh(1)
		s.await(60, "both vote", func() bool { return s.voters() == 2 })
	})
}

// TestAnEntryThatTheOtherVoterLacks: a sole voter crashes just after it has given the second vote.
// After its boot it commits one entry alone, where the other's log has an uncommitted one.
func TestAnEntryThatTheOtherVoterLacks(t *testing.T) { replayTied(t, 1229172967) }

func TestATornWriteOfTheWinner(t *testing.T) { replayTied(t, 1229170884) }

func TestAnOfflineNodeBootsOutOfReach(t *testing.T) { replayTied(t, 1229222870) }

func TestAFailedStopIsReportedAfterTheCleanup(t *testing.T) { replayTied(t, 1229221758) }

// TestTheStatusOfInterruptedOperations: a migration without quorum, and stops across a daemon restart.
func TestTheStatusOfInterruptedOperations(t *testing.T) {
	replayTied(t, 1228231093, 1228231858, 1228232177)
}

func TestALeaderKeepsAResultFromBeforeItsReport(t *testing.T) { replayTied(t, 1228252807) }

func TestAFailureThatExpiresBeforeItsRecovery(t *testing.T) { replayTied(t, 1228252800) }

func TestTheTiebreakerIsRemovedLate(t *testing.T) { replayTied(t, 1228250667) }

func TestTheStatusDuringASlowUnfencing(t *testing.T) { replayTied(t, 1228261510) }

func replayTied(t *testing.T, seeds ...uint64) {
	for _, seed := range seeds {
		for _, b := range Run(seed, Options{Length: 3 * time.Minute, Tiebreaker: true}).Breaches {
			t.Errorf("seed %d: %v", seed, b)
		}
	}
}

// A witness has no record under a new token, so neither node could take one until it is written.
func TestANodeFailsAfterATokenChange(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		c := s.shape.config()
		c.Tiebreaker = c.Tiebreaker.WithSecret("new")
		used := false
		s.troubleStore(func(_ *Host, q *tiebreaker.Request, _ *fate) {
			if token, _ := q.Store.Secret(); token == "new" && !used {
				used, s.store.data = true, nil
				s.after(2*time.Millisecond, func() { s.crash(2) })
			}
		})
		s.wish(1, apply(c))
		s.await(5, "the new token is used", func() bool { return used })
		s.pass(20)
		if !s.owns(1) {
			t.Errorf("%v: n1 has stopped its service", s)
		}
	})
}

func TestAProbeFailsOnANodeInMaintenance(t *testing.T) { replayTied(t, 1229240607, 1229240912) }
