package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// TestTheFitterOfTwoSurvives without any configured delay, whichever of them leads, and however
// long the device takes.
func TestTheFitterOfTwoSurvives(t *testing.T) {
	unplug := func(s *stage, n int) { s.World.begin(Fault{Kind: "carrier", Host: n - 1, Link: -1, For: time.Hour}) }
	cutOff := func(s *stage, n int) { s.World.begin(Fault{Kind: "isolate", Host: n - 1, For: time.Hour}) }
	split := func(s *stage) { s.shape.SplitLAN = true; s.cut(1, 2, 1) }
	for _, x := range []struct {
		name  string
		fault func(s *stage, serving, idle int) (survivor int)
	}{
		{"the idle host's cable is pulled", func(s *stage, serving, idle int) int { unplug(s, idle); return serving }},
		{"the serving host's cable is pulled", func(s *stage, serving, idle int) int { unplug(s, serving); return idle }},
		{"the idle host loses the gateway", func(s *stage, serving, idle int) int { cutOff(s, idle); return serving }},
		{"the serving host loses the gateway", func(s *stage, serving, idle int) int { cutOff(s, serving); return idle }},
		{"a firewall parts them", func(s *stage, serving, _ int) int { s.cut(1, 2, 1); return serving }},
		{"the network splits while a change waits", func(s *stage, serving, _ int) int { split(s); return serving }},
		{"the network splits, with a gateway on each side", func(s *stage, _, idle int) int {
			s.clock.stop = true
			s.pass(3)
			split(s)
			return idle
		}},
		{"the idle host is deaf", func(s *stage, serving, idle int) int { s.oneWay(serving, idle, 1); return serving }},
		{"the idle host is mute", func(s *stage, serving, idle int) int { s.oneWay(idle, serving, 1); return serving }},
		{"both lose the carrier", func(s *stage, serving, idle int) int { unplug(s, idle); unplug(s, serving); return serving }},
		{"the serving host hangs", func(s *stage, serving, idle int) int { s.host(serving).pause(time.Hour, true); return idle }},
	} {
		for _, takes := range []time.Duration{20 * time.Millisecond, 5 * time.Second} {
			for serving := 1; serving <= 2; serving++ {
				t.Run(fmt.Sprintf("%s, n%d serves, device %v", x.name, serving, takes), func(t *testing.T) {
					t.Parallel()
					world := oneService(2)
					world.FenceTime, world.Gateway = takes, true
					perhaps(t, world, 1, func(s *stage) {
						s.wish(1, moveTo(s.host(serving).name))
						s.await(20, "r1 is in its place", func() bool { return s.runs("r1") == serving })
						s.pass(12)
						survivor := x.fault(s, serving, 3-serving)
						limit := 3.5 + 4*takes.Seconds()
						if x.name == "both lose the carrier" {
							limit += 40
						}
						s.await(limit, "the fitter one serves alone", func() bool { return s.alone(survivor) && s.owns(survivor) })
						s.pass(20)
						s.noShots([]int{1, 1}, survivor)
					})
				})
			}
		}
	}
}

// TestAReloadWaitsForTheRace: the serving node is told to restart its daemon before its call of
// the fence device, or during it.
func TestAReloadWaitsForTheRace(t *testing.T) {
	for _, after := range []float64{2.5, 7.5} {
		t.Run(fmt.Sprint(after, " s after the cut"), func(t *testing.T) {
			world := oneService(2)
			world.FenceTime = 5 * time.Second
			perhaps(t, world, 2, func(s *stage) {
				serving := s.owner()
				before := s.host(serving).daemonSelf()
				s.cut(1, 2, 1)
				s.pass(after)
				s.host(serving).daemonStep(event.Stopping{Restart: true})
				s.await(30, "the new daemon serves alone", func() bool {
					return s.alone(serving) && s.owns(serving) && s.host(serving).daemonSelf().Counter > before.Counter
				})
				s.noShots([]int{1, 1}, serving)
			})
		})
	}
}

// TestARestartedDaemonFencesItsPeer: the serving host fails while the idle one restarts its daemon.
func TestARestartedDaemonFencesItsPeer(t *testing.T) {
	for fault, limit := range map[string]float64{"crash": 15, "suspend": 70} {
		t.Run(fault, func(t *testing.T) {
			perhaps(t, oneService(2), 2, func(s *stage) {
				serving := s.owner()
				idle := s.next(serving)
				s.host(idle).daemonStep(event.Stopping{Restart: true})
				s.await(5, "the daemon has ended", s.ended(idle))
				s.World.begin(Fault{Kind: fault, Host: serving - 1, For: 90 * time.Second})
				s.await(limit, "the new daemon serves alone", func() bool { return s.alone(idle) && s.owns(idle) })
			})
		})
	}
}

// TestAPairFailsOverAfterASnapshot: a daemon that restarts from a snapshot does not know at which
// entry the voters changed. Its peer dies at once, or later.
func TestAPairFailsOverAfterASnapshot(t *testing.T) {
	for name, reboots := range map[string]bool{"restart": false, "boot": true} {
		t.Run(name, func(t *testing.T) {
			perhaps(t, oneService(2), 1, func(s *stage) {
				for s.agreedState().Index < 2100 {
					s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Event: &cluster.Event{Kind: "node"}}}})
				}
				s.pass(2)
				serving := s.owner()
				idle := s.next(serving)
				if reboots { // too quickly to be fenced, and with nothing stored that still counts
					s.crash(idle)
					s.boot(idle)
					s.pass(30)
				} else {
					s.host(idle).daemonStep(event.Stopping{Restart: true})
					s.await(5, "the daemon has ended", s.ended(idle))
				}
				s.crash(serving)
				s.await(15, "the other serves alone", func() bool { return s.alone(idle) && s.owns(idle) })
			})
		})
	}
}

// TestAPartitionDuringAReload: the peer waits for the daemon, and then fences at once.
func TestAPartitionDuringAReload(t *testing.T) {
	perhaps(t, oneService(2), 4, func(s *stage) {
		serving := s.owner()
		idle := s.next(serving)
		s.host(serving).daemonStep(event.Stopping{Restart: true})
		s.await(5, "the daemon has ended", s.ended(serving))
		s.pass(0.01)
		s.cut(1, 2, 1)
		s.await(60, "the peer serves alone", func() bool { return s.alone(idle) && s.owns(idle) })
		s.pass(20)
		s.noShots([]int{1, 1}, idle)
		s.cut(1, 2, -1)
	})
}

// TestADeathIsSeenBeforeTheFirstMonitor: contact ends during a start, so no monitor is ordered.
func TestADeathIsSeenBeforeTheFirstMonitor(t *testing.T) {
	play(t, noFencing(oneService(2)), func(s *stage) {
		target := s.next(s.runs("r1"))
		h := s.host(target)
		s.holdNext("start", h)
		s.wish(target, moveTo(h.name))
		s.await(10, "the start begins", func() bool { return h.running("start") != nil })
		s.cut(1, 2, 1)
		s.pass(3)
		s.release(h, "start")
		s.pass(3)
		h.agents.dieSilently("r1")
		s.pass(30) // status is compared with the world
		s.cut(1, 2, -1)
	})
}

// TestNothingStartsOnWhatDiedWithoutQuorum: the first member of a group has no monitor yet, and
// only its node knows that it has died.
func TestNothingStartsOnWhatDiedWithoutQuorum(t *testing.T) {
	world := noFencing(shape(2))
	world.Resources = 0
	play(t, world, func(s *stage) {
		h := s.host(s.next(s.runs("g1")))
		s.holdNext("start", h)
		s.wish(1, event.Request{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "g", Node: h.name}}}})
		s.await(10, "the start begins", func() bool { return h.running("start") != nil })
		s.cut(1, 2, 1)
		s.pass(3)
		s.release(h, "start")
		s.pass(25) // the held start has no late effect any more
		h.agents.dieSilently("g1")
		s.pass(30)
		var steps []string
		s.onOperation = func(_ *Host, op *event.Operation) {
			if op.Action != "monitor" {
				steps = append(steps, op.Action+" "+op.Name)
			}
		}
		s.cut(1, 2, -1)
		s.await(30, "the group runs", s.served)
		if want := []string{"stop g1", "start g1", "start g2"}; !slices.Equal(steps, want) {
			t.Errorf("%v: %v, want %v", s, steps, want)
		}
	})
}

// TestADeathIsSeenAfterARestartWithoutQuorum: the monitors have ended with the former daemon.
func TestADeathIsSeenAfterARestartWithoutQuorum(t *testing.T) {
	play(t, noFencing(oneService(2)), func(s *stage) {
		n := s.runs("r1")
		s.cut(1, 2, 1)
		s.pass(3)
		s.restart(n, time.Second)
		s.pass(25)
		s.host(n).agents.dieSilently("r1")
		s.pass(30) // status is compared with the world
		s.cut(1, 2, -1)
	})
}

// TestABootedNodeOfTwoWaits: its peer has continued alone, acknowledged writes, and lost power.
func TestABootedNodeOfTwoWaits(t *testing.T) {
	perhaps(t, oneService(2), 2, func(s *stage) {
		s.crash(1)
		s.await(30, "the other continues alone", func() bool { return s.alone(2) && s.owns(2) })
		s.pass(5)
		s.crash(2)
		s.boot(1)
		s.never(90, "the stale node leads", func() bool { return s.leader() == 1 })
	})
}

// TestAStopReplacesADelayedReload: the daemon stops its services, and does not restart.
func TestAStopReplacesADelayedReload(t *testing.T) {
	perhaps(t, oneService(2), 2, func(s *stage) {
		serving := s.owner()
		s.devices[0].fails = s.now + 60*time.Second
		s.cut(1, 2, 1)
		s.pass(2.5)
		s.host(serving).daemonStep(event.Stopping{Restart: true})
		s.pass(1)
		s.leave(serving)
		s.await(30, "the daemon has ended", s.ended(serving))
		if s.owns(serving) {
			s.t.Errorf("%v: the daemon has left its service running", s)
		}
		s.cut(1, 2, -1)
	})
}

// TestAPairWaitsForAnIdleHostThatIsAway: such a host does not race, so there is no hurry to fence it.
func TestAPairWaitsForAnIdleHostThatIsAway(t *testing.T) {
	for name, fault := range map[string]Fault{
		"paused with its kernel": {Kind: "suspend"}, "unplugged": {Kind: "carrier"}, "cut off": {Kind: "isolate"},
	} {
		t.Run(name, func(t *testing.T) {
			world := oneService(2)
			world.FenceTime, world.Gateway = 20*time.Millisecond, true
			perhaps(t, world, 4, func(s *stage) {
				s.pass(12)
				s.clock.stop = true // two voters would need the silent one for each write
				fault.Host, fault.Link, fault.For = 2-s.owner(), -1, 20*time.Second
				s.harmless(func() { s.World.begin(fault) })
			})
		})
	}
}

// A service that is down is a reason to hurry only if a plan would start it.
func TestADependentOfAStoppedServiceHurriesNoFencing(t *testing.T) {
	world := oneService(2)
	world.Resources, world.FenceTime, world.Gateway = 3, 20*time.Millisecond, true
	for owner := 1; owner <= 2; owner++ { // the leader, and the follower
		play(t, world, func(s *stage) {
			config := s.shape.config()
			config.Orders = []cluster.Order{{ID: "o", First: "r2", Then: "r3", Kind: "Mandatory"}}
			config.Locations = append(config.Locations, cluster.Location{ID: "l", Resource: "r1", Node: s.host(owner).name, Score: "100"})
			config.FindResource("r2").Meta = attributes("stop", "target-role", "Stopped")
			s.wish(1, apply(config))
			s.pass(12)
			s.clock.stop = true
			s.pass(2)
			s.World.begin(Fault{Kind: "suspend", Host: 2 - owner, Link: -1, For: 10 * time.Second})
			s.never(15, "the idle host is fenced", func() bool { return s.stats["fence device called"] > 0 })
			s.wish(1, apply(s.shape.config()))
		})
	}
}

// Only the state tells the follower that a start is due: the leader is lost before it has sent that.
func TestAStartThatIsDueHurriesTheFencing(t *testing.T) {
	world := oneService(2)
	world.Resources, world.FenceTime, world.Gateway = 2, 20*time.Millisecond, true
	play(t, world, func(s *stage) {
		leader := s.leader()
		follower := s.host(s.next(leader))
		withRole := func(role string) event.Request {
			config := s.shape.config()
			config.Locations = append(config.Locations, cluster.Location{ID: "l", Resource: "r2", Node: follower.name, Score: "100"})
			config.FindResource("r1").Meta = attributes("role", "target-role", role)
			return apply(config)
		}
		s.wish(leader, withRole("Stopped"))
		s.clock.stop = true
		s.pass(12)
		s.ask(s.host(leader), withRole("Started"))
		s.until(time.Second, 100*time.Microsecond, func() bool { return !follower.daemon.state.Agreed().ServiceOf("r1").Stopped })
		s.World.begin(Fault{Kind: "suspend", Host: leader - 1, Link: -1, For: time.Minute})
		s.never(0.5, "r1 starts without the leader", s.served)
		s.await(12, "r1 runs", s.served)
	})
}

// TestAPairSitsOutASwitchReboot: a host without carrier gains nothing by fencing.
func TestAPairSitsOutASwitchReboot(t *testing.T) {
	world := oneService(2)
	world.FenceTime = 20 * time.Millisecond
	play(t, world, func(s *stage) {
		s.harmless(func() {
			s.World.begin(Fault{Kind: "carrier", Host: 0, Link: -1, For: 20 * time.Second})
			s.World.begin(Fault{Kind: "carrier", Host: 1, Link: -1, For: 23 * time.Second})
		})
	})
}

// recorded returns the fencings in the history that a host has called for.
func (s *stage) recorded(caller int) []cluster.Fencing {
	return slices.DeleteFunc(slices.Clone(s.agreedState().Fencings), func(f cluster.Fencing) bool { return f.Caller != s.host(caller).name })
}

// TestACallEndsWhenThePeerIsBack: calls that hang with the network must not reset a host after it
// has healed. They are shown while they are open, and are in the history afterwards.
func TestACallEndsWhenThePeerIsBack(t *testing.T) {
	play(t, oneService(2), func(s *stage) {
		serving := s.runs("r1")
		s.shape.FenceTime, s.devices[0].fails = time.Hour, s.now+time.Hour
		s.cut(1, 2, 1)
		s.await(15, "both call", func() bool { return len(s.host(1).calls) > 0 && len(s.host(2).calls) > 0 })
		s.pass(1)
		if calls := s.host(serving).daemon.local.Calls; len(calls) != 1 || !calls[0].Open() {
			t.Errorf("%v: the open call is shown as %+v", s, calls)
		}
		s.cut(1, 2, -1)
		s.await(1, "the calls end", func() bool { return len(s.host(1).calls)+len(s.host(2).calls) == 0 })
		s.await(5, "both are recorded", func() bool { return s.leader() > 0 && len(s.recorded(1)) == 1 && len(s.recorded(2)) == 1 })
		if f := s.recorded(serving)[0]; f.Result != cluster.FencingFailed || !strings.Contains(f.Error, "reachable again") {
			t.Errorf("%v: recorded %+v", s, f)
		}
		s.shape.FenceTime = 5 * time.Second
		s.harmless(func() {})
	})
}

// TestEarlierFencingsDelayNoFailover: the owner has returned from a fencing that failed, and crashes
// soon afterwards.
func TestEarlierFencingsDelayNoFailover(t *testing.T) {
	failing := func(s *stage, leave, come func()) {
		s.devices[0].fails = s.now + time.Hour
		leave()
		s.pass(100)
		calling := func() bool { return slices.ContainsFunc(s.hosts, func(h *Host) bool { return len(h.calls) > 0 }) }
		s.await(90, "a call is under way", calling)
		s.await(90, "it has failed", func() bool { return !calling() })
		s.pass(10)
		come()
		s.devices[0].fails = 0
	}
	for _, x := range []struct {
		name    string
		nodes   int
		earlier func(s *stage, owner int)
	}{
		{"a partition of two", 2, func(s *stage, owner int) { failing(s, func() { s.isolate(owner) }, func() { s.heal(owner) }) }},
		{"a crash among three", 3, func(s *stage, owner int) { failing(s, func() { s.crash(owner) }, func() { s.boot(owner) }) }},
	} {
		t.Run(x.name, func(t *testing.T) {
			world := oneService(x.nodes)
			world.FenceTime = 5 * time.Second
			perhaps(t, world, 3, func(s *stage) {
				owner := s.owner()
				x.earlier(s, owner)
				s.await(60, "all have a vote", func() bool { return s.served() && s.voters() == x.nodes && s.member(owner).State == cluster.NodeOnline })
				s.wish(s.leader(), moveTo(s.host(owner).name))
				s.await(20, "it serves again", func() bool { return s.owns(owner) })
				s.pass(1)
				s.crash(owner)
				s.await(11, "another node serves", s.served)
			})
		})
	}
}

// TestCallsAreRecordedAfterBothHaveRebooted, and so is the call of the one that lost the race.
func TestCallsAreRecordedAfterBothHaveRebooted(t *testing.T) {
	for _, both := range []bool{true, false} {
		t.Run(fmt.Sprint("both are reset: ", both), func(t *testing.T) {
			play(t, oneService(2), func(s *stage) {
				s.shape.FenceTime, s.devices[0].fails = time.Hour, s.now+time.Hour
				s.cut(1, 2, 1)
				s.await(15, "both call", func() bool { return len(s.host(1).calls) > 0 && len(s.host(2).calls) > 0 })
				s.shape.FenceTime, s.devices[0].fails = time.Second, 0
				if s.crash(2); both {
					s.crash(1)
				} else {
					s.await(60, "n1 goes on alone", func() bool { return s.alone(1) })
				}
				s.cut(1, 2, -1)
				s.boot(1, 2)
				s.await(60, "both are recorded", func() bool { return s.well() == "" && len(s.recorded(1)) > 0 && len(s.recorded(2)) == 1 })
				s.await(5, "the records are dropped", func() bool {
					return len(s.host(1).disk.stored.Identity.Calls)+len(s.host(2).disk.stored.Identity.Calls) == 0
				})
			})
		})
	}
}

// TestThePeerDiesWhileItLeaves, at each step of the change that takes its vote. The other one keeps
// its services, and goes on.
func TestThePeerDiesWhileItLeaves(t *testing.T) {
	for k, sprang := 0, true; sprang; k++ {
		perhaps(t, oneService(2), 1, func(s *stage) {
			stays := s.runs("r1")
			stopped := false
			s.onOperation = func(_ *Host, op *event.Operation) { stopped = stopped || op.Name == "r1" && op.Action == "stop" }
			sprung := s.when("", 0, k, func(*Host) { s.crash(3 - stays) })
			s.leave(3 - stays)
			s.pass(60)
			if sprang = sprung(); stopped || !s.alone(stays) {
				t.Errorf("%v: after a death at step %d, r1 was stopped: %t; n%d goes on alone: %t", s, k, stopped, stays, s.alone(stays))
			}
			s.traps = nil
		})
	}
}

// TestARequestedFencingTeachesTheDeviceTime, also if the device answers only when the leader has
// lost its majority. A wrong time would delay the next failover.
func TestARequestedFencingTeachesTheDeviceTime(t *testing.T) {
	perhaps(t, oneService(2), 4, func(s *stage) {
		s.pass(40)
		l := s.leader()
		s.wish(l, event.Request{Fence: &event.FenceRequest{Node: s.host(3 - l).name}})
		s.await(20, "it is fenced", func() bool { return s.leader() == l && s.member(3-l).State == cluster.NodeFenced })
		if proof := s.agreedState().Chronicle.Node(s.host(3 - l).name).Fenced; proof == nil || proof.Took > 8*time.Second {
			t.Errorf("%v: proven: %+v", s, proof)
		}
	})
}

// TestALeaderDiesDuringARestart: the new daemon never hears the old leader, and as the next leader
// it would give that one the time for a restart.
func TestALeaderDiesDuringARestart(t *testing.T) {
	for _, offset := range []int{0, 1} {
		play(t, shape(3), func(s *stage) {
			leader := s.leader()
			restarting := (leader+offset)%3 + 1
			s.restart(restarting, time.Second)
			s.crash(leader)
			s.await(8, "the old leader is off", func() bool { return s.leader() > 0 && s.member(leader).Off() })
			s.boot(leader)
		})
	}
}

// TestADeathWithoutQuorumIsAnOutageFromThenOn, whether its monitor has found it, or a check of a
// daemon that has restarted since.
func TestADeathWithoutQuorumIsAnOutageFromThenOn(t *testing.T) {
	for name, restart := range map[string]bool{"monitor": false, "check": true} {
		t.Run(name, func(t *testing.T) {
			play(t, noFencing(oneService(2)), func(s *stage) {
				n := s.runs("r1")
				s.cut(1, 2, 1)
				if s.pass(3); restart {
					s.restart(n, time.Second)
				}
				s.pass(5)
				s.host(n).agents.die("r1")
				s.pass(30)
				s.cut(1, 2, -1)
				s.await(30, "it runs again", s.served)
				s.pass(2)
				state := s.agreedState()
				spans := state.Chronicle.Service(state.Agreed().ServiceOf("r1")).Spans
				i := slices.IndexFunc(spans, func(x cluster.Span) bool { return x.State == cluster.SpanUnplanned })
				if i < 0 || spans[len(spans)-1].From.Sub(spans[i].From) < 29*time.Second {
					t.Errorf("%v: %+v", s, spans)
				}
				if !slices.ContainsFunc(state.Events, func(e cluster.Event) bool { return e.Resource == "r1" && e.Severity == "warning" }) {
					t.Errorf("%v: no warning", s)
				}
			})
		})
	}
}

// TestADelayedReloadKeepsWhatHappenedMeanwhile: the peer returns, and the results are committed first.
func TestADelayedReloadKeepsWhatHappenedMeanwhile(t *testing.T) {
	play(t, oneService(2), func(s *stage) {
		h := s.host(s.runs("r1"))
		life := h.life
		s.devices[0].fails = s.now + time.Hour
		s.cut(1, 2, 1)
		s.pass(3)
		h.daemonStep(event.Stopping{Restart: true})
		s.pass(3)
		h.agents.die("r1")
		s.pass(20)
		s.cut(1, 2, -1)
		s.await(60, "the next daemon runs, and so does the service", func() bool { return h.life != life && s.leader() > 0 && s.served() })
		if !slices.ContainsFunc(s.agreedState().Events, func(e cluster.Event) bool { return e.Resource == "r1" && e.Details[cluster.OfOperation] == "monitor" }) {
			t.Errorf("%v: the failed monitor is not in the log", s)
		}
	})
}
