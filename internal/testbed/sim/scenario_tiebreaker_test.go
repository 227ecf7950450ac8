package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/event"
)

// These scenarios test the rules T1 to T7 of SAFETY.md#tie-breaker. In all of them n1 serves at first.

// tied is two nodes with watchdogs, a tie-breaker and one service.
func tied() Shape {
	s := patient(watchdogs(shape(2)))
	s.Tiebreaker, s.Resources, s.Group = true, 1, 0
	return s
}

// playTied plays a script once n1 serves and leads.
func playTied(t *testing.T, shape Shape, script func(s *stage)) {
	t.Helper()
	play(t, shape, func(s *stage) {
		s.wish(1, moveTo("n1"))
		s.wish(1, event.Request{Transfer: &s.host(1).name})
		s.await(20, "n1 serves and leads", func() bool { return s.owns(1) && s.leader() == 1 && !s.changing() })
		s.pass(2)
		script(s)
	})
}

func (s *stage) cutStore(n int) (heal func()) { return s.troubleStore(unreachable(s.host(n))) }

// atSwaps lets do decide the fate of each swap, by what it would write.
func (s *stage) atSwaps(do func(r *tiebreaker.Record, f *fate)) (end func()) {
	return s.troubleStore(func(_ *Host, q *tiebreaker.Request, f *fate) {
		if q.Action == tiebreaker.Swap {
			do(recordOf(q.Data), f)
		}
	})
}

func (s *stage) lists(names ...string) func() bool {
	return func() bool { return slices.Equal(slices.Sorted(slices.Values(s.listed())), names) }
}

func (s *stage) leads(n int) func() bool { return func() bool { return s.host(n).leads() } }

// wins waits until a host serves as the only voter.
func (s *stage) wins(n int) {
	s.t.Helper()
	s.await(40, fmt.Sprintf("n%d continues alone", n), func() bool { return s.alone(n) && s.owns(n) })
}

// announceRestart ends a daemon that says it will be back. begin starts it again.
func (s *stage) announceRestart(n int) {
	s.host(n).stopped = true
	s.host(n).daemonStep(event.Stopping{Restart: true})
}

// hold has n1 take the record without starting a lineage: the daemon of n2 is slow to restart.
func (s *stage) hold() {
	s.t.Helper()
	s.announceRestart(2)
	s.await(5, "n1 takes the record", s.lists("n1"))
	s.pass(1)
}

// unconfigureTiebreaker ignores the reply, since n1 may fail before it.
func (s *stage) unconfigureTiebreaker() {
	c := s.shape.config()
	c.Tiebreaker = nil
	s.wish(1, apply(c))
}

func (s *stage) stopsHang(n int) {
	for range 10 {
		s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentHangs, until: s.now + time.Hour})
	}
}

// undisturbed fails if the service is started or stopped, or a host reset, during a script.
func (s *stage) undisturbed(script func()) {
	s.t.Helper()
	changes := func() []int { return append(s.boots(), s.stats["operation start"], s.stats["operation stop"]) }
	before := changes()
	if script(); !slices.Equal(before, changes()) && len(s.truth.Breaches) == 0 {
		s.t.Errorf("%v: boots, starts and stops were %v and are %v", s, before, changes())
	}
}

// TestTheServingNodeWinsASplit, also if both have read the record before either write lands.
func TestTheServingNodeWinsASplit(t *testing.T) {
	for _, delay := range []time.Duration{0, 800 * time.Millisecond} {
		t.Run(fmt.Sprint("writes take ", delay), func(t *testing.T) {
			playTied(t, tied(), func(s *stage) {
				s.undisturbed(func() {
					s.atSwaps(func(_ *tiebreaker.Record, f *fate) { f.lands += delay })
					s.isolate(2)
					s.wins(1)
					s.never(30, "n2 leads", s.leads(2))
				})
				s.refused(s.wish(2, event.Request{ForceQuorum: true}), cluster.RefusedUnsafe, "forcing quorum beside a node that writes the record")
			})
		})
	}
}

// TestTheLoserIsReset: the serving node is cut off from everything, and cannot stop its service.
func TestTheLoserIsReset(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.stopsHang(1)
		s.cutStore(1)
		s.isolate(1)
		s.wins(2)
	})
}

// TestALateShare: the write that lists n2 again hangs, and lands after a split. Until then n1 reads
// that it alone is listed, but none of its writes arrives.
func TestALateShare(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.hold()
		sent := false
		s.troubleStore(func(h *Host, q *tiebreaker.Request, f *fate) {
			switch {
			case q.Action != tiebreaker.Swap || h != s.host(1):
			case sent:
				f.lands = forever
			case len(recordOf(q.Data).Listed) == 2:
				f.lands, sent = 8*time.Second, true
			}
		})
		s.begin(2)
		s.await(10, "n1 shares the record", func() bool { return sent })
		s.isolate(2)
		s.never(7, "n1 continues alone", func() bool { return s.alone(1) })
		s.wins(2)
	})
}

// TestAFencingIsNoVoteBesideATiebreaker: n1 has won, but only n2 reaches the fence device.
func TestAFencingIsNoVoteBesideATiebreaker(t *testing.T) {
	playTied(t, hasty(withDevice(tied())), func(s *stage) {
		s.undisturbed(func() {
			s.devices[0].away(0, true)
			s.isolate(2)
			s.wins(1)
			s.never(60, "n2 leads", s.leads(2))
		})
	})
}

// TestASplitRightAfterSharing: n1 never learns that its write has listed n2 again.
func TestASplitRightAfterSharing(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.hold()
		s.atSwaps(func(r *tiebreaker.Record, f *fate) {
			if len(r.Listed) == 2 {
				f.returns = forever
			}
		})
		s.begin(2)
		s.await(10, "n1 shares the record", s.lists("n1", "n2"))
		s.cutStore(1)
		s.isolate(1)
		s.wins(2)
	})
}

// TestOnlyTheHolderShares: n1 holds the record and cannot reach the store, so it keeps it.
func TestOnlyTheHolderShares(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.hold()
		s.cutStore(1)
		s.begin(2)
		s.pass(10)
		s.isolate(2)
		s.wins(1)
		s.never(20, "n2 leads", s.leads(2))
	})
}

// TestNoVoteWithoutTheRecord: a sole voter whose daemon has restarted holds nothing.
func TestNoVoteWithoutTheRecord(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.stopInOrder(2)
		heal := s.cutStore(1)
		s.restart(1, 300*time.Millisecond)
		s.pass(2)
		s.begin(2)
		s.await(10, "n2 is online", func() bool { return s.member(2).State == cluster.NodeOnline })
		s.never(15, "n2 votes", func() bool { return s.voters() == 2 })
		heal()
		s.await(10, "both are listed", s.lists("n1", "n2"))
	})
}

// TestAFailureAtEveryStepOfATiebreakerChange, and of a change of voters beside it.
func TestAFailureAtEveryStepOfATiebreakerChange(t *testing.T) {
	unconfigure := (*stage).unconfigureTiebreaker
	changes := []struct {
		name          string
		before, begin func(s *stage)
	}{
		{"deactivation", func(*stage) {}, unconfigure},
		{"activation", func(s *stage) { unconfigure(s); s.pass(2) }, func(s *stage) { s.wish(1, apply(s.shape.config())) }},
		{"replacement", func(*stage) {}, func(s *stage) { s.store.data = nil }},
		{"departure", func(*stage) {}, func(s *stage) { s.leave(2) }},
	}
	fates := map[string]func(s *stage){
		"split":         func(s *stage) { s.isolate(1) },
		"delayed split": func(s *stage) { s.after(500*time.Microsecond, func() { s.isolate(1) }) },
		"n1 loses all":  func(s *stage) { s.cutStore(1); s.after(500*time.Microsecond, func() { s.isolate(1) }) },
		"n1 crashes":    func(s *stage) { s.crash(1) },
		"n2 crashes":    func(s *stage) { s.crash(2) },
	}
	for _, change := range changes {
		for name, fate := range fates {
			t.Run(change.name+", "+name, func(t *testing.T) {
				t.Parallel()
				shape, step := tied(), 0
				for more := true; more && step < 12; step++ {
					shape.Seed = uint64(1000 + step)
					playSeed(t, shape, func(s *stage) {
						s.wish(1, moveTo("n1"))
						s.await(20, "n1 serves", func() bool { return s.owns(1) && !s.changing() })
						change.before(s)
						s.change++ // only the steps of the next change count
						sprung := s.when("", 0, step, func(*Host) { fate(s) })
						change.begin(s)
						more = s.until(15*time.Second, 50*time.Millisecond, sprung)
						s.pass(18)
					})
				}
				if step < 6 {
					t.Errorf("the change had only %d steps", step-1)
				}
			})
		}
	}
}

// TestAChangeArrivesBeforeTheWinnerHasForked: the link fails as n1 deactivates the tie-breaker, and
// is back while the disk of n2, which has taken the record, delays the new lineage.
func TestAChangeArrivesBeforeTheWinnerHasForked(t *testing.T) {
	for _, sync := range []float64{0.2, 0.5, 1} {
		playTied(t, tied(), func(s *stage) {
			s.change++
			s.when("", 1, 0, func(*Host) { s.isolate(1) })
			s.unconfigureTiebreaker()
			if !s.until(5*time.Second, time.Millisecond, s.lists("n2")) {
				t.Fatalf("%v: n2 does not take the record", s)
			}
			s.host(2).slow = seconds(sync)
			s.heal(1)
			s.pass(4)
			s.host(2).slow = 0
			s.isolate(1)
			s.pass(20)
		})
	}
}

// TestAHoldEndsWithItsRecord: the record that n1 holds is replaced by one that lists both.
func TestAHoldEndsWithItsRecord(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.hold()
		s.store.data = nil
		s.begin(2)
		s.await(20, "a new record is active", func() bool { return s.shared() == "" })
		s.pass(1)
		s.cutStore(1)
		s.isolate(1)
		s.wins(2)
	})
}

// TestASplitBeforeANewRecordIsActive: n1 still holds the one that was lost.
func TestASplitBeforeANewRecordIsActive(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		s.hold()
		s.store.data = nil
		s.atSwaps(func(_ *tiebreaker.Record, f *fate) { f.returns = forever })
		s.begin(2)
		s.await(20, "a new record is written", s.lists("n1", "n2"))
		s.store.troubles = nil
		s.cutStore(1)
		s.isolate(1)
		s.wins(1)
		s.never(20, "n2 leads", s.leads(2))
	})
}

// TestTheStoreForgetsASplit: it is wiped or restored, and only the loser reaches it.
func TestTheStoreForgetsASplit(t *testing.T) {
	for name, restored := range map[string]bool{"wiped": false, "restored": true} {
		t.Run(name, func(t *testing.T) {
			playTied(t, tied(), func(s *stage) {
				var backup []byte
				if restored {
					backup = s.store.data
				}
				s.await(30, "both have written since", func() bool { return s.mayRestore(backup) })
				s.isolate(2)
				s.wins(1)
				heal := s.cutStore(1)
				s.pass(1)
				s.store.data = backup
				s.never(20, "n2 leads", s.leads(2))
				heal()
				s.await(10, "n1 replaces the record", s.lists("n1"))
			})
		})
	}
}

// TestAnOldDiskImageTakesNothing, though the record lists its Raft ID.
func TestAnOldDiskImageTakesNothing(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		image := s.host(2).disk.stored
		s.pass(25)
		s.crash(1, 2)
		s.host(2).restore(&image)
		s.boot(2)
		s.never(40, "n2 leads", s.leads(2))
	})
}

// TestTheRecordOfAnotherCluster is left as it is, and the tie-breaker becomes inactive.
func TestTheRecordOfAnotherCluster(t *testing.T) {
	playTied(t, tied(), func(s *stage) {
		other := recordOf(s.store.data)
		other.Cluster = "another"
		s.store.data = other.Encode()
		s.never(45, "the record is replaced", func() bool { return !slices.Equal(s.store.data, other.Encode()) })
		if s.agreedState().Tiebreaker != nil {
			t.Errorf("%v: the tie-breaker is still active", s)
		}
		s.store.data = nil
	})
}

// TestTheFormerWinnerBoots after quorum was forced on the other node, which it cannot reach or
// which has no power.
func TestTheFormerWinnerBoots(t *testing.T) {
	for name, shape := range map[string]Shape{"cut off": tied(), "powered off": withDevice(tied())} {
		t.Run(name, func(t *testing.T) {
			playTied(t, shape, func(s *stage) {
				s.devices[0].away(0, true)
				s.isolate(2)
				s.wins(1)
				s.pass(15)
				s.crash(1)
				s.devices[0].away(0, false)
				s.atSwaps(func(_ *tiebreaker.Record, f *fate) { f.lands += 500 * time.Millisecond })
				s.never(10, "n2 leads by itself", s.leads(2))
				s.force(2)
				s.await(40, "n2 leads", s.leads(2))
				if !s.lists("n2")() {
					t.Errorf("%v: n2 leads, and the record lists %v", s, s.listed())
				}
				s.wins(2)
				if shape.Fencing {
					s.crash(2)
				}
				s.boot(1)
				s.never(40, "n1 leads", s.leads(1))
				s.startAfresh(1)
			})
		})
	}
}

// TestTiebreakerSeeds runs a few random worlds; 'make release-check' runs thousands.
func TestTiebreakerSeeds(t *testing.T) {
	s := Many(1, 10, Options{Length: 2 * time.Minute, Tiebreaker: true}, nil)
	for _, r := range s.Failures {
		t.Errorf("seed %d: %v (see it: ha sim --tiebreaker --seed %d --minutes 2 --trace)", r.Shape.Seed, r.Breaches[0], r.Shape.Seed)
	}
	if s.Stats["store request timed out"] == 0 {
		t.Errorf("no store has failed: %v", s.Stats)
	}
}
