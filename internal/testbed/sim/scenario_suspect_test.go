package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
)

// oneService is a cluster in which all hosts but one are idle, with a fence device like a BMC.
func oneService(nodes int) Shape {
	s := shape(nodes)
	s.Resources, s.Group, s.FenceTime = 1, 0, 5*time.Second
	return s
}

// harmless plays a script during which nothing may be fenced or stopped.
func (s *stage) harmless(script func()) {
	s.ridesOut = true
	script()
	s.pass(45)
	s.ridesOut = false
	if why := s.well(); why != "" {
		s.t.Errorf("%v: %s", s, why)
	}
}

// next returns the host after n.
func (s *stage) next(n int) int { return n%len(s.hosts) + 1 }

// eventsOf returns the texts of a node's events from a number on.
func (s *stage) eventsOf(n int, from uint64) (texts []string) {
	for _, e := range s.agreedState().Events {
		if e.Number >= from && e.Node == s.host(n).name && e.Kind == "node" {
			texts = append(texts, e.Text)
		}
	}
	return texts
}

// TestRideOut runs seeds of only the faults that must cost nothing.
func TestRideOut(t *testing.T) {
	seeds := 40
	if tier.IsQuick() {
		seeds = 4
	}
	s := Many(1, seeds, Options{Length: 4 * time.Minute, RideOut: true}, nil)
	for _, r := range s.Failures {
		t.Errorf("seed %d: %v (see it: ha sim --ride-out --seed %[1]d --minutes 4 --trace)", r.Shape.Seed, r.Breaches[0])
	}
	for _, f := range rideOutKinds {
		if s.Stats["fault "+f.Kind] == 0 && !tier.IsQuick() {
			t.Errorf("no seed had the fault %q", f.Kind)
		}
	}
}

// TestASuspectReturns: a short pause of the serving host, and a long one of an idle host, cost
// nothing. The service stays where an administrator has moved it, against its preference.
func TestASuspectReturns(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			play(t, oneService(nodes), func(s *stage) {
				s.clock.stop = true // two voters would need the silent one for each write
				home := s.runs("r1")
				s.configure(func(c *cluster.Config) {
					c.Locations = append(c.Locations, cluster.Location{ID: "home", Resource: "r1", Node: s.host(home).name, Score: "100"})
				})
				n := s.next(home)
				s.wish(n, moveTo(s.host(n).name))
				s.await(20, "r1 has moved", func() bool { return s.runs("r1") == n })
				s.pass(5)
				from := s.agreedState().NextEvent
				s.harmless(func() { s.host(n).pause(3500*time.Millisecond, false) })
				texts := strings.Join(s.eventsOf(n, from), "|")
				if !strings.Contains(texts, "did not run for 3.") || nodes > 2 && !strings.Contains(texts, "is back after") || strings.Contains(texts, "joining") {
					t.Errorf("%v: the events name no cause, or no return: %s", s, texts)
				}
				s.harmless(func() { s.host(home).pause(20*time.Second, false) })
			})
		})
	}
}

// TestWhatDependsOnASuspectKeepsRunning on a healthy host, also when that daemon restarts.
func TestWhatDependsOnASuspectKeepsRunning(t *testing.T) {
	world := oneService(3)
	world.Resources = 2
	play(t, world, func(s *stage) {
		s.configure(func(c *cluster.Config) {
			c.Orders = append(c.Orders, cluster.Order{ID: "o", First: "r1", Then: "r2", Kind: "Mandatory"})
		})
		n := s.next(s.runs("r2"))
		s.wish(n, moveTo(s.host(n).name))
		s.await(20, "they run apart", func() bool { return s.served() && s.runs("r1") == n && s.runs("r2") != n })
		s.pass(5)
		s.harmless(func() { s.host(n).pause(3*time.Second, false) })
		s.harmless(func() { s.restart(n, time.Second) })
	})
}

// TestAnIdleSuspectIsFencedWhenSomethingWaits, and without that when its time is over.
func TestAnIdleSuspectIsFencedWhenSomethingWaits(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		for _, waits := range []bool{false, true} {
			t.Run(fmt.Sprint(nodes, " nodes, a start waits: ", waits), func(t *testing.T) {
				play(t, oneService(nodes), func(s *stage) {
					s.clock.stop = true
					s.pass(3)
					owner := s.runs("r1")
					idle := s.host(s.next(owner))
					idle.pause(time.Minute, false)
					called := func() bool { return s.stats["fence device called"] > 0 }
					s.never(15, "an idle host is fenced early", called)
					if !waits {
						s.await(17, "it is fenced", called)
						return
					}
					s.host(owner).agents.die("r1")
					if nodes > 2 { // The restart needs nothing of it, but a service that it has not probed does.
						s.await(12, "r1 runs again", s.served)
						s.never(0.1, "it is fenced for that", called)
						config := s.shape.config()
						config.Resources = append(config.Resources, primitive("new"))
						s.wish(owner, apply(config))
					}
					s.await(12, "it is fenced", called) // the monitor's interval, and no more
					s.await(10, "r1 runs again", s.served)
				})
			})
		}
	}
}

// TestNoPowerEndsTheWait: a crash is not waited for, however slow the device is.
func TestNoPowerEndsTheWait(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		play(t, oneService(nodes), func(s *stage) {
			s.crash(s.runs("r1"))
			s.await(2.5, "the device is called", func() bool { return s.stats["fence device called"] > 0 })
		})
	}
}

// TestTheSwitchReboots: the leader does not blame a host for the time in which it heard nobody.
func TestTheSwitchReboots(t *testing.T) {
	world := oneService(3)
	world.FenceTime = 20 * time.Millisecond
	play(t, world, func(s *stage) {
		s.harmless(func() {
			owner := s.runs("r1")
			a, b := s.next(owner), s.next(s.next(owner))
			s.isolate(owner)
			s.cut(a, b, 1)
			s.pass(22)
			s.cut(a, b, -1)
			s.pass(3)
			s.heal(owner)
		})
	})
}

// TestWatchdogsGetNoGrace: where others count on the end of a lease, services stop with it, and
// the watchdog need not fire.
func TestWatchdogsGetNoGrace(t *testing.T) {
	play(t, watchdogs(patient(oneService(3))), func(s *stage) {
		n := s.runs("r1")
		s.isolate(n)
		s.await(30, "r1 runs elsewhere", func() bool { return s.runs("r1") != n && s.served() })
		if !s.host(n).power || s.host(n).boots > 1 {
			t.Errorf("%v: n%d kept r1 until its watchdog fired", s, n)
		}
		s.heal(n)
	})
}

// fencingOf waits until a device is called for the serving host, which is cut off and does not lead.
func (s *stage) fencingOf() (n int) {
	n = s.ownerFollows()
	s.pass(2)
	s.isolate(n)
	s.await(20, "the device is called", func() bool { return s.stats["fence device called"] > 0 })
	return n
}

// TestBackWithoutAFenceDevice: a host that could not be fenced stops its service and is taken back
// in the same boot. Its next loss is a new one.
func TestBackWithoutAFenceDevice(t *testing.T) {
	for _, policy := range []string{"stop", "freeze", "demote"} {
		t.Run(policy, func(t *testing.T) {
			world := oneService(3)
			world.NoQuorum, world.FenceTime, world.Clone = policy, 100*time.Millisecond, true
			play(t, world, func(s *stage) {
				s.devices[0].fails = s.now + time.Hour
				n := s.fencingOf()
				s.pass(2)
				stopped := false
				s.onOperation = func(h *Host, op *event.Operation) { stopped = stopped || op.Name == "r1" && op.Action == "stop" }
				s.heal(n)
				s.await(8, "all is well", func() bool { return stopped && s.well() == "" })
				s.pass(15)
				s.harmless(func() { s.host(s.runs("r1")).pause(2*time.Second, false) })
				s.harmless(func() { s.host(n).pause(2*time.Second, false) })
				s.noShots([]int{1, 1, 1}, 1, 2, 3)
			})
		})
	}
}

// TestNoReadmissionOnRequest: an administrator's fencing is not answered by the node's return.
func TestNoReadmissionOnRequest(t *testing.T) {
	play(t, oneService(3), func(s *stage) {
		n := s.owner()
		s.devices[0].fails = s.now + seconds(60)
		s.wish(s.leader(), event.Request{Fence: &event.FenceRequest{Node: s.host(n).name}})
		s.never(55, "it is taken back", func() bool { return s.member(n).State != cluster.NodeLost })
		s.await(120, "it is fenced", func() bool { return s.host(n).boots > 1 })
	})
}

// TestNoReadmissionDuringACall: the call could hit the host when it serves again.
func TestNoReadmissionDuringACall(t *testing.T) {
	world := oneService(3)
	world.FenceTime = 12 * time.Second
	perhaps(t, world, 4, func(s *stage) {
		n := s.fencingOf()
		s.heal(n)
		caller := s.host(s.leader())
		s.never(20, "it is readmitted during the call", func() bool {
			m := s.member(n)
			return len(caller.calls) > 0 && m.State != cluster.NodeLost && m.State != cluster.NodeFenced
		})
	})
}

// TestAHangingCallIsCancelled: a device that hangs does not keep the service down until its timeout.
func TestAHangingCallIsCancelled(t *testing.T) {
	world := oneService(3)
	world.FenceTime = 100 * time.Millisecond
	play(t, world, func(s *stage) {
		proof := s.next(s.leader())
		s.wish(s.leader(), event.Request{Fence: &event.FenceRequest{Node: s.host(proof).name}})
		s.await(60, "the device has proven itself", func() bool { return s.host(proof).boots > 1 && s.well() == "" })
		s.pass(5)
		s.stats["fence device called"] = 0
		s.shape.FenceTime, s.devices[0].fails = time.Minute, s.now+time.Hour
		n := s.fencingOf()
		s.pass(1)
		s.heal(n)
		s.await(7, "all is well", func() bool { return s.well() == "" })
		s.shape.FenceTime = world.FenceTime
	})
}

// TestARebootDuringTheFencing: a host that boots faster than the device acts is hit by the call.
// That boot is not admitted by the heartbeats that it sent before.
func TestARebootDuringTheFencing(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			world := oneService(nodes)
			world.FenceTime, world.HitsLate = 10*time.Second, true
			perhaps(t, world, 4, func(s *stage) {
				n := s.runs("r1")
				s.crash(n)
				s.await(5, "the device is called", func() bool { return s.stats["fence device called"] > 0 })
				s.boot(n)
				s.never(60, "a boot that is over takes part", func() bool {
					m := s.member(n)
					return nodes > 2 && !s.host(n).power && m.State == cluster.NodeJoining
				})
				if calls := s.stats["fence device called"]; calls > 2 || s.well() != "" {
					t.Errorf("%v: %d calls; %s", s, calls, s.well())
				}
			})
		})
	}
}

// TestARebootDuringAFencingThatFails: no further fencing begins while the new boot waits to be admitted.
func TestARebootDuringAFencingThatFails(t *testing.T) {
	world := oneService(3)
	world.FenceTime = 10 * time.Second
	perhaps(t, world, 4, func(s *stage) {
		n := s.ownerFollows()
		s.devices[0].fails = s.now + time.Hour
		s.crash(n)
		s.await(5, "the device is called", func() bool { return s.stats["fence device called"] > 0 })
		s.boot(n)
		s.await(60, "it is back", func() bool { return s.member(n).State == cluster.NodeOnline })
		if fencings := s.agreedState().Fencings; len(fencings) != 1 {
			t.Errorf("%v: %d fencings", s, len(fencings))
		}
		if state := s.agreedState(); state.Unrepaired(state.LastFencing(s.host(n).name)) == nil {
			t.Errorf("%v: the device is not in doubt: %+v", s, state.Fencings)
		}
	})
}

// TestBlockedTCPCostsOneReboot: a firewall that outlasts the reboot does not get the host fenced again.
func TestBlockedTCPCostsOneReboot(t *testing.T) {
	play(t, oneService(3), func(s *stage) {
		owner := s.runs("r1")
		n := s.next(owner)
		if n == s.leader() {
			n = s.next(n)
		}
		for _, o := range s.others(n - 1) {
			s.World.each(Fault{Link: -1}, []int{n - 1}, []int{o}, func(p *path) { p.drop++ })
		}
		s.await(10, "TCP is named", func() bool { return strings.Contains(s.member(n).Reason, "TCP") })
		s.never(300, "it is fenced again, or r1 moves", func() bool { return s.host(n).boots > 2 || s.runs("r1") != owner })
	})
}

// TestQuarantine: a host that had to be fenced three times gets no service for an hour, unless no
// other one is left.
func TestQuarantine(t *testing.T) {
	perhaps(t, oneService(3), 1, func(s *stage) {
		s.configure(func(c *cluster.Config) {
			c.Locations = append(c.Locations, cluster.Location{ID: "home", Resource: "r1", Node: "n3", Score: "100"})
		})
		home := func() bool { return s.runs("r1") == 3 && s.well() == "" }
		for range 3 {
			s.await(60, "r1 is at home", home)
			s.crash(3)
			s.await(30, "n3 is fenced", func() bool { return s.member(3).State == cluster.NodeFenced })
			s.boot(3)
		}
		s.never(60, "r1 returns to n3", func() bool { return s.runs("r1") == 3 })
		for _, name := range []string{"n1", "n2"} {
			s.wish(1, event.Request{Commands: []cluster.Command{{Attribute: &cluster.AttributeChange{Node: name, Name: "standby", Value: "on"}}}})
		}
		s.await(20, "n3 runs r1 as the last node", home)
		s.wish(1, online("n1"))
		s.await(20, "r1 leaves n3", func() bool { return s.runs("r1") == 1 })
		for _, h := range s.hosts {
			h.wallSkew += time.Hour
		}
		s.await(20, "the quarantine expires", home)
	})
}

// TestATicketEndsWithItsSite: it may have been granted elsewhere while all hosts were down. A
// rolling reboot keeps it, and a witness that stays up does not.
func TestATicketEndsWithItsSite(t *testing.T) {
	for _, world := range []Shape{oneService(2), oneService(3), witnessed(oneService(3))} {
		t.Run(world.String(), func(t *testing.T) {
			perhaps(t, world, 1, func(s *stage) {
				grant := event.Request{Commands: []cluster.Command{{Ticket: &cluster.Ticket{ID: "site", Granted: true}}}}
				s.wish(1, grant)
				s.configure(func(c *cluster.Config) {
					c.TicketRules = append(c.TicketRules, cluster.TicketRule{ID: "t", Ticket: "site", Resource: "r1"})
				})
				var workers []int
				for n := 1; n <= len(s.hosts) && !s.agreedState().IsWitness(s.member(n)); n++ {
					workers = append(workers, n)
					s.crash(n)
					s.pass(20)
					s.boot(n)
					s.await(60, "a rolling reboot keeps the ticket", func() bool { return s.well() == "" })
					s.pass(5)
				}
				s.crash(workers...)
				s.pass(20)
				s.boot(workers...)
				s.never(60, "r1 runs without a new grant", s.served)
				if slices.ContainsFunc(s.agreedState().Tickets, func(t cluster.Ticket) bool { return t.Granted }) {
					t.Errorf("%v: the ticket is still granted", s)
				}
				s.wish(1, grant)
			})
		})
	}
}

// TestAnInheritedUnfencingCostsOneCall: both hosts reboot while they are being unfenced.
func TestAnInheritedUnfencingCostsOneCall(t *testing.T) {
	world := oneService(2)
	world.Port, world.FenceTime = true, 5*time.Second
	play(t, world, func(s *stage) {
		reboot := func() {
			for _, h := range s.hosts {
				h.switchOff()
			}
			s.pass(10) // a call that is under way ends
			for _, h := range s.hosts {
				h.switchOn()
			}
		}
		reboot()
		s.await(30, "an unfencing is open", func() bool { return s.leader() > 0 && s.agreedState().OpenOn(s.host(2).name) != nil })
		s.pass(0.5)
		reboot()
		before := s.stats["fence device called"]
		s.await(60, "the service runs", s.served)
		s.pass(20)
		if calls := s.stats["fence device called"] - before; calls != len(s.hosts) {
			t.Errorf("%v: %d calls for %d hosts", s, calls, len(s.hosts))
		}
	})
}

// TestACrashDuringARestart: the others do not wait for a daemon whose host has no power.
func TestACrashDuringARestart(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			play(t, oneService(nodes), func(s *stage) {
				n := s.runs("r1")
				s.host(n).daemonStep(event.Stopping{Restart: true})
				s.await(5, "the daemon has ended", s.ended(n))
				s.pass(0.02)
				s.crash(n)
				s.await(15, "r1 runs elsewhere", func() bool { return len(s.truth.Owners("r1")) == 1 })
			})
		})
	}
}

// TestTheSoleVoterInheritsItsOwnFencing: n2 reboots by itself while it is being fenced, n1 leaves
// and the witness fails. No other node is left to end that fencing.
func TestTheSoleVoterInheritsItsOwnFencing(t *testing.T) {
	world := oneService(3)
	world.Witness, world.Storage, world.FenceTime = true, true, time.Second // a late call does not reset n2
	play(t, world, func(s *stage) {
		s.wish(s.leader(), event.Request{Transfer: &s.host(1).name})
		s.pass(3)
		s.wish(1, moveTo("n2"))
		s.pass(3)
		s.devices[0].slow = s.now + 15*time.Second
		s.crash(2)
		s.await(40, "the fencing begins", func() bool { return s.agreedState().OpenFencing("n2") != nil })
		s.boot(2)
		s.pass(3)
		s.leave(1)
		s.await(5, "the witness leads", func() bool { return s.leader() == 3 })
		s.pass(2)
		s.crash(3)
		s.await(10, "n2 is the only voter", func() bool { return s.alone(2) })
		s.boot(3)
		s.await(40, "n2 serves", s.goesOn)
		s.begin(1)
	})
}
