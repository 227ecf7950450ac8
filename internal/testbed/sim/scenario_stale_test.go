package sim

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// The leader must not plan with a history that is out of date, nor keep a plan that is.

// TestPrerequisiteOnASilentNode: all nodes lose quorum and stop their services. Quorum returns,
// but the new leader cannot reach the former primary, which its log still shows as promoted. A
// service that is ordered after the promotion must not start on the strength of that.
func TestPrerequisiteOnASilentNode(t *testing.T) {
	world := noFencing(withDatabase())
	world.After = afterPromotion
	perhaps(t, world, 4, func(s *stage) {
		primary := s.settledPrimary()
		a, b := primary%3+1, (primary+1)%3+1
		s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "after", Node: s.host(a).name}}}})
		s.await(20, "it has moved", func() bool { return slices.Equal(s.truth.Owners("after"), []string{s.host(a).name}) })
		s.wish(s.leader(), event.Request{Transfer: &s.host(a).name})
		s.pass(3)
		s.isolate(primary)
		s.cut(a, b, 1)
		s.pass(15)
		s.cut(primary, b, -1)
		s.oneWay(b, primary, 1)
		s.cut(a, b, -1)
		s.pass(10)
	})
}

// TestPrerequisiteAfterASuspension: the same leader goes on when the network returns. The former
// primary is heard, but what it has stopped is still on its way over TCP.
func TestPrerequisiteAfterASuspension(t *testing.T) {
	world := noFencing(withDatabase())
	world.After = afterPromotion
	perhaps(t, world, 6, func(s *stage) {
		a := s.next(s.settledPrimary())
		s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "after", Node: s.host(a).name}}}})
		s.await(20, "it has moved", func() bool { return slices.Equal(s.truth.Owners("after"), []string{s.host(a).name}) })
		s.wish(s.leader(), event.Request{Transfer: &s.host(a).name})
		s.pass(3)
		s.isolate(1)
		s.cut(2, 3, 1)
		s.pass(45)
		s.heal(1)
		s.cut(2, 3, -1)
		s.pass(10)
	})
}

// TestPrerequisiteIsStillEnding: quorum returns while the primary is still being demoted, by its
// node's own decision. Either the same leader goes on, or a new one; and that may be the primary's node.
func TestPrerequisiteIsStillEnding(t *testing.T) {
	prerequisiteIsStillEnding(t, false, true)
	prerequisiteIsStillEnding(t, true, true)
	prerequisiteIsStillEnding(t, false, false)
}

func prerequisiteIsStillEnding(t *testing.T, primaryLeads, sameLeader bool) {
	world := noFencing(withDatabase())
	world.After = afterPromotion
	perhaps(t, world, 4, func(s *stage) {
		primary := s.settledPrimary()
		a := s.next(primary)
		s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "after", Node: s.host(a).name}}}})
		s.await(20, "it has moved", func() bool { return slices.Equal(s.truth.Owners("after"), []string{s.host(a).name}) })
		leader := a
		if primaryLeads {
			leader = primary
		}
		s.wish(s.leader(), event.Request{Transfer: &s.host(leader).name})
		s.pass(3)
		demoting := false
		s.holdNext("demote", s.host(primary))
		s.onOperation = func(h *Host, op *event.Operation) {
			demoting = demoting || op.Action == "demote"
			if demoting && op.Name == "after" && op.Action == "start" {
				s.t.Errorf("%v: %s starts it during the demotion", s, h.name)
			}
		}
		b := s.next(leader)
		s.isolate(leader)
		s.cut(b, s.next(b), 1)
		s.await(45, "the demotion begins", func() bool { return demoting })
		s.pass(3)
		first, second := func() { s.heal(leader) }, func() { s.cut(b, s.next(b), -1) }
		if !sameLeader {
			first, second = second, first
		}
		first()
		s.pass(0.8)
		second()
		s.pass(10)
		for _, h := range s.hosts {
			v := h.view()
			if status.RunsOn(v.Resource("database"), s.host(primary).name, "promoted") {
				s.t.Errorf("%v: %s shows the primary as working", s, h.name)
			}
		}
		s.onOperation = nil
		s.release(s.host(primary), "demote")
	})
}

// TestMonitorDueDuringMigration: a monitor that falls due during migrate_to would find nothing on
// the source afterwards, and turn a successful migration into a failure.
func TestMonitorDueDuringMigration(t *testing.T) {
	world := shape(3)
	world.Resources, world.Group, world.Migrate = 1, 0, true
	play(t, world, func(s *stage) {
		source := s.host(s.runs("r1"))
		target := s.hosts[(source.index+1)%3]
		monitored := false
		s.onOperation = func(_ *Host, op *event.Operation) { monitored = monitored || op.Name == "r1" && op.Action == "monitor" }
		s.await(15, "a monitor runs", func() bool { return monitored })
		s.pass(8)
		s.holdNext("migrate_to", source)
		s.onOperation = func(h *Host, op *event.Operation) {
			if op.Name == "r1" && (op.Action == "start" || h == source && op.Action == "monitor") {
				s.t.Errorf("%v: %s of r1 on %s", s, op.Action, h.name)
			}
		}
		s.wish(s.leader(), moveTo(target.name))
		s.pass(4)
		s.release(source, "migrate_to")
		s.pass(5)
		s.onOperation = nil
		if s.runs("r1") != target.index+1 {
			s.t.Errorf("%v: r1 has not migrated", s)
		}
	})
}

// TestCleanupAfterNotInstalled: probes have reported "not installed" on every node, which leaves
// no fail count. Once the software is installed, a cleanup starts the resource.
func TestCleanupAfterNotInstalled(t *testing.T) {
	world := shape(3)
	world.Resources, world.Group = 1, 0
	play(t, world, func(s *stage) {
		s.crash(1, 2, 3)
		for _, h := range s.hosts {
			s.agent = append(s.agent, agentTrouble{host: h.index, action: "monitor", fault: agentNotInstalled, until: s.now + seconds(60)})
		}
		s.boot(1, 2, 3)
		s.await(30, "every node has probed", func() bool { return len(s.agent) == 0 })
		s.never(5, "r1 runs without its software", s.served)
		cleanup := cluster.HistoryForget{Resource: "r1", Failcount: true, Requested: "admin"}
		s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Forget: &cleanup}}})
		s.await(5, "r1 runs", s.served)
	})
}

// TestPromotionAfterAFailedDemotion: the primary dies, so its demotion fails. Its stop has to give
// the promoted role back, although the instance is started again on the same node.
func TestPromotionAfterAFailedDemotion(t *testing.T) {
	play(t, withDatabase(), func(s *stage) {
		s.host(s.settledPrimary()).agents.die("database")
		s.await(8, "an instance is promoted", func() bool { return s.serves() == "" })
	})
}

// TestAStopThatCannotBeReportedYet: a daemon dies during a stop, and a probe that hangs keeps its
// successor from reporting. The log still has the resource as started.
func TestAStopThatCannotBeReportedYet(t *testing.T) {
	world := shape(3)
	world.Resources, world.Group = 1, 0
	play(t, world, func(s *stage) {
		h := s.host(s.runs("r1"))
		s.holdNext("stop", h)
		s.wish(s.leader(), moveTo(s.hosts[(h.index+1)%3].name))
		s.await(5, "the stop begins", func() bool { return h.running("stop") != nil })
		h.kill()
		s.agent = nil
		s.release(h, "stop")
		s.holdNext("monitor", h)
		h.start()
		s.pass(5)
		if m := s.member(h.index + 1); m.State != cluster.NodeJoining || h.running("monitor") == nil {
			s.t.Fatalf("%v: %s is %s", s, h.name, m.State)
		}
		if !s.allShow(func(v *status.View) bool {
			return v.Service("r1").State == client.ServiceDown && health.Of(v, nil).Level != client.LevelOK
		}) {
			s.t.Errorf("%v: some node does not show it as down", s)
		}
		s.agent = nil
		s.release(h, "monitor")
	})
}

// TestBetweenTheHalvesOfAMigration: status shows the guest where it is, however long the second half takes.
func TestBetweenTheHalvesOfAMigration(t *testing.T) {
	world := shape(3)
	world.Resources, world.Group, world.Migrate = 1, 0, true
	play(t, world, func(s *stage) {
		target := s.host(s.next(s.runs("r1")))
		s.holdNext("migrate_from", target)
		s.wish(s.leader(), moveTo(target.name))
		s.await(20, "the second half begins", func() bool { return target.running("migrate_from") != nil })
		s.pass(1)
		s.checkStatus()
		v := target.view()
		if on := v.Services[0].On; !slices.Equal(on, []string{target.name}) {
			s.t.Errorf("%v: the service is on %v", s, on)
		}
		if r := v.Resource("r1"); !slices.Contains(r.Starting, target.name) { // commands wait for that to end
			s.t.Errorf("%v: it counts as arrived: %+v", s, r)
		}
		s.release(target, "migrate_from")
		s.pass(1)
		if r := target.view().Resource("r1"); r.Starting != nil {
			s.t.Errorf("%v: it does not count as arrived: %+v", s, r)
		}
	})
}

// TestOneOfTwoIsRestoredFromBeforeAFork: its vote is lost, so the other one has no quorum until that is forced.
// Without watchdogs it would be readmitted.
func TestOneOfTwoIsRestoredFromBeforeAFork(t *testing.T) {
	play(t, noFencing(watchdogs(shape(2))), func(s *stage) {
		image := s.host(1).disk.stored
		s.crash(2)
		s.pass(5)
		s.force(1)
		s.boot(2)
		s.await(30, "both vote", func() bool { return s.voters() == 2 && s.well() == "" })
		s.pass(3)
		s.crash(1)
		s.host(1).restore(&image)
		s.boot(1)
		s.pass(15)
		h := s.host(1)
		problems := health.Of(h.view(), nil).Problems
		if !slices.ContainsFunc(problems, func(w client.Warning) bool { return strings.Contains(w.Hint, "n2 has the newer state") }) {
			s.t.Errorf("%v: n1 advises %+v", s, problems)
		}
		s.crash(1)
		s.pass(5)
		s.force(2)
		s.boot(1)
	})
}

// TestAMissedRestartIsNotOnline: the leader waits for a daemon that has announced a restart. A node
// that was cut off from it knows only that nobody hears it.
func TestAMissedRestartIsNotOnline(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		restarts := s.next(s.leader())
		asked := s.host(s.next(restarts))
		s.cut(restarts, asked.index+1, 1)
		state := func() string {
			return asked.view().Member(s.host(restarts).name).State
		}
		s.never(15, "a node that the leader hears is not online", func() bool { return state() != "online" })
		s.host(restarts).stopped = true // no successor starts
		s.host(restarts).daemonStep(event.Stopping{Restart: true})
		s.await(8, "it is pending", func() bool { return state() == "pending" })
		s.host(restarts).stopped = false
		s.host(restarts).start()
		s.cut(restarts, asked.index+1, -1)
	})
}
