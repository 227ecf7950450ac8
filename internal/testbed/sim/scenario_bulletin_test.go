package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// allShow reports whether something holds in the status of every daemon with quorum.
func (s *stage) allShow(holds func(*status.View) bool) bool {
	return !slices.ContainsFunc(s.hosts, func(h *Host) bool { return h.answers() && h.daemon.local.Quorate && !holds(h.view()) })
}

// TestANewPrimaryIsShownPromptly: its first report lacks the replicas, and the next ones do not wait
// for the leases, which are renewed only every 5 s.
func TestANewPrimaryIsShownPromptly(t *testing.T) {
	world := replicated(3, "synchronous_min", "1")
	world.Preset = "patient"
	play(t, world, func(s *stage) {
		isWritable := func(v *status.View) bool { return v.Databases[0].Writable }
		for range 3 {
			epoch := s.db.record.Epoch
			s.wish(1, switchover(s.host(s.next(s.dbPrimary())).name))
			s.awaitCommits(10, epoch)
			s.await(2.5, "all show it as writable", func() bool { return s.allShow(isWritable) })
			s.pass(12)
		}
	})
}

// TestASlowStopIsShownEverywhere: on satellites too, across a change of leader, and also when the
// service is wanted again before it has stopped.
func TestASlowStopIsShownEverywhere(t *testing.T) {
	world := large(2)
	world.Resources, world.Group = 1, 0
	play(t, world, func(s *stage) {
		voters, satellites := s.seats()
		owner := s.host(satellites[0])
		s.wish(voters[0], moveTo(owner.name))
		s.await(20, "it has moved", func() bool { return s.owns(satellites[0]) })
		s.pass(2)
		s.holdNext("stop", owner)
		config := s.shape.config()
		r := config.FindResource("r1")
		r.Meta = append(r.Meta, attributes("role", "target-role", "Stopped")...)
		s.wish(voters[0], apply(config))
		s.await(5, "the stop begins", func() bool { return owner.running("stop") != nil })
		s.await(0.2, "its node says no to load balancers", func() bool { return !status.RunsOn(owner.view().Resource("r1"), owner.name, "") })
		shown := func(state client.ServiceState, level client.Level) func() bool {
			return func() bool {
				return s.allShow(func(v *status.View) bool {
					return v.Resource("r1").State == "stopping" && v.Service("r1").State == state && health.Of(v, nil).Status().Services[0].Level == level
				})
			}
		}
		s.await(2, "all show it as stopping", shown(client.ServiceStopping, client.LevelOK))
		s.wish(voters[0], apply(s.shape.config()))
		down := shown(client.ServiceDown, client.LevelDegraded)
		s.await(1, "all show it as down, as planned", down)
		s.wish(voters[0], event.Request{Transfer: &s.host(voters[1]).name})
		s.never(3, "one of them forgets that", func() bool { return !down() })

		s.release(owner, "stop")
		s.await(10, "it runs again", func() bool {
			return s.allShow(func(v *status.View) bool { return v.Resource("r1").State == "started" })
		})
		s.never(2, "an old bulletin counts", func() bool {
			return !s.allShow(func(v *status.View) bool { return v.Resource("r1").State == "started" })
		})
	})
}

// A stop ends while no daemon runs, and a hung probe keeps the next daemon from reporting that.
func TestAnUnreportedStopIsShownAsOver(t *testing.T) {
	world := noFencing(shape(3))
	world.Resources, world.Group, world.Clone = 1, 0, true
	play(t, world, func(s *stage) {
		n := s.runs("r1")
		h := s.host(n)
		s.holdNext("stop", h)
		s.wish(n, moveTo(s.host(s.next(n)).name))
		s.await(5, "the stop begins", func() bool { return h.running("stop") != nil })
		s.agent = nil
		s.restart(n, time.Second)
		s.release(h, "stop")
		s.holdNext("monitor", h)
		s.await(5, "a probe hangs", func() bool { return h.answers() && h.running("monitor") != nil })
		s.agent = nil
		s.await(8, "all show that it runs nowhere", func() bool {
			return s.allShow(func(v *status.View) bool { return len(v.Resource("r1").On) == 0 })
		})
		if m := s.member(n); m.Reported {
			t.Errorf("%v: the node has reported", s)
		}
		s.release(h, "monitor")
	})
}

// TestASatelliteLearnsOfAnOverdueRestart, though it exchanges no heartbeats with that node.
func TestASatelliteLearnsOfAnOverdueRestart(t *testing.T) {
	play(t, large(2), func(s *stage) {
		_, satellites := s.seats()
		restarts, asked := s.host(satellites[0]), s.host(satellites[1])
		restarts.stopped = true // no successor starts
		restarts.daemonStep(event.Stopping{Restart: true})
		is := func(state string) func() bool {
			return func() bool { return asked.view().Member(restarts.name).State == state }
		}
		s.never(4, "a usual restart alarms", is("pending"))
		s.await(4, "it is pending", is("pending"))
		restarts.stopped = false
		restarts.start()
		s.await(3, "it is online", is("online"))
	})
}

// TestADeviceIsDoubtfulFromItsFirstFailure: other callers are still to be tried, and the fencing is open.
func TestADeviceIsDoubtfulFromItsFirstFailure(t *testing.T) {
	world := oneService(3)
	world.FenceTime = 5 * time.Second
	play(t, world, func(s *stage) {
		victim := s.ownerFollows()
		s.devices[0].fails = s.now + time.Hour
		s.crash(victim)
		doubted := func() bool {
			return s.allShow(func(v *status.View) bool { return v.Devices[0].State == "doubtful" && len(v.Fencings) == 1 })
		}
		s.await(20, "all doubt the device", doubted)
		s.wish(s.leader(), event.Request{Transfer: new(string)})
		s.never(2, "the next leader forgets that", func() bool { return !doubted() })
		s.devices[0].fails = 0
		s.await(60, "it has worked", func() bool {
			return s.member(victim).Off() && s.allShow(func(v *status.View) bool { return v.Devices[0].State == "works" })
		})
		if f := s.agreedState().LastFencing(s.host(victim).name); f.Caller != s.host(s.leader()).name {
			t.Errorf("%v: the history names %s as the caller", s, f.Caller)
		}
	})
}

// TestAReloadDoesNotHideALackOfQuorum for longer than it takes to notice a silent peer.
func TestAReloadDoesNotHideALackOfQuorum(t *testing.T) {
	play(t, noFencing(oneService(3)), func(s *stage) {
		s.crash(2, 3)
		s.pass(10)
		h := s.host(1)
		life := h.life
		h.daemonStep(event.Stopping{Restart: true})
		s.await(10, "the next daemon runs", func() bool { return h.life != life && h.answers() })
		s.await(1.7, "it reports an outage", func() bool { return health.Of(h.view(), nil).Level == client.LevelFailing })
		s.boot(2, 3)
	})
}

// TestANewLeaderVouchesForNoSilentOwner: that one has died without quorum, so the log still has it online.
func TestANewLeaderVouchesForNoSilentOwner(t *testing.T) {
	play(t, noFencing(oneService(3)), func(s *stage) {
		owner := s.owner()
		s.wish(s.leader(), event.Request{Transfer: &s.host(owner).name})
		s.await(10, "the owner leads", func() bool { return s.leader() == owner })
		cutOff := s.next(owner)
		s.isolate(cutOff)
		s.pass(5)
		s.crash(owner)
		s.pass(15)
		s.heal(cutOff)

		survivor := s.host(s.next(cutOff))
		if !s.until(20*time.Second, 100*time.Microsecond, func() bool { return survivor.daemon.local.Quorate }) {
			t.Fatalf("%v: quorum does not return", s)
		}
		if x := health.Of(survivor.view(), nil).Services()[0]; !health.MayBeDown(x.State) {
			t.Errorf("%v: %s", s, x.Summary)
		}
		s.boot(owner)
	})
}

// TestANewDaemonAsksForNobodyAtOnce, because on a busy host it can take seconds to hear the others.
func TestANewDaemonAsksForNobodyAtOnce(t *testing.T) {
	play(t, noFencing(oneService(3)), func(s *stage) {
		owner := s.owner()
		other := s.next(owner)
		h := s.host(s.next(other))
		s.crash(owner, other)
		s.pass(10)
		life := h.life
		h.daemonStep(event.Stopping{Restart: true})
		s.await(10, "the next daemon runs", func() bool { return h.life != life && h.answers() })
		needsAction := func() bool { return health.Of(h.view(), nil).Services()[0].NeedsAction }
		s.never(3, "it asks for the administrator", needsAction)
		s.await(4, "it asks for the administrator", needsAction)
		s.boot(owner, other)
	})
}
