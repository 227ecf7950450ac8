package sim

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
)

// A volume with promote_after (SAFETY.md#sealing-of-volumes).

func sealed(s Shape) Shape {
	s.PromoteAfter, s.Resources, s.Group, s.Timeout = cluster.AfterSealing, 0, 0, 5*time.Second
	return s
}

func sealedVolume() Shape { return sealed(volumeWithWitness()) }

// servesVolume reports whether a host runs the whole block.
func (s *stage) servesVolume(n int) bool {
	active := s.host(n).agents.active
	return s.host(n).drbd().Status().Primary && active[volumeMount] != nil && active[volumeService] != nil && active[databaseAddress] != nil
}

// awaitTakeover waits until a host has the promoted role. Its agents then get time to start the whole block.
func (s *stage) awaitTakeover(limit float64, n int) {
	s.t.Helper()
	h := s.host(n)
	s.await(limit, h.name+" has the promoted role", func() bool { return cluster.VolumeView(h.daemon.state, volumeName, h.name).Promoted })
	s.awaitWrite(2, n)
	s.await(2, "the services have started", func() bool { return s.servesVolume(n) })
}

// reconfigure applies the world's configuration with a change.
func (s *stage) reconfigure(change func(*cluster.Config)) {
	c := s.shape.config()
	change(&c)
	s.wish(s.leader(), apply(c))
	s.pass(5)
}

// waitsForTheWatchdog isolates the primary, and checks that it keeps the volume for as long as it may run.
func (s *stage) waitsForTheWatchdog() {
	s.t.Helper()
	primary, spare := s.volumeRoles()
	s.leadFrom(spare)
	s.isolate(primary)
	s.never(9, "the volume is revoked", s.isRevoked(primary))
	s.heal(primary)
}

func TestSealedVolumeFailsOver(t *testing.T) {
	worlds := map[string]Shape{"witness": sealedVolume(), "tiebreaker": sealed(volumeWithTiebreaker()), "device": withBMC(sealedVolume())}
	faults := map[string]func(s *stage, n int) (end func()){
		"crash":     func(s *stage, n int) func() { s.crash(n); return func() { s.boot(n) } },
		"partition": (*stage).partition,
		"kill":      func(s *stage, n int) func() { s.host(n).kill(); return func() {} }, // DRBD stays connected.
	}
	for name, world := range worlds {
		for kind, fault := range faults {
			t.Run(name+"-"+kind, func(t *testing.T) {
				play(t, world, func(s *stage) {
					primary, spare := s.volumeRoles()
					end := fault(s, primary)
					s.awaitTakeover(1.8, spare)
					service := s.host(spare).agents.active[volumeService]
					s.pass(12)
					end()
					s.await(90, "the mirror is whole again", s.isWell)
					if kind != "partition" { // That host has stopped everything in time, so it is reset only when it returns.
						s.raisedNoAlarm()
					}
					if s.host(spare).agents.active[volumeService] != service {
						t.Errorf("%v: the return has restarted the service", s)
					}
				})
			})
		}
	}
}

// TestOnlyTheVolumeLeavesALostNode: another service there waits for the watchdog, or for the fence device.
func TestOnlyTheVolumeLeavesALostNode(t *testing.T) {
	for _, world := range []Shape{sealedVolume(), withBMC(sealedVolume())} {
		play(t, withService(world), func(s *stage) {
			primary, spare := s.volumeRoles()
			s.serveBeside(primary)
			s.isolate(primary)
			s.awaitTakeover(1.8, spare)
			s.await(12, "r1 follows", func() bool { return s.host(spare).agents.active["r1"] != nil })
			s.heal(primary)
		})
	}
}

// TestAStalledPrimaryResetsItself: it resumes with a lease and an open gate, and must not rejoin in that boot.
func TestAStalledPrimaryResetsItself(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leadFrom(spare)
		h := s.host(primary)
		boots := h.boots
		h.pause(2*time.Second, false)
		s.await(1.5, "the volume is revoked", s.isRevoked(primary))
		s.await(3, "it resets itself before its watchdog could", func() bool { return !h.power || h.boots > boots })
		s.awaitTakeover(1, spare)
	})
}

// TestARevokedVolumeGetsNoLease: the node is back, but its state disk keeps it from applying its revocation.
func TestARevokedVolumeGetsNoLease(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leadFrom(spare)
		s.isolate(primary)
		s.awaitTakeover(1.8, spare)
		s.host(primary).slow = 30 * time.Second
		s.heal(primary)
		s.pass(15)
	})
}

// TestAPausedMachineLosesNoWrite: its watchdog and its clocks stand still too, so only the data is safe.
func TestAPausedMachineLosesNoWrite(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		s.truth.Excused = []string{"watchdog", "confirm", "owner", "grant", "gate"}
		primary, spare := s.volumeRoles()
		h := s.host(primary)
		boots := h.boots
		h.stopClocks(25 * time.Second)
		h.dog.armed = false
		s.awaitTakeover(1.8, spare)
		s.await(30, "it resumes, and resets itself", func() bool { return !h.power || h.boots > boots })
	})
}

// TestALoneVolumeIsNotRevoked: the spare is not current, so a revocation would only reset the one good copy.
func TestALoneVolumeIsNotRevoked(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leadFrom(spare)
		s.leaveSpareBehind(primary)
		boots := s.boots()
		s.host(primary).pause(2*time.Second, false)
		s.never(10, "the volume is revoked", s.isRevoked(primary))
		s.awaitWrite(1, primary)
		s.noShots(boots, primary)
	})
}

// TestWriteAloneRacesWithTheRevocation: the primary falls silent at each step of its exclusion of the spare.
// Afterwards exactly one of the two must be able to serve.
func TestWriteAloneRacesWithTheRevocation(t *testing.T) {
	outcomes := map[bool]int{}
	for step := range 5 {
		perhaps(t, sealedVolume(), 1, func(s *stage) {
			primary, spare := s.volumeRoles()
			s.leadFrom(spare)
			s.volume.cuts++
			s.await(10, "the step is reached", s.when(stepReplicates, 0, step, func(*Host) { s.isolate(primary) }))
			s.pass(2.5)
			isRevoked := s.isRevoked(primary)()
			outcomes[isRevoked]++
			s.heal(primary)
			if isRevoked {
				s.awaitTakeover(1, spare)
			} else {
				s.awaitTakeover(3, primary)
			}
		})
	}
	if len(outcomes) != 2 {
		t.Errorf("the race had only one outcome: %v", outcomes)
	}
}

// TestTheSuccessorFailsBeforeItWrites: the rebooted primary was not alone, so the service waits for the spare.
func TestTheSuccessorFailsBeforeItWrites(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leadFrom(3)
		s.crash(primary)
		s.await(3, "the volume is revoked", func() bool { return s.volume.record.Primary == "" })
		s.crash(spare)
		s.boot(primary)
		s.neverPromoted(30, primary)
	})
}

// TestASealedVolumeOutlastsItsDaemons: neither an announced restart nor a prompt one after a kill costs a failover.
func TestASealedVolumeOutlastsItsDaemons(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leadFrom(spare)
		h := s.host(primary)
		isDisturbed := func() bool { return !h.gateIsOpen() || !s.servesVolume(primary) || s.isRevoked(primary)() }
		h.stopped = true
		h.daemonStep(event.Stopping{Restart: true})
		s.never(2, "a restart interrupts the service", isDisturbed)
		s.begin(primary)
		s.never(10, "a restart interrupts the service", isDisturbed)
		h.kill()
		h.start()
		s.never(10, "a kill interrupts the service", isDisturbed)
	})
}

// TestAVolumeLeavesARestartThatNeverEnds: the failover does not wait much longer than the gate stays open.
func TestAVolumeLeavesARestartThatNeverEnds(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leadFrom(spare)
		s.host(primary).stopped = true
		s.host(primary).daemonStep(event.Stopping{Restart: true})
		s.awaitTakeover(6, spare)
	})
}

// TestNoVolumeIsRevokedWithoutAWatchdog: one is configured, but the primary cannot arm it.
func TestNoVolumeIsRevokedWithoutAWatchdog(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leadFrom(spare)
		h := s.host(primary)
		h.dog.armed = false
		h.daemonStep(event.WatchdogState{Err: errors.New("no such device")})
		s.await(3, "the log knows that", func() bool { return s.member(primary).WatchdogTimeout == 0 })
		h.kill()
		s.never(15, "the volume is revoked", s.isRevoked(primary))
	})
}

// TestNoGateWithoutWatchdogs: with no_quorum = "freeze", the option must not cut the clients off.
func TestNoGateWithoutWatchdogs(t *testing.T) {
	world := sealedVolume()
	world.NoQuorum = "freeze"
	play(t, world, func(s *stage) {
		primary, _ := s.volumeRoles()
		s.isolate(primary)
		s.never(15, "the gate closes", func() bool { return !s.host(primary).gateIsOpen() })
		s.heal(primary)
	})
}

// TestASharedDiskPreventsTheSealing: the sealing protects only the volume, so the former instance of the
// service could write to other storage beside its successor.
func TestASharedDiskPreventsTheSealing(t *testing.T) {
	changes := map[string]func(*cluster.Config){
		"prerequisite": func(c *cluster.Config) {
			c.Orders = append(c.Orders, cluster.Order{ID: "service-after-r1", First: "r1", Then: volumeService})
		},
		"data": func(c *cluster.Config) {
			c.FindResource(volumeService).Meta = attributes("p-service-meta", "data", "/srv/data /mnt/nfs")
		},
		"mount": func(c *cluster.Config) {
			r := c.FindResource("r1")
			r.Agent, r.Params = cluster.MountAgent, attributes("r1-params", "device", "/dev/sdb", "directory", "/mnt", "fstype", "ext4")
			c.Colocations = append(c.Colocations, cluster.Colocation{ID: "r1-with-primary", Resource: "r1", With: "p", WithRole: "Promoted", Score: cluster.Infinity})
		},
	}
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			play(t, withService(sealedVolume()), func(s *stage) {
				primary, _ := s.volumeRoles()
				s.serveBeside(primary)
				s.reconfigure(change)
				s.waitsForTheWatchdog()
			})
		})
	}
}

// TestNoVolumeIsRevokedInMaintenance: the administrator has taken the service over.
func TestNoVolumeIsRevokedInMaintenance(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		s.reconfigure(func(c *cluster.Config) {
			r := c.FindResource(volumeService)
			r.Meta = append(r.Meta, attributes("unmanaged", "is-managed", "false")...)
		})
		s.waitsForTheWatchdog()
		s.pass(20)
		s.reconfigure(func(*cluster.Config) {})
	})
}

// TestALostSpareIsNotReset: it holds nothing that could be revoked, so it may return.
func TestALostSpareIsNotReset(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leadFrom(primary)
		boots := s.boots()
		s.host(spare).pause(2*time.Second, false)
		s.never(10, "the service is interrupted", func() bool { return !s.servesVolume(primary) || s.isRevoked(spare)() })
		s.noShots(boots, primary, spare)
	})
}

// TestSealingRespectsTheFenceLimit: another node is being fenced, and at most one may be.
func TestSealingRespectsTheFenceLimit(t *testing.T) {
	world := withBMC(sealedVolume())
	world.Nodes, world.Witness, world.FenceWait = 5, false, "0s"
	play(t, world, func(s *stage) {
		s.reconfigure(func(c *cluster.Config) {
			c.Options = append(c.Options, attributes("limit", "fencing-max-nodes", "1")...)
		})
		primary, spare := s.volumeRoles()
		s.leadFrom(spare)
		s.isolate(5)
		s.await(3, "its fencing begins", func() bool { return s.agreedState().OpenFencing(s.host(5).name) != nil })
		boots := s.boots()
		s.host(primary).pause(1500*time.Millisecond, false)
		s.never(3, "the volume is revoked", s.isRevoked(primary))
		s.noShots(boots, primary)
		s.heal(5)
	})
}

// TestSealedVolumeForecast: the forecast has no wait for the watchdog, unless the spare could not take over.
func TestSealedVolumeForecast(t *testing.T) {
	play(t, sealedVolume(), func(s *stage) {
		primary, spare := s.volumeRoles()
		outcome := s.forecast().WhatIf(report.Fault("node:" + s.host(primary).name))
		if e := outcome.On(volumeService); !slices.Equal(e.To, []string{s.host(spare).name}) || e.Outage > 4*time.Second {
			t.Errorf("%v: the forecast is %+v", s, e)
		}
		s.leaveSpareBehind(primary)
		if r := s.agreedState().CheckRevocable(volumeName, s.host(primary).name); r == nil || !strings.Contains(r.Text, "no current copy") {
			t.Errorf("%v: the reason is %v", s, r)
		}
	})
}

func TestSealedVolumeSeeds(t *testing.T) {
	for _, tiebreaker := range []bool{false, true} {
		summary := Many(1, tier.Pick(3, 10, 200), Options{Length: 3 * time.Minute, Volume: true, Revocation: true, Tiebreaker: tiebreaker}, nil)
		for _, r := range summary.Failures {
			t.Errorf("seed %d, tie-breaker %t: %v", r.Shape.Seed, tiebreaker, r.Breaches[0])
		}
		if summary.Stats["revoked while lost"] == 0 {
			t.Errorf("no volume was revoked: %v", summary.Stats)
		}
	}
}
