package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
)

// A pair without fencing repairs itself (SAFETY.md#lost-state and #stateless-resources).

func (s *stage) isWell() bool { return s.well() == "" }

func (s *stage) hasLeader() bool { return s.leader() > 0 }

// damage has the next daemon of a host find its state torn. Unlike rot, it calls no administrator.
func (s *stage) damage(n int) {
	s.host(n).kill()
	s.host(n).disk.stored.Torn = "a checksum is wrong"
	s.host(n).start()
}

// asks has host n get a request to rejoin in the name of its peer, whatever that really does.
func (s *stage) asks(n int, clone bool) {
	s.host(n).daemonStep(event.Looked{Node: s.host(3 - n).name, Sign: event.SignAsks, Clone: clone})
}

func TestAPairReadmitsASnapshot(t *testing.T) {
	for _, n := range []int{1, 2} {
		play(t, site(2), func(s *stage) {
			image := s.host(n).disk.stored
			ops := s.begun(3 - n)
			for range 2 { // by the second time, the image is of a former lineage
				s.pass(10)
				s.crash(n)
				s.host(n).disk.stored = image
				s.boot(n)
				s.await(30, "it is readmitted", s.isWell)
			}
			s.wantBegun(ops)
		})
	}
}

func TestAReadmittedOwnerKeepsItsServices(t *testing.T) {
	play(t, noFencing(shape(2)), func(s *stage) {
		n := s.owner()
		ran := len(s.host(n).agents.running())
		s.damage(n)
		s.never(20, "a service has moved", func() bool { return len(s.host(n).agents.running()) != ran })
		s.await(10, "it is readmitted", s.isWell)
	})
}

// n1 cannot know that n2 has continued alone, so n2 serves without being readmitted.
func TestABootedNodeReadmitsNoPeer(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.crash(1, 2)
		s.damage(2)
		s.boot(1, 2)
		s.never(30, "n1 leads", s.hasLeader)
		if got := s.host(1).daemon.local.AwaitingForce; !slices.Equal(got, []string{"n2"}) {
			t.Errorf("%v: n1 reports %v as awaiting forced quorum", s, got)
		}
		s.await(1, "n2 serves", s.servesSite(2))
		s.crash(1)
		s.host(2).agents.dieSilently(siteName)
		s.await(15, "n2 restarts its site", s.servesSite(2))
		s.boot(1)
		s.pass(10)
		ops := s.begun(2)
		s.wish(1, event.Request{ForceQuorum: true})
		s.await(30, "n2 is readmitted", s.isWell)
		s.pass(10)
		s.wantBegun(ops)
	})
}

func TestOnlyAFreshRequestOfThePeerIsAVote(t *testing.T) {
	for name, c := range map[string]struct {
		shape        Shape
		clone, early bool
	}{
		"a clone asks":          {shape: site(2), clone: true},
		"it was heard since":    {shape: site(2), early: true},
		"a watchdog is counted": {shape: noFencing(watchdogs(shape(2)))},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, c.shape, func(s *stage) {
				if c.early {
					s.asks(1, c.clone)
					s.pass(1)
				}
				s.isolate(2)
				s.pass(3)
				if !c.early {
					s.asks(1, c.clone)
				}
				s.never(20, "n1 continues alone", s.hasLeader)
				s.heal(2)
			})
		})
	}
}

func TestABackupInANewMachineAwaitsForce(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.isolate(2)
		s.pass(3)
		s.host(1).daemonStep(event.Looked{Node: "n2", Sign: event.SignAsks, Copied: true})
		s.never(8, "n1 continues alone", s.hasLeader)
		s.await(1, "n1 names the command", func() bool { return s.host(1).daemon.local.AwaitingForce != nil })
		s.heal(2)
	})
}

func TestAPeerThatWasForcedGivesNoVote(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.clock.stop = true
		s.isolate(1)
		s.pass(15)
		s.force(2)
		s.pass(5)
		s.damage(2)
		s.pass(2)
		s.heal(1)
		s.never(20, "n1 continues with its old log", s.hasLeader)
		s.force(1)
	})
}

func TestAPairWithADatabaseAwaitsForce(t *testing.T) {
	play(t, noFencing(replicated(2)), func(s *stage) {
		n, epoch := s.dbPrimary(), s.db.record.Epoch
		s.damage(3 - n)
		s.pass(10)
		s.never(20, "it continues unasked", func() bool { return s.host(n).daemon.local.Quorate })
		if waiting := s.host(n).daemon.local.AwaitingForce; len(waiting) != 1 || s.db.record.Epoch != epoch {
			s.t.Errorf("%v: awaiting force for %v in epoch %d", s, waiting, s.db.record.Epoch)
		}
		s.wish(n, event.Request{ForceQuorum: true})
		s.awaitCommits(60, epoch)
	})
}

func TestAPairWithAVolumeAwaitsForce(t *testing.T) {
	play(t, noFencing(volumePair()), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.damage(spare)
		s.pass(10)
		s.never(20, "it continues unasked", func() bool { return s.host(primary).daemon.local.Quorate })
		s.wish(primary, event.Request{ForceQuorum: true})
		s.awaitWrite(60, primary)
	})
}

// drain puts a node in standby as 'ha node standby' does.
func (s *stage) drain(node string, lasts time.Duration) {
	config := s.shape.config()
	config.Nodes = []cluster.Node{{Name: node, Attributes: attributes("mode", "standby", "true")}}
	r := apply(config)
	r.Commands[0].Config.Deadline = &cluster.DeadlineChange{Hold: cluster.Hold{Kind: cluster.HoldStandby, Node: node}, For: lasts}
	s.wish(s.leader(), r)
	s.pass(5)
}

func TestAStandbyExpiresWithoutQuorum(t *testing.T) {
	for _, n := range []int{1, 2} {
		play(t, site(2), func(s *stage) {
			s.drain(s.host(n).name, 40*time.Second)
			s.crash(3 - n)
			s.never(30, "it serves early", s.servesSite(n))
			s.await(15, "it serves", s.servesSite(n))
			s.pass(5)
			s.quorumReturns(n, 3-n)
		})
	}
}

func TestAStandbyIsEndedWithoutQuorum(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.drain("n2", 0)
		s.refused(s.wish(2, event.Request{EndStandby: true}), cluster.RefusedConflict, "with quorum")
		s.crash(1)
		s.never(20, "it serves unasked", s.servesSite(2))
		s.wish(2, event.Request{EndStandby: true, By: "root"})
		s.await(5, "it serves", s.servesSite(2))
		s.crash(2)
		s.boot(2)
		s.await(15, "it serves after a boot", s.servesSite(2))
		s.pass(5)
		s.quorumReturns(2, 1)
	})
}

func TestARenewedStandbyStays(t *testing.T) {
	play(t, site(3), func(s *stage) {
		s.drain("n3", 20*time.Second)
		s.isolate(3)
		s.await(30, "n3 serves", s.servesSite(3))
		s.drain("n3", 0)
		s.heal(3)
		s.pass(30)
		if !s.agreedState().Standby("n3") || s.has(3, siteName) {
			t.Errorf("%v: n3 has ended the renewed standby", s)
		}
		if !slices.ContainsFunc(s.agreedState().Events, func(e cluster.Event) bool { return strings.Contains(e.Text, "n3 is in standby again") }) {
			t.Errorf("%v: no event reports the dropped end", s)
		}
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

func TestFullDisksRestartNoDaemon(t *testing.T) {
	play(t, site(2), func(s *stage) {
		a, b := s.host(1), s.host(2)
		lives := a.life + b.life
		a.disk.full, b.disk.full = true, true
		s.pass(60)
		for n := 1; n <= 2; n++ {
			s.host(n).agents.die(siteName)
			s.await(5, "the site is restarted without a commit", s.servesSite(n))
		}
		a.disk.full, b.disk.full = false, false
		s.pass(5)
		if r := s.wish(1, apply(s.shape.config())); r.Err != nil || a.life+b.life != lives || a.daemon.local.Disk.Failed {
			t.Errorf("%v: a daemon has restarted, or its disk is still down: %v", s, r.Err)
		}
	})
}

func TestABorrowersStandbyStaysEnded(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.drain("n2", 0)
		s.crash(1, 2)
		s.damage(2)
		s.boot(1, 2)
		s.pass(30)
		s.host(2).borrowedStep(event.Requested{Request: event.Request{EndStandby: true, By: "root"}})
		s.await(5, "n2 serves", s.servesSite(2))
		s.pass(5)
		s.wish(1, event.Request{ForceQuorum: true})
		s.quorumReturns(2)
	})
}

// withOneFullDisk plays a script for a full disk on each node of a pair.
func withOneFullDisk(t *testing.T, before, script func(s *stage, healthy int)) {
	for n := 1; n <= 2; n++ {
		play(t, site(2), func(s *stage) {
			if before != nil {
				before(s, n)
			}
			s.host(3 - n).disk.full = true
			s.pass(15)
			script(s, n)
			s.host(3 - n).disk.full = false
		})
	}
}

func TestOneFullDiskAndADeadBackend(t *testing.T) {
	withOneFullDisk(t, nil, func(s *stage, _ int) {
		stops := s.siteStops()
		s.beginCommon(Fault{Kind: deadBackend, For: time.Minute})
		if s.pass(70); !slices.Equal(*stops, []int{2}) {
			t.Errorf("%v: stopped on %v, while n1 holds the address", s, *stops)
		}
	})
}

func TestOneFullDiskLetsAStandbyEnd(t *testing.T) {
	withOneFullDisk(t, func(s *stage, n int) { s.drain(s.host(n).name, 0) }, func(s *stage, n int) {
		s.wish(n, event.Request{EndStandby: true, By: "root"})
		s.await(5, "it serves", s.servesSite(n))
		s.pass(5)
		s.host(3 - n).disk.full = false
		s.quorumReturns(n)
	})
}

func TestOneFullDiskDelaysNoShutdown(t *testing.T) {
	withOneFullDisk(t, nil, func(s *stage, n int) {
		if s.stopInOrder(n); s.has(n, siteName) {
			t.Errorf("%v: the site was left running", s)
		}
	})
}

func TestFullDisksCostNoHost(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		a, b, boots := &s.host(1).disk, &s.host(2).disk, s.boots()
		a.noRoom, b.full = true, true
		s.pass(40)
		a.full = true
		s.pass(40)
		a.noRoom, a.full = false, false
		s.pass(8)
		b.full = false
		s.pass(5)
		s.noShots(boots, 1, 2)
	})
}

// Few random worlds are pairs without fencing, and fewer lose a state.
func TestUnfencedPairsLoseTheirState(t *testing.T) {
	const length = 3 * time.Minute
	for seed := range uint64(tier.Pick(2, 4, 100)) {
		s := noFencing(shape(2))
		s.Seed, s.Stateless = seed, true
		faults := planFaults(s, length)
		for i := range 6 {
			kind := []string{"bit rot", "set back", "torn write"}[(i+int(seed))%3]
			faults = append(faults, at(float64(20+25*i), kind, 1+i%2, 3))
		}
		for _, b := range RunFaults(s, faults, Options{Length: length}).Breaches {
			t.Errorf("seed %d: %v", seed, b)
		}
	}
}
