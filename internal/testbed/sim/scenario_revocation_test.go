package sim

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
)

// sealing is a world without fencing that runs only the model database and its address.
func sealing(nodes int, params ...string) Shape {
	s := noFencing(replicated(nodes, params...))
	s.PromoteAfter = cluster.AfterSealing
	return s
}

func leasing(s Shape) Shape       { s.PromoteAfter = cluster.AfterLease; return s }
func lastIsWitness(s Shape) Shape { s.Witness = true; return s }
func withBMC(s Shape) Shape       { s.Fencing, s.FenceTime = true, 5*time.Second; return s }
func withService(s Shape) Shape   { s.Resources = 1; return s }
func tiedPair(s Shape) Shape      { s.Nodes, s.Tiebreaker = 2, true; return s }

func (s *stage) isRevoked(n int) func() bool {
	return func() bool { return s.member(n).Revoked(databaseName) }
}

// partition isolates a host from its peers and the tie-breaker, but not from its clients.
func (s *stage) partition(n int) (heal func()) {
	s.isolate(n)
	mend := s.troubleStore(unreachable(s.host(n)))
	return func() { s.heal(n); mend() }
}

// awaitSuccessor waits until the next epoch has begun, and then until its primary serves at the address.
func (s *stage) awaitSuccessor(limit float64) {
	s.t.Helper()
	epoch := s.db.record.Epoch
	s.await(limit, "the next epoch opens", func() bool { return s.db.record.Epoch > epoch })
	s.awaitCommits(3, epoch)
	s.await(3, "the address follows", func() bool { return s.host(s.dbPrimary()).agents.active[databaseAddress] != nil })
	if s.db.record.Epoch > epoch+1 {
		s.t.Errorf("%v: %d failovers", s, s.db.record.Epoch-epoch)
	}
}

// awaitReturn waits until all copies follow, which must disturb neither the primary nor its address.
func (s *stage) awaitReturn() {
	s.t.Helper()
	epoch, primary := s.db.record.Epoch, s.host(s.dbPrimary())
	address := primary.agents.active[databaseAddress]
	s.await(30, "the former primary follows", func() bool { return s.well() == "" })
	if s.db.record.Epoch != epoch || primary.agents.active[databaseAddress] != address {
		s.t.Errorf("%v: the return has restarted the primary or its address", s)
	}
}

func (s *stage) raisedNoAlarm() {
	s.t.Helper()
	for _, e := range s.agreedState().Events {
		if e.Kind == "alarm" || strings.Contains(e.Text, " failed on ") {
			s.t.Errorf("%v: %s", s, e.Text)
		}
	}
}

// keepsServing checks that no failover begins, and that commits work at the end.
func (s *stage) keepsServing(long float64) {
	s.t.Helper()
	s.never(long, "the epoch closes", func() bool { return !s.db.record.IsOpen() })
	s.await(1, "commits are acknowledged", func() bool { return !s.commitsWait() })
}

func (s *stage) leadFrom(n int) {
	s.wish(n, event.Request{Transfer: &s.host(n).name})
	s.await(10, "the leader changes", func() bool { return s.leader() == n })
	s.pass(2)
}

// serveBeside moves r1 to a host.
func (s *stage) serveBeside(n int) {
	s.wish(n, moveTo(s.host(n).name))
	s.await(10, "r1 has moved", func() bool { return s.host(n).agents.active["r1"] != nil && !s.changing() })
	s.pass(2)
}

func TestFailoverWithoutFencing(t *testing.T) {
	worlds := map[string]Shape{"three": sealing(3), "witness": lastIsWitness(sealing(3)), "tiebreaker": tiedPair(sealing(2)), "device": withBMC(sealing(3))}
	faults := map[string]func(s *stage, n int) (end func()){
		"crash":     func(s *stage, n int) func() { s.crash(n); return func() { s.boot(n) } },
		"partition": (*stage).partition,
		"kill":      func(s *stage, n int) func() { s.host(n).kill(); return s.host(n).start },
		"pause":     func(s *stage, n int) func() { s.host(n).stopClocks(14 * time.Second); return func() {} },
	}
	for name, world := range worlds {
		for kind, fault := range faults {
			for after, limit := range map[cluster.PromoteAfter]float64{cluster.AfterSealing: 2.3, cluster.AfterLease: 7.5} {
				t.Run(fmt.Sprintf("%s-%s-%s", name, kind, after), func(t *testing.T) {
					world.PromoteAfter = after
					play(t, world, func(s *stage) {
						old, boots := s.dbPrimary(), s.boots()
						end := fault(s, old)
						s.awaitSuccessor(limit)
						s.pass(5)
						end()
						s.awaitReturn()
						if s.raisedNoAlarm(); kind != "crash" {
							s.noShots(boots, old)
						}
					})
				})
			}
		}
	}
}

// TestALonePrimaryIsNotRevoked (S1): it commits alone, so a revocation would only end its sessions.
func TestALonePrimaryIsNotRevoked(t *testing.T) {
	play(t, lastIsWitness(sealing(3)), func(s *stage) {
		replica := s.host(3 - s.dbPrimary()).name
		s.db.blocked[replica]++
		s.pass(5)
		s.host(s.dbPrimary()).pause(8*time.Second, false)
		s.keepsServing(15)
		s.db.blocked[replica]--
	})
}

// TestNoRevocationWithoutAGate (S1): the node cannot load one, so it needs fencing.
func TestNoRevocationWithoutAGate(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		old := s.dbPrimary()
		s.host(old).gateError = errors.New("no BPF")
		s.host(old).daemonStep(event.Stopping{Restart: true})
		s.pass(5)
		if r := s.agreedState().CheckRevocable(databaseName, s.host(old).name); r == nil || !strings.Contains(r.Text, "no BPF") {
			t.Errorf("%v: the reason is %v", s, r)
		}
		s.isolate(old)
		s.never(15, "it is revoked", s.isRevoked(old))
	})
}

// TestTheOptionComesTooLate (S1, S2): removing it removes the gates, and a lost node loads no new one.
func TestTheOptionComesTooLate(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		without := s.shape
		without.PromoteAfter = cluster.AfterFencing
		s.wish(1, apply(without.config()))
		s.pass(10)
		if slices.ContainsFunc(s.hosts, func(h *Host) bool { return h.gate.loaded }) {
			t.Errorf("%v: a gate is left", s)
		}
		old := s.dbPrimary()
		s.isolate(old)
		s.pass(3)
		s.wish(s.leader(), apply(s.shape.config()))
		s.never(15, "it is revoked", s.isRevoked(old))
	})
}

// TestTheGateStaysOpen (S2): neither a daemon's restart, an election nor maintenance holds up a client.
func TestTheGateStaysOpen(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		n := s.dbPrimary()
		closed := func() bool { return !s.host(n).gateIsOpen() || !s.db.record.IsOpen() }
		s.host(n).daemonStep(event.Stopping{Restart: true})
		s.never(8, "a restart closes the gate", closed)
		s.leadFrom(s.next(n))
		s.World.crash(s.host(s.next(n)), 3*time.Second)
		s.never(15, "an election closes the gate", closed)
		maintenance := &cluster.AttributeChange{Node: s.host(n).name, Name: "maintenance", Value: "true"}
		s.wish(n, event.Request{Commands: []cluster.Command{{Attribute: maintenance}}})
		s.leave(n)
		s.never(15, "maintenance closes the gate", closed)
		s.begin(n)
		s.pass(5)
		s.wish(n, event.Request{Commands: []cluster.Command{{Attribute: &cluster.AttributeChange{Node: maintenance.Node, Name: maintenance.Name, Delete: true}}}})
		s.never(8, "the end of maintenance closes the gate", closed)
	})
}

// TestARestartThatNeverEnds (S2): the failover does not wait much longer than the gate stays open.
func TestARestartThatNeverEnds(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		h := s.host(s.dbPrimary())
		h.stopped = true
		h.daemonStep(event.Stopping{Restart: true})
		s.awaitSuccessor(6)
		s.isolate(h.index + 1)
		s.begin(h.index + 1)
		s.await(6, "the next daemon reports the closed gate", func() bool { return h.answers() && len(h.daemon.local.ClosedGates) > 0 })
	})
}

// TestASlowRestartBesideAService (S2): the database does not wait for it, and the fencing does.
func TestASlowRestartBesideAService(t *testing.T) {
	play(t, withService(withBMC(sealing(3))), func(s *stage) {
		n, boots := s.dbPrimary(), s.boots()
		s.serveBeside(n)
		s.host(n).stopped = true
		s.host(n).daemonStep(event.Stopping{Restart: true})
		s.awaitSuccessor(6)
		s.pass(12)
		s.begin(n)
		s.awaitReturn()
		s.noShots(boots, n)
	})
}

// TestARestartWaitsForTheDisks (S2): without a commit, the next daemon would get no lease.
func TestARestartWaitsForTheDisks(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		n := s.dbPrimary()
		h, b, c := s.host(n), s.host(s.next(n)), s.host(s.next(s.next(n)))
		s.leadFrom(n)
		b.slow, c.slow = 15*time.Second, 15*time.Second
		s.pass(5)
		b.slow, c.slow = 0, 0
		life := h.life
		h.daemonStep(event.Stopping{Restart: true})
		if s.never(30, "the gate closes", func() bool { return !h.gateIsOpen() }); h.life == life {
			t.Errorf("%v: the daemon has not restarted", s)
		}
	})
}

// TestALeaseBeforeTheNews (S4): the node is back, but its state disk keeps it from applying its revocation.
func TestALeaseBeforeTheNews(t *testing.T) {
	play(t, leasing(sealing(3)), func(s *stage) {
		old := s.dbPrimary()
		s.leadFrom(s.next(old))
		s.isolate(old)
		s.awaitSuccessor(7)
		s.host(old).slow = 15 * time.Second
		s.heal(old)
		s.await(14, "it has a lease", func() bool { return s.host(old).daemon.local.Quorate })
		s.pass(2)
		s.host(old).slow = 0
		s.awaitReturn()
	})
}

// TestARevokedPrimaryIsSlowToStop (S4): its node's other service is not affected meanwhile.
func TestARevokedPrimaryIsSlowToStop(t *testing.T) {
	play(t, withService(sealing(3)), func(s *stage) {
		old := s.dbPrimary()
		s.serveBeside(old)
		other := s.host(old).agents.active["r1"]
		s.isolate(old)
		s.awaitSuccessor(2)
		s.holdNext("stop", s.host(old), s.host(old))
		s.heal(old)
		s.never(15, "it gets the role back", func() bool {
			g := s.host(s.dbPrimary()).daemon.state.GrantFor(databaseName, s.host(old).name)
			return g != nil && g.Role == cluster.GrantPromoted
		})
		if s.awaitReturn(); s.host(old).agents.active["r1"] != other {
			t.Errorf("%v: r1 was restarted", s)
		}
	})
}

// TestARevokedNodeIsShutDown (S4): it holds no grant of the address, but still has the address.
func TestARevokedNodeIsShutDown(t *testing.T) {
	for _, whole := range []bool{true, false} {
		play(t, sealing(3), func(s *stage) {
			old := s.dbPrimary()
			h := s.host(old)
			s.isolate(old)
			s.awaitSuccessor(2)
			s.onOperation = func(on *Host, op *event.Operation) {
				if on == h && op.Action == "stop" && op.Name == databaseAddress {
					s.onOperation = nil
					s.holdNext("stop", h)
				}
			}
			s.heal(old)
			s.await(5, "only the address is left", func() bool { return s.onOperation == nil && h.agents.active[databaseName] == nil })
			s.pass(1)
			if whole {
				s.stopCluster(s.dbPrimary())
			} else {
				s.leave(old)
			}
			s.never(5, "its daemon ends", s.ended(old))
			s.release(h, "stop")
			s.await(10, "its daemon ends", s.ended(old))
		})
	}
}

// TestARevokedNodeLosesItsRecords (S4): only probes can tell its next daemon what to stop.
func TestARevokedNodeLosesItsRecords(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		h := s.host(s.dbPrimary())
		h.kill()
		s.awaitSuccessor(2)
		h.agents.lost = true
		clear(h.agents.record)
		h.start()
		s.awaitReturn()
	})
}

func TestARevokedNodeReturnsAtEachStep(t *testing.T) {
	for step := range 10 {
		perhaps(t, sealing(3), 1, func(s *stage) {
			old, epoch := s.dbPrimary(), s.db.record.Epoch
			s.host(old).kill()
			s.await(5, "the step is reached", s.when(stepReplicates, 0, step, func(*Host) { s.after(0, s.host(old).start) }))
			s.awaitCommits(4, epoch)
			s.await(10, "all follow", func() bool { return s.well() == "" })
			s.raisedNoAlarm()
		})
	}
}

// TestOnlyTheDatabaseLeavesALostNode (S5): with no device or a dead one, its dependent restarts too.
func TestOnlyTheDatabaseLeavesALostNode(t *testing.T) {
	for _, world := range []Shape{sealing(3), withBMC(sealing(3))} {
		world.After = afterPromotion
		play(t, withService(world), func(s *stage) {
			old := s.dbPrimary()
			s.wish(old, event.Request{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "after", Node: s.host(s.next(old)).name}}}})
			s.serveBeside(old)
			for _, d := range s.devices {
				d.fails = s.now + time.Minute
			}
			running := s.host(s.next(old)).agents.active
			dependent := running["after"]
			s.isolate(old)
			s.awaitSuccessor(2)
			s.await(5, "the dependent restarts", func() bool { return running["after"] != nil && running["after"] != dependent })
			s.never(20, "r1 moves", func() bool { return !slices.Equal(s.truth.Owners("r1"), []string{s.host(old).name}) })
		})
	}
}

// TestADatabaseWaitsForItsPrerequisite (S5): it could not run without the lost node anyway.
func TestADatabaseWaitsForItsPrerequisite(t *testing.T) {
	world := withService(sealing(3))
	world.Clone = true
	for _, first := range []string{"r1", "c"} {
		play(t, world, func(s *stage) {
			s.serveBeside(s.dbPrimary())
			c := s.shape.config()
			c.Orders = append(c.Orders, cluster.Order{ID: "first", First: first, Then: "p", Kind: "Mandatory"})
			s.wish(1, apply(c))
			s.host(s.dbPrimary()).pause(3*time.Second, false)
			s.keepsServing(10)
		})
	}
}

// TestTheDatabaseIsManagedBesideALostNode (S5): the former primary or a replica stays lost.
func TestTheDatabaseIsManagedBesideALostNode(t *testing.T) {
	for _, c := range []struct {
		world                Shape
		replica, maintenance bool
	}{{sealing(3), false, false}, {withBMC(sealing(3)), true, false}, {withBMC(sealing(3)), true, true}} {
		play(t, c.world, func(s *stage) {
			lost := s.dbPrimary()
			if c.replica {
				lost = s.next(lost)
			}
			if c.maintenance {
				s.wish(lost, event.Request{Commands: []cluster.Command{{Attribute: &cluster.AttributeChange{Node: s.host(lost).name, Name: "maintenance", Value: "true"}}}})
			}
			for _, d := range s.devices {
				d.fails = s.now + 2*time.Minute
			}
			s.crash(lost)
			if s.pass(40); !c.world.Fencing {
				s.raisedNoAlarm()
			}
			s.host(s.dbPrimary()).agents.die(databaseName)
			s.awaitSuccessor(3)
			s.pass(10)
			s.ask(s.host(s.dbPrimary()), switchover(s.host(6-lost-s.dbPrimary()).name))
			s.awaitSuccessor(3)
		})
	}
}

func TestTwoRevocationsInARow(t *testing.T) {
	play(t, sealing(5), func(s *stage) {
		for range 2 {
			s.crash(s.dbPrimary())
			s.awaitSuccessor(2)
			s.pass(3)
		}
	})
}

func TestColdStartWithoutFencing(t *testing.T) {
	for absent := 1; absent <= 3; absent++ {
		play(t, sealing(3), func(s *stage) {
			limit := 50.0
			if absent == s.dbPrimary() {
				limit = 30
			}
			s.crash(1, 2, 3)
			s.boot(s.next(absent), s.next(s.next(absent)))
			s.awaitSuccessor(limit)
		})
	}
}

// TestNoLossIsAcceptedBesideARevokedPrimary (S6): a replica that does not seal could still confirm its commits.
func TestNoLossIsAcceptedBesideARevokedPrimary(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		old, epoch := s.dbPrimary(), s.db.record.Epoch
		chosen := s.host(s.next(old))
		accept := func() event.Reply {
			change := &cluster.ReplicationChange{Resource: databaseName, Change: s.db.record.AcceptLoss(chosen.name)}
			return s.wish(chosen.index+1, event.Request{Commands: []cluster.Command{{Replication: change}}})
		}
		s.db.stuck = s.host(s.next(s.next(old)))
		s.host(old).kill()
		s.await(3, "a replica answers", func() bool { return len(s.db.record.Answers) > 0 })
		s.refused(accept(), cluster.RefusedUnsafe, "accepting the loss")
		s.staysBlocked(replication.Unheard)
		s.crash(old)
		s.wish(chosen.index+1, event.Request{Confirm: s.host(old).name})
		accept()
		s.awaitCommits(5, epoch)
		s.db.stuck = nil
	})
}

// TestAPrimaryWithAHungDiskIsRevoked: its state disk may hang too, so that only its lease closes the gate.
func TestAPrimaryWithAHungDiskIsRevoked(t *testing.T) {
	for name, world := range map[string]Shape{"plain": sealing(3), "device": withBMC(sealing(3)), "tiebreaker": tiedPair(sealing(2)), "both disks": sealing(3)} {
		t.Run(name, func(t *testing.T) {
			play(t, world, func(s *stage) {
				old, boots, limit := s.dbPrimary(), s.boots(), 2.0
				if name == "both disks" {
					s.leadFrom(s.next(old))
					s.host(old).slow, limit = 15*time.Second, 6
				}
				mend := s.host(old).hangDisk()
				s.awaitSuccessor(limit)
				s.host(old).slow = 0
				s.never(40, "its gate opens", s.host(old).gateIsOpen)
				mend()
				s.awaitReturn()
				s.pass(5)
				s.noShots(boots, old)
			})
		})
	}
}

// TestPausesThatCostNoFailover: sealing waits like lease where haste would gain nothing, or has just been needless.
func TestPausesThatCostNoFailover(t *testing.T) {
	pause := func(s *stage, long float64) {
		t.Helper()
		s.host(s.dbPrimary()).pause(seconds(long), false)
		s.keepsServing(12)
	}
	play(t, leasing(withBMC(sealing(3))), func(s *stage) { pause(s, 3) })
	play(t, lastIsWitness(sealing(3, cluster.SynchronousMinParam, "1")), func(s *stage) { pause(s, 3) })
	play(t, sealing(3), func(s *stage) {
		pause(s, 0.5)
		s.host(s.dbPrimary()).pause(3*time.Second, false)
		s.awaitSuccessor(2)
		s.awaitReturn()
		s.pass(15)
		pause(s, 3)
	})
}

// TestRepeatedShortFaultsKeepTheGateOpen: any other node's links would be held back after the third.
func TestRepeatedShortFaultsKeepTheGateOpen(t *testing.T) {
	for _, leads := range []bool{true, false} {
		play(t, leasing(sealing(3)), func(s *stage) {
			n := s.dbPrimary()
			if s.leadFrom(n); !leads {
				s.leadFrom(s.next(n))
			}
			closed := func() bool { return !s.host(n).gateIsOpen() || !s.db.record.IsOpen() }
			for long := 0.9; long < 1.65; long += 0.1 {
				s.host(n).pause(seconds(long), false)
				s.never(4, "a pause closes the gate", closed)
			}
			for range 4 {
				s.after(1200*time.Millisecond, s.partition(n))
				s.never(4, "a partition closes the gate", closed)
			}
		})
	}
}

func TestAPartitionedPrimaryEndsAbruptly(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		abrupt := false
		s.onOperation = func(_ *Host, op *event.Operation) { abrupt = abrupt || op.Action == "demote" && op.Abrupt }
		s.isolate(s.dbPrimary())
		s.await(40, "it is demoted without a checkpoint", func() bool { return abrupt })
	})
}

// TestRevocationSeeds runs random worlds with promote_after. HA_SIM_SEEDS and HA_SIM_FIRST change which.
func TestRevocationSeeds(t *testing.T) {
	seeds, _ := strconv.Atoi(os.Getenv("HA_SIM_SEEDS"))
	first, _ := strconv.ParseUint(os.Getenv("HA_SIM_FIRST"), 10, 64)
	seeds = cmp.Or(seeds, tier.Pick(4, 8, 160))
	revoked := 0
	for flag, count := range map[string]int{"": seeds, " --tiebreaker": max(seeds/4, 1)} {
		s := Many(cmp.Or(first, 1), count, Options{Length: 2 * time.Minute, Revocation: true, Tiebreaker: flag != ""}, nil)
		for _, r := range s.Failures {
			t.Errorf("%v (see it: ha sim --revocation%s --seed %d --minutes 2 --trace)", r.Breaches[0], flag, r.Shape.Seed)
		}
		revoked += s.Stats["revoked while lost"] + s.Stats["revoked while online"]
	}
	if t.Logf("%d revocations", revoked); revoked < seeds/2 {
		t.Error("hardly anything happened")
	}
}
