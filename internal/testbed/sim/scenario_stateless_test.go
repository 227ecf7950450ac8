package sim

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/sim/truth"
	"linuxha/internal/view/health"
	"linuxha/internal/view/readiness"
)

// Stateless resources need no quorum (SAFETY.md#stateless-resources).

// site is a world with only a stateless site, and no fence device.
func site(nodes int) Shape {
	s := noFencing(shape(nodes))
	s.Resources, s.Group, s.Stateless = 0, 0, true
	return s
}

func (s *stage) has(n int, names ...string) bool {
	return s.host(n).power && !slices.ContainsFunc(names, func(name string) bool { return s.host(n).agents.active[name] == nil })
}

func (s *stage) servesSite(n int) func() bool {
	return func() bool { return s.has(n, siteName, addressName) }
}

// begun returns the starts and stops of the site and its address that a host begins from now on.
func (s *stage) begun(n int) *[]string {
	ops := new([]string)
	s.onOperation = func(h *Host, op *event.Operation) {
		if h == s.host(n) && (op.Action == "start" || op.Action == "stop") && (op.Name == siteName || op.Name == addressName) {
			*ops = append(*ops, op.Action+" "+op.Name)
		}
	}
	return ops
}

func (s *stage) wantBegun(ops *[]string, want ...string) {
	s.t.Helper()
	if !slices.Equal(*ops, want) {
		s.t.Errorf("%v: operations %v, want %v", s, *ops, want)
	}
}

func (s *stage) wantHealth(n int, level client.Level, code string) {
	s.t.Helper()
	r := health.Of(s.host(n).view(), nil)
	if r.Level != level || code != "" && !slices.ContainsFunc(r.Problems, func(w client.Warning) bool { return w.Code == code }) {
		s.t.Errorf("%v: n%d is %s with %v, want %s with %q", s, n, r.Level, r.Problems, level, code)
	}
}

// quorumReturns boots hosts, and checks that the return of quorum restarts nothing on host n.
func (s *stage) quorumReturns(n int, hosts ...int) {
	s.t.Helper()
	ops := s.begun(n)
	s.boot(hosts...)
	s.await(60, "all is well", func() bool { return s.well() == "" })
	s.pass(15)
	s.wantBegun(ops)
}

func (s *stage) unplannedDowntime(service string) (total time.Duration) {
	state := s.agreedState()
	spans := state.Chronicle.Service(state.Agreed().ServiceOf(service)).Spans
	for i, span := range spans[:len(spans)-1] {
		if span.State == cluster.SpanUnplanned {
			total += spans[i+1].From.Sub(span.From)
		}
	}
	return total
}

func TestTheSurvivorRestartsItsSite(t *testing.T) {
	for _, lost := range []int{1, 2} {
		play(t, site(2), func(s *stage) {
			n := 3 - lost
			s.wantHealth(n, client.LevelOK, "")
			s.crash(lost)
			s.pass(10)
			s.wantHealth(n, client.LevelDegraded, health.NoQuorum)
			ops := s.begun(n)
			s.host(n).agents.die(siteName)
			s.await(3, "the site is restarted", s.servesSite(n))
			s.pass(5)
			s.host(n).agents.dieSilently(siteName)
			s.await(15, "its monitor has it restarted", s.servesSite(n))
			s.wantBegun(ops, "stop site", "start site", "stop site", "start site")
			s.pass(60)
			s.quorumReturns(n, lost)
			s.host(n).agents.dieSilently(siteName)
			s.await(25, "the leader's monitor has it restarted", s.servesSite(n))
		})
	}
}

func TestASiteStartsAfterABootAlone(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.pass(5)
		before, died := s.agreedState().Members, s.host(2).clocks().Wall
		s.crash(1, 2)
		s.pass(30)
		s.boot(2)
		s.await(12, "the site starts", s.servesSite(2))
		s.pass(120)
		s.wantHealth(2, client.LevelDegraded, health.NoQuorum)
		s.quorumReturns(2, 1)
		for _, m := range before { // as the daemons do
			e := cluster.Event{Kind: "node", Node: m.Name, Cause: m.Incarnation.Cause(), Details: map[string]string{cluster.DeadBy: died.Format(time.RFC3339Nano)}}
			s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Event: &e}}})
		}
		if down := s.unplannedDowntime("w"); down < 30*time.Second || down > 42*time.Second {
			t.Errorf("%v: the history has %v of downtime", s, down)
		}
	})
}

func TestOverridesApplyWithoutQuorum(t *testing.T) {
	stop := attributes("stop", "target-role", "Stopped")
	node := func(name string) func(*cluster.Config) {
		return func(c *cluster.Config) {
			c.Nodes = []cluster.Node{{Name: "n2", Attributes: attributes("mode", name, "on")}}
		}
	}
	ban := func(id string) func(*cluster.Config) {
		return func(c *cluster.Config) {
			c.Locations = []cluster.Location{{ID: "ban", Resource: id, Node: "n2", Score: "-INFINITY"}}
		}
	}
	for name, c := range map[string]struct {
		change func(*cluster.Config)
		starts []string
	}{
		"standby":     {node("standby"), nil},
		"maintenance": {node("maintenance"), nil},
		"stop":        {func(c *cluster.Config) { c.Resources[0].Meta = append(stop, c.Resources[0].Meta...) }, []string{"start vip"}},
		"unmanaged":   {func(c *cluster.Config) { c.Resources[1].Meta = attributes("m", "is-managed", "false") }, []string{"start site"}},
		"ban":         {ban(addressName), []string{"start site"}},
		"ban of a set": {func(c *cluster.Config) {
			ban("")(c)
			c.Resources = append(c.Resources, primitive("db"))
			c.Tags = []cluster.Tag{{ID: "data", References: []string{"db"}}, {ID: "all", References: []string{"db", addressName}}}
			c.Locations[0].Sets = []cluster.ResourceSet{{ID: "set", Resources: []string{"db", "data", "all"}}}
		}, []string{"start site"}},
	} {
		t.Run(name, func(t *testing.T) {
			perhaps(t, site(2), 1, func(s *stage) {
				config := s.shape.config()
				c.change(&config)
				s.wish(1, apply(config))
				s.pass(5)
				s.crash(1, 2)
				ops := s.begun(2)
				s.boot(2)
				s.pass(20)
				s.wantBegun(ops, c.starts...)
				s.boot(1)
				s.await(30, "quorum", func() bool { return s.leader() > 0 })
				s.wish(s.leader(), apply(s.shape.config()))
			})
		})
	}
}

// syncGroup is the configuration of a site whose address moves together with "vip2".
func (s *stage) syncGroup() cluster.Config {
	config := s.shape.config()
	second := primitive("vip2")
	s.truth.Declare(truth.Service{Name: second.ID, Anywhere: true, Stateless: true})
	second.Agent = cluster.VirtualIPAgent
	second.Params = attributes("vip2-params", "address", "10.0.0.10/24", cluster.TakeoverParam, cluster.TakeoverVRRP, cluster.SyncGroupParam, "all")
	config.Resources[1].Params = append(config.Resources[1].Params, attributes("vip-group", cluster.SyncGroupParam, "all")...)
	config.Resources = append(config.Resources, second)
	return config
}

func TestABanCoversASyncGroup(t *testing.T) {
	perhaps(t, site(2), 1, func(s *stage) {
		config := s.syncGroup()
		config.Locations = []cluster.Location{{ID: "ban", Resource: "vip2", Node: "n2", Score: "-INFINITY"}}
		s.wish(1, apply(config))
		s.pass(10)
		if !s.has(1, addressName, "vip2") || s.has(2, addressName) || s.has(2, "vip2") {
			t.Error("the speakers of the group must run on n1 only")
		}
		s.wish(1, apply(s.shape.config()))
	})
}

func TestAFailedStartCoversASyncGroup(t *testing.T) {
	perhaps(t, site(2), 1, func(s *stage) {
		s.wish(1, apply(s.syncGroup()))
		s.pass(10)
		s.agent = append(s.agent, agentTrouble{host: 0, action: "start", fault: agentFails, until: s.now + time.Minute})
		s.host(1).agents.die("vip2")
		s.await(10, "n1 leaves the group to n2", func() bool { return !s.has(1, addressName) && s.has(2, addressName, "vip2") })
		s.wish(1, standby("n2"))
		s.await(10, "a part of the group is better than none", func() bool { return s.has(1, addressName) })
		s.wish(1, apply(s.shape.config()))
	})
}

func TestRestartsWithoutQuorumBackOff(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.crash(1)
		s.pass(10)
		ops := s.begun(2)
		for range 1200 {
			s.host(2).agents.die(siteName)
			s.pass(0.1)
		}
		if n := len(slices.DeleteFunc(*ops, func(op string) bool { return op != "start site" })); n < 9 || n > 13 {
			t.Errorf("%v: %d restarts in two minutes", s, n)
		}
		s.await(35, "it recovers by itself", s.servesSite(2))
		s.pass(3)
		s.quorumReturns(2, 1)
	})
}

// The policy stops everything else, and the watchdog must not take the site for a service that failed to stop.
func TestASiteOutlastsTheQuorum(t *testing.T) {
	for _, policy := range []string{"", "fence"} {
		world := watchdogs(site(3))
		if world.NoQuorum = policy; policy == "" {
			world.Resources = 3
		}
		play(t, world, func(s *stage) {
			boots, ops := s.boots(), s.begun(3)
			s.isolate(3)
			s.pass(40)
			s.wantBegun(ops)
			s.host(3).agents.dieSilently(siteName)
			s.await(15, "the site is restarted", s.servesSite(3))
			s.pass(20)
			s.noShots(boots, 3)
			if runs := s.host(3).agents.running(); len(runs) != 2 {
				t.Errorf("%v: %v runs without quorum", s, runs)
			}
			s.heal(3)
			s.quorumReturns(3)
		})
	}
}

func TestAShutdownWithoutQuorumStopsTheSite(t *testing.T) {
	for _, leftBefore := range []bool{false, true} {
		play(t, site(2), func(s *stage) {
			if leftBefore { // so the log has it as offline
				s.stopInOrder(2)
			}
			s.crash(1)
			s.begin(2)
			s.await(15, "the site runs", s.servesSite(2))
			s.pass(6)
			ops := s.begun(2)
			s.stopInOrder(2)
			s.wantBegun(ops, "stop vip", "stop site")
			s.boot(1)
			s.begin(2)
		})
	}
}

func TestTheSpeakerStopsFirst(t *testing.T) {
	play(t, site(2), func(s *stage) {
		ops := s.begun(1)
		s.host(1).agents.die(siteName)
		s.await(5, "the site is restarted", s.servesSite(1))
		s.pass(3)
		s.wantBegun(ops, "stop site", "start site")
		s.slowStops = true
		s.wish(1, standby("n1"))
		s.await(10, "the site begins to stop", func() bool { return len(*ops) == 4 })
		if s.wantBegun(ops, "stop site", "start site", "stop vip", "stop site"); s.has(1, addressName) {
			t.Errorf("%v: the speaker still runs", s)
		}
		s.slowStops = false
	})
}

func TestALostNodeBlocksNoSite(t *testing.T) {
	for _, name := range []string{"no device", "no fencing", "a slow device", "a storage device"} {
		world := site(3)
		world.Fencing, world.Storage = strings.HasPrefix(name, "a "), name == "a storage device"
		if name == "a slow device" {
			world.FenceTime, world.FenceWait = 15*time.Second, "0s"
		} else if world.Storage {
			world.FenceWait = "0s"
		}
		t.Run(name, func(t *testing.T) {
			perhaps(t, world, 1, func(s *stage) {
				config := s.shape.config()
				config.Options = append(config.Options, attributes("f", "fencing-enabled", strconv.FormatBool(name != "no fencing"))...)
				config.Resources[0].Meta = append(attributes("max", "clone-max", "2"), config.Resources[0].Meta...)
				s.wish(1, apply(config))
				s.pass(5)
				lost := s.runs(siteName)
				s.crash(lost)
				running := func() bool { return len(s.truth.Owners(siteName)) == 2 }
				s.await(8, "the spare node starts the site", running)
				s.pass(3)
				s.host(s.runs(siteName)).agents.die(siteName)
				s.await(4, "the site is restarted", running)
				config.Resources = s.shape.config().Resources // an instance for every node, the lost one included
				s.wish(s.leader(), apply(config))
				s.pass(1)
				n := s.runs(siteName)
				s.host(n).agents.die(siteName)
				s.await(4, "the site is restarted again", running)
				s.wish(s.leader(), standby(s.host(n).name))
				s.await(4, "a standby stops the site", func() bool { return !s.has(n, siteName) })
				s.boot(lost)
			})
		})
	}
}

func TestAFailedStopOfASiteCostsNoHost(t *testing.T) {
	world := site(3)
	world.Fencing = true
	play(t, world, func(s *stage) {
		boots := s.boots()
		s.agent = append(s.agent, agentTrouble{host: 1, action: "stop", fault: agentFails, until: s.now + time.Minute})
		s.wish(1, standby("n2"))
		s.pass(20)
		s.noShots(boots, 1, 2, 3)
		s.wantHealth(1, client.LevelDegraded, health.Blocked)
	})
}

// The stop begins without quorum and fails under the next daemon, so it has no fail count.
func TestAFailedStopAcrossARestartStartsNoSecondSite(t *testing.T) {
	perhaps(t, site(2), 1, func(s *stage) {
		config := s.shape.config() // so an instance is left over
		config.Locations = []cluster.Location{{ID: "ban", Resource: addressName, Node: "n1", Score: "-INFINITY"}}
		s.wish(1, apply(config))
		s.pass(5)
		s.crash(1)
		s.pass(10)
		s.holdNext("stop", s.host(2))
		s.host(2).daemonStep(event.Stopping{})
		s.await(50, "the stop begins", func() bool { return s.host(2).running("stop") != nil })
		s.agent = nil
		s.restart(2, 0)
		ops := s.begun(2)
		s.boot(1)
		s.never(90, "the speaker is started beside itself", func() bool { return slices.Contains(*ops, "start vip") })
		s.wish(s.leader(), event.Request{Refresh: &cluster.HistoryForget{}})
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

// The node that misses the change still speaks VRRP, even after its watchdog's time.
func TestAFencedAddressWaitsForEveryMember(t *testing.T) {
	play(t, watchdogs(site(3)), func(s *stage) {
		s.isolate(3)
		s.await(30, "it counts as off", func() bool { return s.member(3) != nil && s.member(3).Off() })
		s.wish(s.leader(), apply(s.fencedAddress()))
		s.await(10, "the speakers stop", func() bool { return !s.has(1, addressName) && !s.has(2, addressName) })
		s.never(20, "the address starts beside a speaker", func() bool { return len(s.truth.Owners(addressName)) > 1 })
		s.heal(3)
		s.never(20, "the address runs twice", func() bool { return len(s.truth.Owners(addressName)) > 1 })
		if state := s.agreedState(); len(state.GrantHolders(addressName)) != 1 || state.Reclassified != nil {
			t.Errorf("%v: the address is granted to %v", s, state.GrantHolders(addressName))
		}
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

// Quorum returns while the node restarts the site, so the leader plans a recovery that is out of date.
func TestQuorumReturnsDuringARestart(t *testing.T) {
	world := site(2)
	world.Slow = true
	perhaps(t, world, 3, func(s *stage) {
		s.isolate(2)
		s.pass(10)
		ops := s.begun(2)
		s.host(2).agents.die(siteName)
		s.await(3, "the start begins", func() bool { return len(*ops) == 2 })
		s.heal(2)
		s.pass(30)
		s.wantBegun(ops, "stop site", "start site")
	})
}

func TestTheHoldersOfAnAddress(t *testing.T) {
	play(t, site(2), func(s *stage) {
		if r := s.host(2).view().Resource(addressName); len(r.On) != 1 || r.On[0].Node != "n1" || !slices.Equal(r.Backups, []string{"n2"}) {
			t.Errorf("%v: %+v", s, r)
		}
		if e := s.forecast().WhatIf("node:n1"); e.Outcome != report.Moves {
			t.Errorf("%v: forecast %+v", s, e)
		}
		facts := s.forecast().Facts
		facts.Holders, facts.Unable = map[string][]string{addressName: {"n1"}}, map[readiness.Place]string{{Resource: addressName, Node: "n2"}: "no carrier"}
		if e := readiness.New(facts).WhatIf("node:n1"); e.Outcome != report.Stops {
			t.Errorf("%v: with a backup that is cut off, the forecast is %+v", s, e)
		}
		facts.Holders, facts.Unable = map[string][]string{addressName: {"n1", "n2"}}, nil
		facts.Deaf = map[readiness.Path]bool{{From: "n1", To: "n2"}: true, {From: "n2", To: "n1"}: true} // the simulated address is on no link
		if e := readiness.New(facts).WhatIf("node:n1"); e.Outcome != report.Stops {
			t.Errorf("%v: with two holders that do not hear each other, the forecast is %+v", s, e)
		}
		s.host(2).daemonStep(event.AddressHeld{Resource: addressName, Holds: true})
		s.pass(1)
		s.wantHealth(1, client.LevelDegraded, "two-holders")
		for n := range 2 {
			s.host(n + 1).daemonStep(event.AddressHeld{Resource: addressName})
		}
		s.pass(6)
		s.wantHealth(2, client.LevelFailing, "no-holder")
		s.host(1).daemonStep(event.AddressHeld{Resource: addressName, Holds: true})
	})
}

func TestAnAddressWithoutHolderInMaintenance(t *testing.T) {
	play(t, site(1), func(s *stage) {
		before := s.agreedState().Config
		config := before
		leftAlone["node"](&config, "n1")
		s.wish(1, apply(config))
		s.pass(6)
		s.host(1).daemonStep(event.AddressHeld{Resource: addressName})
		s.pass(6)
		s.wantHealth(1, client.LevelFailing, "no-holder")
		s.host(1).daemonStep(event.AddressHeld{Resource: addressName, Holds: true})
		s.wish(1, apply(before))
	})
}

// Nothing waits for a node that runs only stateless resources, even if they fail on the other one.
func TestASiteIsNoReasonToFence(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		world := site(nodes)
		world.Fencing = true
		perhaps(t, world, 1, func(s *stage) {
			s.clock.stop = true // a change that waits would be a reason
			s.pass(2)
			boots := s.boots()
			s.isolate(2)
			s.pass(6)
			s.host(1).agents.die(siteName)
			s.await(3, "the site is restarted", s.servesSite(1))
			s.pass(10)
			s.heal(2)
			s.pass(10)
			s.noShots(boots, 1, 2)
		})
	}
}

// fencedAddress is the configuration of a site whose address has takeover = "fence".
func (s *stage) fencedAddress() cluster.Config {
	config := s.shape.config()
	fenceAddress(&config)
	return config
}

// The holder of a fenced address keeps its grant as a speaker, and the change is taken back.
func TestAnOldGrantWaitsForEveryMember(t *testing.T) {
	play(t, watchdogs(site(3)), func(s *stage) {
		s.wish(s.leader(), apply(s.fencedAddress()))
		s.pass(15)
		holder := s.runs(addressName)
		s.wish(s.leader(), apply(s.shape.config()))
		s.pass(15)
		away := holder%3 + 1
		s.isolate(away)
		s.await(30, "it counts as off", func() bool { return s.leader() > 0 && s.member(away) != nil && s.member(away).Off() })
		ops := s.begun(holder)
		s.wish(s.leader(), apply(s.fencedAddress()))
		s.pass(10)
		s.host(holder).agents.die(addressName)
		s.never(20, "the address starts beside a speaker", func() bool { return slices.Contains(*ops, "start vip") })
		s.heal(away)
		s.await(60, "the address runs once", func() bool { return s.agreedState().Reclassified == nil && len(s.truth.Owners(addressName)) == 1 })
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

// removeUnawares removes n3 while it is partitioned, so that its log lacks the removal.
func (s *stage) removeUnawares() {
	s.isolate(3)
	s.await(40, "it is off, and keeps the third vote", func() bool { m := s.member(3); return m != nil && m.Off() && m.Voter })
	s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Remove: &cluster.Remove{Node: "n3", RaftID: s.member(3).RaftID}}}})
	s.pass(10)
}

func TestARemovalIsToldWithoutQuorum(t *testing.T) {
	play(t, watchdogs(site(3)), func(s *stage) {
		s.removeUnawares()
		s.crash(2)
		s.pass(10)
		ops := s.begun(3)
		s.heal(3)
		s.pass(30)
		s.wantBegun(ops, "stop vip", "stop site")
		s.boot(2)
		s.startAfresh(3)
	})
}

func TestARemovalOutlastsABoot(t *testing.T) {
	play(t, watchdogs(site(3)), func(s *stage) {
		s.removeUnawares()
		s.heal(3)
		s.pass(30)
		s.isolate(3)
		s.crash(3)
		ops := s.begun(3)
		s.boot(3)
		s.pass(30)
		s.wantBegun(ops)
		s.wantHealth(3, client.LevelFailing, "removed")
		s.refused(s.wish(3, event.Request{ForceQuorum: true}), cluster.RefusedConflict, "forcing quorum on a removed node")
		s.heal(3)
		s.startAfresh(3)
	})
}

// A daemon that restarts in the same boot may still decide alone, and its log still has two voters.
func TestARemovedNodeFencesNobody(t *testing.T) {
	play(t, shape(2), func(s *stage) {
		s.devices[0].apart = map[int]bool{0: true, 1: true}
		s.isolate(2)
		s.pass(10)
		s.force(1)
		s.await(60, "n1 goes on alone", func() bool { return s.alone(1) })
		s.wish(1, event.Request{Commands: []cluster.Command{{Remove: &cluster.Remove{Node: "n2", RaftID: s.member(2).RaftID}}}})
		s.heal(2)
		s.await(30, "n2 knows that it was removed", func() bool { return s.host(2).daemon != nil && s.host(2).daemon.local.Removed != "" })
		s.isolate(2)
		s.restart(2, time.Second)
		s.pass(2)
		since := s.boots()
		s.devices[0].apart = nil
		s.pass(90)
		s.noShots(since, 1)
		s.heal(2)
		s.startAfresh(2)
	})
}

func TestARemovedNodeStopsItsSite(t *testing.T) {
	play(t, watchdogs(site(3)), func(s *stage) {
		s.removeUnawares()
		ops := s.begun(3)
		s.heal(3)
		s.pass(30)
		s.wantBegun(ops, "stop vip", "stop site")
		s.startAfresh(3)
	})
}

func TestAnOwnStartExcusesNoLaterOutage(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.crash(1, 2)
		s.boot(2)
		s.await(12, "the site starts", s.servesSite(2))
		s.quorumReturns(2, 1)
		before := s.unplannedDowntime("w")
		for _, findings := range []map[string]cluster.Finding{{siteName: {State: cluster.CheckFailed, Reason: "status 500"}}, nil} {
			s.wish(s.leader(), event.Request{Commands: append(s.member(1).SetFindings(findings), s.member(2).SetFindings(findings)...)})
			s.pass(20)
		}
		if down := s.unplannedDowntime("w") - before; down < 19*time.Second {
			t.Errorf("%v: the history has %v of an outage of 20 s", s, down)
		}
	})
}

// Without stateless resources, a shutdown adds nothing to what the loss of quorum has stopped.
func TestAShutdownRepeatsNoFailedStop(t *testing.T) {
	play(t, noFencing(shape(3)), func(s *stage) {
		n, stops := s.runs("r1"), 0
		s.onOperation = func(h *Host, op *event.Operation) {
			if h == s.host(n) && op.Action == "stop" && op.Name == "r1" {
				stops++
			}
		}
		s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentFails, until: s.now + time.Hour})
		s.isolate(n)
		s.await(120, "it tries to stop", func() bool { return stops > 0 })
		s.pass(10)
		s.host(n).daemonStep(event.Stopping{})
		s.never(20, "the stop is repeated", func() bool { return stops > 1 })
		s.agent = nil
		s.crash(n)
		s.heal(n)
		s.boot(n)
	})
}

// One instance of the former clone keeps running. Its grant must not hold up a restart.
func TestAFormerSiteIsRestarted(t *testing.T) {
	play(t, site(2), func(s *stage) {
		config := s.shape.config()
		config.Resources = []cluster.Resource{primitive(siteName)}
		s.wish(1, apply(config))
		once := func() bool { return len(s.truth.Owners(siteName)) == 1 }
		s.pass(10)
		s.await(1, "the site runs once", once)
		for _, h := range s.hosts {
			h.agents.die(siteName)
		}
		s.await(5, "the site is restarted", once)
		s.wish(1, apply(s.shape.config()))
	})
}

// A probe finds the former speaker, whose stop is slow.
func TestAFormerSpeakerGetsNoSecondGrant(t *testing.T) {
	play(t, watchdogs(site(3)), func(s *stage) {
		s.isolate(3)
		s.await(30, "it counts as off", func() bool { return s.member(3) != nil && s.member(3).Off() })
		s.holdNext("stop", s.host(1), s.host(2))
		s.wish(s.leader(), event.Request{Commands: append(apply(s.fencedAddress()).Commands, cluster.Command{Forget: &cluster.HistoryForget{Resource: addressName}})})
		s.never(5, "the address has an exclusive grant", func() bool { return s.agreedState().GrantHolders(addressName) != nil })
		s.release(s.host(1), "stop")
		s.release(s.host(2), "stop")
		s.heal(3)
		s.await(60, "the address runs once", func() bool { return s.agreedState().Reclassified == nil && len(s.truth.Owners(addressName)) == 1 })
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

// A new daemon reports its speaker by the name of an instance, when the address has none any more.
func TestAFormerSpeakerIsReportedAfterTheChange(t *testing.T) {
	play(t, watchdogs(site(3)), func(s *stage) {
		n := s.next(s.leader())
		s.holdNext("stop", s.host(n))
		s.wish(s.leader(), apply(s.fencedAddress()))
		s.await(5, "the speaker begins to stop", func() bool { return s.host(n).running("stop") != nil })
		s.restart(n, 0)
		s.pass(1)
		s.release(s.host(n), "stop")
		s.await(30, "the address runs once", func() bool { return s.agreedState().Reclassified == nil && len(s.truth.Owners(addressName)) == 1 })
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

// A node alone calls its speaker the first instance, as another node does. The log learns of it after the change.
func TestASpeakerOfALoneNodeIsReportedAfterTheChange(t *testing.T) {
	play(t, watchdogs(site(3)), func(s *stage) {
		s.isolate(3)
		s.crash(3)
		s.await(40, "it counts as off", func() bool { return s.leader() > 0 && s.member(3) != nil && s.member(3).Off() })
		s.boot(3)
		s.await(20, "it starts the site", s.servesSite(3))
		s.holdNext("stop", s.hosts...)
		s.wish(s.leader(), apply(s.fencedAddress()))
		s.heal(3)
		s.await(15, "it has a grant, and the change is settled", func() bool {
			state := s.agreedState()
			return state.Reclassified == nil && slices.ContainsFunc(state.Grants, func(g cluster.Grant) bool { return g.Resource == addressName && g.Holders[0].Node == "n3" })
		})
		s.agent = nil
		for _, h := range s.hosts {
			if h.running("stop") != nil {
				s.release(h, "stop")
			}
		}
		s.await(30, "the address runs once", func() bool { return len(s.truth.Owners(addressName)) == 1 })
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

// The log still shows the speaker as stopped, which a former daemon has reported.
func TestAnOldHistoryIsNoProbeOfASpeaker(t *testing.T) {
	play(t, site(3), func(s *stage) {
		n := s.next(s.leader())
		s.drain(s.host(n).name, 20*time.Second)
		s.isolate(n)
		s.await(30, "its standby ends, and it serves", s.servesSite(n))
		s.wish(s.leader(), apply(s.fencedAddress()))
		s.pass(5)
		h := s.host(n)
		s.holdNext("monitor", h)
		h.kill()
		h.loseRecords(true)
		delete(h.agents.record, addressName) // only the site is found by its process
		s.startAgain(h, 0)
		s.heal(n)
		s.pass(3) // the node catches up with the log, while its report waits for the site's probe
		s.release(h, "monitor")
		s.await(60, "the address runs once", func() bool { return s.agreedState().Reclassified == nil && len(s.truth.Owners(addressName)) == 1 })
		s.wish(s.leader(), apply(s.shape.config()))
	})
}

func TestAChangeOfTakeoverWaitsForAStartingSpeaker(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.holdNext("start", s.host(2))
		s.host(2).agents.die(addressName)
		s.await(5, "the speaker starts again", func() bool { return s.host(2).running("start") != nil })
		s.wish(1, apply(s.fencedAddress()))
		s.never(5, "the wait ends", func() bool { return s.agreedState().Reclassified == nil })
		s.release(s.host(2), "start")
		s.await(30, "the address runs once", func() bool { return s.agreedState().Reclassified == nil && len(s.truth.Owners(addressName)) == 1 })
		s.wish(1, apply(s.shape.config()))
	})
}

// The status must name every node that may serve, and not only those on which the log has an instance.
func TestAnAbsentNodeMayServeBesideALostOne(t *testing.T) {
	play(t, site(5), func(s *stage) {
		for _, node := range []string{"n3", "n4", "n5"} {
			s.wish(1, event.Request{Commands: []cluster.Command{{Attribute: &cluster.AttributeChange{Node: node, Name: "standby", Value: "on"}}}})
		}
		s.stopInOrder(2)
		s.await(60, "n2 has left", s.ended(2))
		s.isolate(2)
		s.begin(2)
		s.await(60, "n2 serves without quorum", s.servesSite(2))
		s.crash(1)
		s.pass(2 * settleTime.Seconds())
		if got := s.host(3).view().Service(siteName).MaybeOn; !slices.Equal(got, []string{"n1", "n2"}) {
			s.t.Errorf("%v: the site may run on %v, want n1 and n2", s, got)
		}
		s.heal(2)
	})
}

// Until a node has reported, the log lacks what it started without quorum.
func TestAJoiningNodeMayServe(t *testing.T) {
	play(t, site(3), func(s *stage) {
		for _, node := range []string{"n1", "n3"} {
			s.wish(1, event.Request{Commands: []cluster.Command{{Attribute: &cluster.AttributeChange{Node: node, Name: "standby", Value: "on"}}}})
		}
		s.stopInOrder(2)
		s.await(60, "n2 has left", s.ended(2))
		s.isolate(2)
		s.begin(2)
		s.await(60, "n2 serves without quorum", s.servesSite(2))
		s.restart(2, time.Second)
		s.holdNext("monitor", s.host(2))
		s.heal(2)
		s.await(10, "n2 is admitted", func() bool { return s.member(2).State == cluster.NodeJoining })
		s.pass(1)
		if got := s.host(1).view().Service(siteName); got.State != client.ServiceUnknown || !slices.Equal(got.MaybeOn, []string{"n2"}) {
			s.t.Errorf("%v: the site is %s and may run on %v, want unknown and n2", s, got.State, got.MaybeOn)
		}
		s.agent = nil
		for s.host(2).running("monitor") != nil {
			s.release(s.host(2), "monitor")
		}
	})
}
