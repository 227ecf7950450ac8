package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
)

// A mirrored volume with real cores (SAFETY.md#volumes).

func volumePair() Shape { return withVolume(shape(2)) }

// volumeWithWitness has watchdogs, and no fence device.
func volumeWithWitness() Shape {
	s := withVolume(shape(3))
	s.Witness, s.Watchdog, s.Fencing = true, true, false
	return s
}

func volumeWithTiebreaker() Shape {
	s := volumePair()
	s.Tiebreaker, s.Watchdog, s.Fencing = true, true, false
	return s
}

// volumeRoles returns the numbers of the primary's host and of the spare's.
func (s *stage) volumeRoles() (primary, spare int) {
	primary = s.byName[s.volume.record.Primary].index + 1
	return primary, 3 - primary
}

// awaitWrite waits until a host completes a new write.
func (s *stage) awaitWrite(limit float64, n int) {
	s.t.Helper()
	since := s.now
	s.await(limit, s.host(n).name+" completes a write", func() bool {
		return s.volume.written > since && s.host(n).drbd().Status().Primary
	})
}

// neverPromoted checks that a host does not even begin a promotion.
func (s *stage) neverPromoted(long float64, n int) {
	s.t.Helper()
	begun := false
	s.onOperation = func(h *Host, op *event.Operation) { begun = begun || h == s.host(n) && op.Action == "promote" }
	s.never(long, s.host(n).name+" is promoted", func() bool { return begun })
	s.onOperation = nil
}

func (s *stage) changeVolume(n int, change volume.Change) event.Reply {
	change.Serial = s.volume.record.Serial
	return s.wish(n, event.Request{Commands: []cluster.Command{volumeCommand(change)}})
}

// leaveSpareBehind lets the primary write alone for as long as DRBD's link stays cut.
func (s *stage) leaveSpareBehind(primary int) {
	s.volume.cuts++
	s.pass(drbdTimeout.Seconds() + 1)
	s.awaitWrite(2, primary)
	s.await(volume.ConnectTime.Seconds()+1, "the primary gives up its attempt to connect", func() bool {
		return s.volume.record.Copies[primary-1].Alone
	})
}

func TestVolumeFailsOver(t *testing.T) {
	for _, world := range []Shape{volumePair(), volumeWithWitness(), volumeWithTiebreaker()} {
		play(t, world, func(s *stage) {
			primary, spare := s.volumeRoles()
			s.crash(primary)
			s.awaitWrite(20, spare)
		})
	}
}

func TestVolumeSwitchesOver(t *testing.T) {
	play(t, volumePair(), func(s *stage) {
		_, spare := s.volumeRoles()
		s.wish(spare, switchover(s.host(spare).name))
		s.awaitWrite(5, spare)
		s.await(2, "both copies are current", func() bool { return s.mirrors() == "" })
	})
}

// TestVolumeDoesNotWaitForTheSpare: with quorum, writes continue while the lost spare is not yet known
// to be off, and sooner than DRBD alone would give up on it.
func TestVolumeDoesNotWaitForTheSpare(t *testing.T) {
	slowDevice := volumeWithWitness()
	slowDevice.Watchdog, slowDevice.Fencing, slowDevice.FenceTime = false, true, 10*time.Second
	for _, world := range []Shape{volumeWithWitness(), slowDevice} {
		play(t, world, func(s *stage) {
			primary, spare := s.volumeRoles()
			s.wish(primary, event.Request{Transfer: &s.host(primary).name})
			s.pass(2)
			s.isolate(spare)
			s.pass(0.1)
			s.awaitWrite(drbdTimeout.Seconds()-0.5, primary)
			if state := s.member(spare).State; state != cluster.NodeLost {
				t.Errorf("%v: the spare is %s when the writes continue", s, state)
			}
		})
	}
}

// TestStaleVolumeCopyIsNotPromoted: the spare is the last node, and still gets no promotion. The copy
// that was alone serves again after its boot, although DRBD still cannot connect.
func TestStaleVolumeCopyIsNotPromoted(t *testing.T) {
	play(t, volumeWithWitness(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leaveSpareBehind(primary)
		s.crash(primary)
		s.neverPromoted(30, spare)
		s.boot(primary)
		s.awaitWrite(10, primary)
	})
}

// TestVolumeForecast: the forecast counts on the spare only while its copy is current.
func TestVolumeForecast(t *testing.T) {
	play(t, volumeWithWitness(), func(s *stage) {
		primary, spare := s.volumeRoles()
		successors := func() []string {
			outcome := s.forecast().WhatIf(report.Fault("node:" + s.host(primary).name))
			return outcome.On("p").To
		}
		if got := successors(); !slices.Equal(got, []string{s.host(spare).name}) {
			t.Errorf("%v: a whole mirror would be served by %v", s, got)
		}
		s.leaveSpareBehind(primary)
		if got := successors(); len(got) > 0 {
			t.Errorf("%v: a stale copy would be served by %v", s, got)
		}
	})
}

// TestVolumeBacksOff: the daemons reach each other, but DRBD does not connect. During each attempt the
// primary would not survive a reboot, so the attempts become rare.
func TestVolumeBacksOff(t *testing.T) {
	play(t, volumePair(), func(s *stage) {
		primary, _ := s.volumeRoles()
		s.leaveSpareBehind(primary)
		s.pass(120)
		secondsAlone := 0
		for range 120 {
			s.awaitWrite(0.5, primary)
			s.pass(1)
			if s.volume.record.Copies[primary-1].Alone {
				secondsAlone++
			}
		}
		if secondsAlone < 80 || secondsAlone > 100 {
			t.Errorf("%v: the primary is alone for %d of 120 s, want 30 of every 40", s, secondsAlone)
		}
	})
}

func TestVolumeLeavesAFailedDisk(t *testing.T) {
	play(t, volumePair(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.host(primary).failVolumeDisk(time.Hour)
		s.awaitWrite(5, spare)
	})
}

// reportDisk commits what a node's probe has found of its backing disk.
func (s *stage) reportDisk(n int, found cluster.VolumeReport) {
	reports := map[string]cluster.VolumeReport{volumeName: found}
	s.wish(n, event.Request{Commands: cluster.SetVolumeReports(s.member(n), reports)})
}

// TestVolumeLeavesAHungDisk: the primary is fenced without a stop, but only for a copy that can serve,
// and not for a disk that is only slow. The other host's disk hangs on the same day, and that host is fenced too.
func TestVolumeLeavesAHungDisk(t *testing.T) {
	for _, world := range []Shape{volumePair(), volumeWithWitness(), volumeWithTiebreaker()} {
		play(t, world, func(s *stage) {
			for range 2 {
				primary, spare := s.volumeRoles()
				boots := s.boots()
				s.reportDisk(spare, cluster.VolumeReport{DiskWrites: true})
				s.reportDisk(primary, cluster.VolumeReport{DiskIsSlow: true})
				s.pass(10)
				s.noShots(boots, primary, spare)

				s.reportDisk(spare, cluster.VolumeReport{DiskIsSlow: true, DiskWrites: true})
				s.reportDisk(primary, cluster.VolumeReport{DiskIsSlow: true, DiskHangs: true})
				s.pass(30)
				s.noShots(boots, primary, spare)

				s.reportDisk(spare, cluster.VolumeReport{}) // It is idle, and has no room for a test write.
				s.pass(30)
				s.noShots(boots, primary, spare)

				s.reportDisk(spare, cluster.VolumeReport{DiskWrites: true})
				s.awaitWrite(30, spare)
				s.await(120, "the cluster has recovered", s.isWell)
			}
		})
	}
}

// TestFailedProbeOnASlowClock: only a probe finds the detached disk, on a host whose clock is behind by
// more than the failure timeout.
func TestFailedProbeOnASlowClock(t *testing.T) {
	play(t, volumePair(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.wish(primary, event.Request{Transfer: &s.host(primary).name})
		s.pass(2)
		s.host(spare).wallSkew -= time.Hour
		device := s.host(spare).drbd()
		device.LoseDisk()
		probes := 0
		s.onOperation = func(h *Host, op *event.Operation) {
			if h == s.host(spare) && op.Name == volumeName && op.Action == "monitor" && op.Interval == 0 {
				probes++
			}
		}
		s.wish(primary, event.Request{Refresh: &cluster.HistoryForget{}})
		s.await(5, "the disk is attached again", func() bool { return device.Status().Disk != volume.Diskless })
		if probes > 2 {
			t.Errorf("%v: the recovery has waited for %d probes", s, probes)
		}
	})
}

// TestVolumeOutlastsItsDaemons: a restart of a daemon does not disconnect DRBD, and a new daemon resumes
// the writes whose handler was killed.
func TestVolumeOutlastsItsDaemons(t *testing.T) {
	play(t, volumeWithWitness(), func(s *stage) {
		primary, spare := s.volumeRoles()
		serial := s.volume.record.Serial
		for _, n := range []int{spare, primary} {
			s.host(n).kill()
			s.host(n).start()
			s.never(5, "the record changes", func() bool { return s.volume.record.Serial != serial })
		}

		device := s.host(primary).drbd()
		s.host(primary).kill()
		s.volume.cuts++
		s.volume.BreakSession()
		s.await(0.5, "the handler waits", func() bool { return device.Status().HandlerWaits })
		device.KillHandler()
		s.host(primary).start()
		s.awaitWrite(5, primary)
	})
}

// TestVolumeAfterABlackout: one host of a whole mirror cannot know that it has every write.
func TestVolumeAfterABlackout(t *testing.T) {
	play(t, volumeWithWitness(), func(s *stage) {
		primary, _ := s.volumeRoles()
		s.crash(1, 2, 3)
		s.boot(primary, 3)
		s.neverPromoted(40, primary)
	})
}

// TestVolumeAcceptsALoss: the former primary stays detached with its newer writes, until it is rebuilt.
func TestVolumeAcceptsALoss(t *testing.T) {
	play(t, volumeWithWitness(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.leaveSpareBehind(primary)
		accept := volume.Change{Kind: volume.AcceptLoss, Node: s.host(spare).name}
		s.crash(primary)
		s.await(5, "the primary is lost", func() bool { return s.member(primary).State == cluster.NodeLost })
		s.refused(s.changeVolume(spare, accept), cluster.RefusedUnsafe, "a loss beside a primary that may be running")

		s.await(30, "the primary is off", func() bool { return s.volume.record.Primary == "" })
		s.host(spare).drbd().Forgive()
		if reply := s.changeVolume(spare, accept); reply.Err != nil {
			t.Fatalf("%v: %v", s, reply.Err)
		}
		s.awaitWrite(5, spare)

		former := s.host(primary).drbd()
		s.volume.cuts = 0
		s.boot(primary)
		s.never(20, "the former primary attaches its disk", func() bool { return former.Status().Exists })
		former.Overwrite("third")
		if reply := s.changeVolume(spare, volume.Change{Kind: volume.Rebuild, Node: former.Name, ID: "third"}); reply.Err != nil {
			t.Fatalf("%v: %v", s, reply.Err)
		}
		s.await(10, "the mirror is whole", func() bool { return s.mirrors() == "" })
	})
}

// TestVolumeAfterForcedQuorum: the spare's log lacks the primary's WriteAlone.
func TestVolumeAfterForcedQuorum(t *testing.T) {
	world := volumeWithWitness()
	world.Watchdog, world.NoQuorum = false, "freeze"
	play(t, world, func(s *stage) {
		primary, spare := s.volumeRoles()
		s.isolate(spare)
		s.leaveSpareBehind(primary)
		s.crash(primary, 3)
		s.pass(5)
		s.force(spare)
		s.await(30, "the spare leads", func() bool { return s.leader() == spare })
		s.pass(15)
		s.heal(spare)
		for _, n := range []int{primary, 3} {
			s.startAfresh(n)
		}
	})
}

// TestVolumePrimaryContinuesAfterForcedQuorum: a pair whose fence device has failed.
func TestVolumePrimaryContinuesAfterForcedQuorum(t *testing.T) {
	world := volumePair()
	world.Fencing, world.NoQuorum = false, "freeze"
	play(t, world, func(s *stage) {
		primary, spare := s.volumeRoles()
		s.crash(spare)
		s.pass(10)
		frozen := s.volume.Acknowledged()
		s.never(5, "a write completes without quorum", func() bool { return s.volume.Acknowledged() > frozen })
		s.force(primary)
		s.awaitWrite(10, primary)
	})
}

// TestUncommittedWriteAlone: the primary appends its WriteAlone as the leader, and is fenced before that
// is committed. Its peer serves, and dies. The former primary then boots, and forced quorum commits the
// rest of its log.
func TestUncommittedWriteAlone(t *testing.T) {
	play(t, volumePair(), func(s *stage) {
		primary, spare := s.volumeRoles()
		s.wish(primary, event.Request{Transfer: &s.host(primary).name})
		s.pass(2)
		s.isolate(primary)
		s.volume.BreakSession()
		s.pass(0.4)
		s.crash(primary)
		s.awaitWrite(20, spare)
		s.crash(spare)
		s.heal(primary)
		s.boot(primary)
		s.pass(10)
		s.force(primary)
		s.await(60, "the former primary leads", func() bool { return s.alone(primary) })
		s.pass(15)
		s.startAfresh(spare)
	})
}

func TestVolumeSeeds(t *testing.T) {
	for _, tiebreaker := range []bool{false, true} {
		summary := Many(1, tier.Pick(4, 20, 200), Options{Length: 3 * time.Minute, Volume: true, Tiebreaker: tiebreaker}, nil)
		for _, r := range summary.Failures {
			t.Errorf("seed %d, tie-breaker %t: %v", r.Shape.Seed, tiebreaker, r.Breaches[0])
		}
		if summary.Stats["volume release-handler"] == 0 || summary.Stats["volume primary"] <= summary.Seeds {
			t.Errorf("hardly anything happened: %v", summary.Stats)
		}
	}
}
