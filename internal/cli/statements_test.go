package cli

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/view/health"
)

// serveWithoutQuorum leaves alpha without it for longer than a lease, with its resources and peers.
func (w *world) serveWithoutQuorum() {
	w.local.Quorate, w.local.Leader, w.local.Contact = false, "", time.Minute
	w.local.Own = slices.Clone(w.state.Member("alpha").History)
}

// backdate sets when the log has last changed the nodes of a resource.
func (w *world) backdate(id string, ago time.Duration) {
	w.change(func(s *cluster.State) {
		i := slices.IndexFunc(s.Facts.Services, func(x *cluster.ServiceFacts) bool { return x.Name == id })
		s.Facts.Services[i].Since = time.Now().Add(-ago)
	})
}

// endStreams leaves the primary of "orders" without replicas, as it has told the log some time ago.
func (w *world) endStreams(ago time.Duration) {
	w.local.Replicas[0].Report.Streams = nil
	w.change(func(s *cluster.State) {
		halt := cluster.Span{From: time.Now().Add(-ago), State: cluster.SpanUnplanned}
		s.Chronicle.Halts = []*cluster.Record{{Name: "orders", Spans: []cluster.Span{halt}}}
	})
}

func (w *world) named(name string) client.NamedService {
	all := health.Of(w.View(), w.Warnings()).Services()
	return all[slices.IndexFunc(all, func(x client.NamedService) bool { return x.Name == name })]
}

func TestUpNeedsTheHoldersStatement(t *testing.T) {
	says := func(w *world, flags ...heartbeat.Address) {
		w.peer("beta").Holds = append(w.peer("beta").Holds, flags...)
	}
	fallSilent := func(w *world, age time.Duration) {
		w.peer("beta").Late, w.peer("beta").Links = true, []event.LinkView{{Age: age}}
	}
	for name, c := range map[string]struct {
		cause func(*world)
		want  string
	}{
		"it can commit":       {func(*world) {}, "front is up on beta."},
		"a heartbeat is late": {func(w *world) { fallSilent(w, time.Second) }, "front is up on beta."},
		"it has fallen silent": {func(w *world) { fallSilent(w, 3*time.Second) },
			"front may be down, and the cluster is recovering it: beta has stopped sending heartbeats."},
		"it has announced a restart": {func(w *world) { fallSilent(w, 3*time.Second); w.peer("beta").Restarting = true }, "front is up on beta."},
		"its gateway is lost": {func(w *world) { says(w, heartbeat.NoGatewayFor("ip")) },
			"front is at risk, and needs you: beta gets no answer from its gateway"},
		"it serves without quorum": {func(w *world) { w.serveWithoutQuorum(); says(w, heartbeat.ServesTheRest) }, "front is up on beta."},
		"it fails without quorum": {func(w *world) { w.serveWithoutQuorum(); says(w, heartbeat.Fails("front"), heartbeat.ServesTheRest) },
			"front is down as far as alpha knows, and needs you: beta reports that it does not serve it."},
		"it fails a site without quorum": {func(w *world) { w.serveWithoutQuorum(); says(w, heartbeat.FailsSome("front"), heartbeat.ServesTheRest) },
			"front is at risk, and needs you: beta reports that it fails some of its clients."},
		"its doubt is left from an election": {func(w *world) { says(w, heartbeat.CannotTell("front")) }, "front is up on beta."},
		"it cannot tell, and neither has quorum": {func(w *world) {
			w.serveWithoutQuorum()
			says(w, heartbeat.CannotTell("front"), heartbeat.ServesTheRest)
		}, "front may be down"},
		"it reports to a log that alpha lacks": {(*world).serveWithoutQuorum, "front may be down"},
		"it runs an older version": {func(w *world) {
			w.change(func(s *cluster.State) { s.Member("beta").Format = cluster.FormatStatements - 1 })
			w.serveWithoutQuorum()
		}, "front is up on beta."},
		"only its advertisements are heard": {func(w *world) {
			*w.peer("beta") = event.PeerView{Node: "beta"}
			w.serveWithoutQuorum()
			w.local.Holds = []heartbeat.Address{heartbeat.HeardOnMember("ip")}
		}, "front is up on beta."},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "alpha", "beta")
			w.text = ""
			w.add(siteConfig)
			says(w, heartbeat.AddressOf("ip"))
			c.cause(w)
			if got := w.named("front").Summary; !strings.HasPrefix(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
			holder := health.Of(w.View(), w.Warnings()).Status().Nodes[1]
			isSilent := holder.Label.Word == "silent" && holder.State == "pending"
			if isSilent != strings.Contains(c.want, "stopped sending heartbeats") {
				t.Errorf("the holder is shown as silent: %t", isSilent)
			}
		})
	}
}

func TestAHandoverIsNoOutage(t *testing.T) {
	report := func(w *world, ago time.Duration) {
		w.applyAll(w.state.Member("beta").SetHeld(nil))
		w.backdate("ip", ago)
	}
	allUnfit := func(w *world) {
		w.local.Holds = []heartbeat.Address{heartbeat.UnfitFor("ip")}
		w.peer("beta").Holds = w.local.Holds
	}
	for name, c := range map[string]struct {
		cause  func(*world)
		served bool
	}{
		"its speaker is stopping": {func(w *world) {
			w.peer("beta").Holds = []heartbeat.Address{heartbeat.AddressOf("ip")}
			last := w.state.Member("beta").LastCall
			w.local.Endings = []event.Ending{{Node: "beta", Counter: 1, After: last, Name: "ip", Action: "stop", Ordered: true}}
		}, true},
		"the heartbeats tell first": {func(*world) {}, true},
		"the log tells too":         {func(w *world) { report(w, 0) }, true},
		"no backup has taken over":  {func(w *world) { report(w, 3*time.Second) }, false},
		"no backup is fit":          {allUnfit, false},
		"the holder is silent":      {func(w *world) { w.peer("beta").Late = true }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "alpha", "beta", "gamma")
			w.text = ""
			w.add(siteConfig)
			w.silence("gamma", cluster.NodeLost, "no heartbeat")
			w.applyAll(w.state.Member("beta").SetHeld([]string{"ip"}))
			c.cause(w)
			s := health.Of(w.View(), w.Warnings()).Status()
			if isServed := strings.HasPrefix(s.Headline, "All services are up."); isServed != c.served {
				t.Errorf("the headline is %q, with the problems %+v", s.Headline, s.Problems)
			}
		})
	}
}

func TestRoutineStepsNeedNobody(t *testing.T) {
	bothSayHeld := func(w *world) { w.local.Holds = []heartbeat.Address{heartbeat.AddressOf("ip")} }
	bothReportHeld := func(w *world, ago time.Duration) {
		bothSayHeld(w)
		w.applyAll(w.state.Member("alpha").SetHeld([]string{"ip"}))
		w.backdate("ip", ago)
	}
	for name, c := range map[string]struct {
		cause func(*world)
		want  string
	}{
		"the heartbeats of two holders overlap": {bothSayHeld, "All services are up."},
		"the former holder restarts its daemon": {func(w *world) {
			bothSayHeld(w)
			w.applyAll(w.state.Member("alpha").SetHeld([]string{"ip"}))
			w.peer("beta").Restarting = true
		}, "All services are up."},
		"their reports overlap": {func(w *world) { bothReportHeld(w, 0) }, "All services are up."},
		"both keep the address": {func(w *world) { bothReportHeld(w, 3*time.Second) }, "All services are up, but a problem needs you."},
		"the leader changes":    {func(w *world) { w.local.Quorate, w.local.Leader = false, "" }, "All services are up."},
		"no leader is found":    {(*world).serveWithoutQuorum, "front may be down"},
		"the holder has yet to leave for its standby": {func(w *world) { w.attribute("beta", "standby", "true") },
			"All services are up. front is at risk, because beta is in standby."},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "alpha", "beta")
			w.text = ""
			w.add(siteConfig)
			w.applyAll(w.state.Member("beta").SetHeld([]string{"ip"}))
			w.peer("beta").Holds = []heartbeat.Address{heartbeat.AddressOf("ip")}
			c.cause(w)
			if s := health.Of(w.View(), w.Warnings()).Status(); !strings.HasPrefix(s.Headline, c.want) {
				t.Errorf("the headline is %q, with the problems %+v", s.Headline, s.Problems)
			}
		})
	}
}

func TestAnElectionAfterACrashIsNoRoutine(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.local.Quorate, w.local.Leader = false, ""
	*w.peer("gamma") = event.PeerView{Node: "gamma"}
	if problems := health.Of(w.View(), w.Warnings()).Problems; !health.Critical(problems) {
		t.Errorf("got %+v", problems)
	}
}

func TestWaitingIncludesTheElectionOfAHolder(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.add(strings.Replace(siteConfig, `cluster "web" {}`, "", 1))
	w.change(func(s *cluster.State) { s.Member("alpha").HistoryOf("ip").Newest().LastRun = time.Now().Unix() })
	waits := func() string { return serveWorld(t, api.NewHandler(w)).request("GET", "/v1/pending", "").Body.String() }
	if got := waits(); !strings.Contains(got, "the election of the holder of ip") {
		t.Errorf("without a holder: %s", got)
	}
	w.local.Holds = []heartbeat.Address{heartbeat.AddressOf("ip")}
	if got := waits(); strings.Contains(got, "election") {
		t.Errorf("with a holder: %s", got)
	}
}

func TestAPrimaryWithoutQuorumStatesWhatItKnows(t *testing.T) {
	loseReplicas := func(w *world) {
		*w.peer("beta"), *w.peer("gamma") = event.PeerView{Node: "beta"}, event.PeerView{Node: "gamma"}
	}
	for name, c := range map[string]struct {
		cause func(*world)
		want  client.ClientState
		says  []heartbeat.Address
	}{
		"its replicas are heard":   {func(*world) {}, client.StateAtRisk, nil},
		"they only seem to stream": {loseReplicas, client.StateUnknown, []heartbeat.Address{heartbeat.CannotTell("orders")}},
		"commits wait": {func(w *world) {
			loseReplicas(w)
			w.local.Replicas[0].Report.Stalled = true
		}, client.StateDown, []heartbeat.Address{heartbeat.Fails("orders")}},
		"their streams have ended": {func(w *world) {
			loseReplicas(w)
			w.local.Replicas[0].Report.Streams = nil
		}, client.StateDown, []heartbeat.Address{heartbeat.Fails("orders")}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "alpha", "beta", "gamma")
			w.database("", "beta", "gamma")
			w.settle()
			w.serveWithoutQuorum()
			c.cause(w)
			if got := w.named("orders"); got.State != c.want {
				t.Errorf("got %+v, want it %s", got, c.want)
			}
			if got := health.Statements(w.View()); !slices.Equal(got, append(c.says, heartbeat.ServesTheRest)) {
				t.Errorf("it states %v, want %v", got, c.says)
			}
		})
	}
}

func TestAReplicaConfirmsUntilItsStreamEnds(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.database("synchronous_min = 1", "beta")
	w.settle()
	last := w.state.Member("beta").LastCall
	w.local.Endings = []event.Ending{{Node: "beta", Counter: 1, After: last, Name: "orders-server", Action: "stop", Ordered: true}}
	if got := w.named("orders"); got.State != client.StateAtRisk {
		t.Errorf("when its stop has begun: %+v", got)
	}
	w.endStreams(time.Minute)
	if got := w.named("orders"); got.State != client.StateDown {
		t.Errorf("when its stream has ended: %+v", got)
	}
}

func TestAPrimaryThatLacksALibraryFailsItsClients(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	copyFinds(0, replication.CannotServe)(w)
	if got := w.named("orders"); got.State != client.StateAtRisk || !got.NeedsAction {
		t.Errorf("got %+v", got)
	}
}

func TestASiteIsDownWhereTheTrafficIs(t *testing.T) {
	for _, failing := range []string{"alpha", "beta", "gamma"} {
		w := newWorld(t, "alpha", "beta", "gamma")
		w.failBlog(false, failing)
		if got := w.named("pool"); got.Partial != slices.Contains(got.On, failing) {
			t.Errorf("with the site failing on %s: %+v", failing, got)
		}
	}
}

func TestADatabaseServesWithoutItsReadAddress(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	for _, node := range []string{"alpha", "beta", "gamma"} {
		w.failsOn["start orders-read-address "+node] = true
	}
	w.database(`read_address = "10.0.0.10/24"`, "beta", "gamma")
	w.settle()
	if got := w.named("orders"); got.State != client.StateAtRisk || !strings.HasPrefix(got.Reason, "its read address is not served") {
		t.Errorf("got %+v", got)
	}
}

func TestAPrimaryServesDuringItsCheckpoint(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.database("", "beta")
	w.settle()
	alpha := w.state.Member("alpha")
	w.local.Endings = []event.Ending{{Node: "alpha", Counter: 1, After: alpha.LastCall, Name: "orders-server", Action: "demote", Ordered: true}}
	w.local.Holds = []heartbeat.Address{heartbeat.StillServes("orders-server")}
	if got := w.named("orders"); health.MayBeDown(got.State) {
		t.Errorf("while it prepares its demotion: %s", got.Summary)
	}
	w.local.Holds = nil
	if got := w.named("orders"); got.State != client.StateDown {
		t.Errorf("after that: %s", got.Summary)
	}
}

func TestALostHostHidesNoOutage(t *testing.T) {
	for want, heard := range map[client.ClientState][]heartbeat.Address{
		client.StateDown:    nil,
		client.StateUnknown: {heartbeat.HeardOnMember("ip")},
	} {
		w := newWorld(t, "alpha", "beta", "gamma")
		w.text = ""
		w.add(siteConfig)
		w.silence("gamma", cluster.NodeLost, "no heartbeat")
		w.applyAll(w.state.Member("beta").SetHeld([]string{"ip"}))
		w.applyAll(w.state.Member("beta").SetHeld(nil))
		w.peer("beta").Holds = []heartbeat.Address{heartbeat.UnfitFor("ip")}
		w.local.Holds = append(heard, heartbeat.UnfitFor("ip"))
		if got := w.named("front"); got.State != want {
			t.Errorf("got %q, want it %s", got.Summary, want)
		}
	}
}

func TestAPrimaryIsGoneWithItsBoot(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.database("", "beta")
	w.settle()
	w.local.Incarnation.Boot = "a later one"
	if got := w.named("orders"); got.State != client.StateDown {
		t.Errorf("got %q", got.Summary)
	}
}

func TestCommitsMayPauseForTheRestartOfAReplica(t *testing.T) {
	for waited, want := range map[time.Duration]string{
		0:               "All services are up. orders is at risk, because its commits pause while a replica restarts.",
		3 * time.Second: "orders is down",
	} {
		w := threeCopies(t, "synchronous_min = 1", "beta")
		w.endStreams(waited)
		if s := health.Of(w.View(), w.Warnings()).Status(); !strings.HasPrefix(s.Headline, want) {
			t.Errorf("after %v the headline is %q", waited, s.Headline)
		}
	}
}

func TestAPrimarySeesAPauseBeforeTheLogDoes(t *testing.T) {
	w := threeCopies(t, "synchronous_min = 1", "beta")
	w.local.Replicas[0].Report.Streams = nil
	if x := w.named("orders"); x.State != client.StateAtRisk || x.NeedsAction {
		t.Errorf("got %s", x.Summary)
	}
	w.local.Unwritable = true
	if x := w.named("orders"); x.State != client.StateDown {
		t.Errorf("while the log cannot learn of it: %s", x.Summary)
	}
}

func TestAStalledDiskIsNoPauseForAReplica(t *testing.T) {
	w := threeCopies(t, "synchronous_min = 1", "beta")
	w.endStreams(0)
	w.local.Replicas[0].Report.DiskDown = true
	if x := w.named("orders"); x.State != client.StateDown {
		t.Errorf("got %s", x.Summary)
	}
}

func TestASilentReplicaIsNotBeingBuilt(t *testing.T) {
	for _, isSilent := range []bool{false, true} {
		w := threeCopies(t, "synchronous_min = 1", "beta", "gamma")
		w.local.Replicas[0].Report.Streams, w.local.Replicas[0].Report.Stalled = nil, true
		w.local.Replicas[1].Report.Source, w.local.Replicas[2].Report.Source = "alpha", "alpha"
		w.peer("beta").Late, w.peer("gamma").Late = isSilent, isSilent
		if x := w.named("orders"); strings.Contains(x.Reason, "being built") == isSilent {
			t.Errorf("silent %t: %s", isSilent, x.Summary)
		}
	}
}

func TestARiskDoesNotHideAFault(t *testing.T) {
	w := threeCopies(t, "synchronous_min = 1", "beta")
	headline := func() string { return health.Of(w.View(), w.Warnings()).Status().Headline }
	if got := headline(); !strings.HasPrefix(got, "All services are up. orders is at risk") {
		t.Fatalf("set-up: %s", got)
	}
	w.local.Replicas[1].Report.Findings = []replication.Finding{{Kind: replication.RefusesAgent, Text: "a fault"}}
	if got := headline(); !strings.HasPrefix(got, "All services are up, but a problem needs you. orders is at risk") {
		t.Errorf("got %s", got)
	}
}

func TestAnAddressGetsAMomentToFollowItsPrimary(t *testing.T) {
	for ago, needsAction := range map[time.Duration]bool{0: false, time.Minute: true} {
		w := threeCopies(t, "", "beta")
		const address = "orders-address"
		agent := w.state.Config.FindResource(address).Agent
		w.result(&cluster.Action{Name: address, Instance: address, Node: "alpha", Agent: agent}, "stop", cluster.CodeOK)
		w.change(func(s *cluster.State) {
			s.Grants = slices.DeleteFunc(slices.Clone(s.Grants), func(g cluster.Grant) bool { return g.Resource == address })
		})
		w.backdate("orders", ago)
		if x := w.named("orders"); x.State != client.StateDown || x.NeedsAction != needsAction {
			t.Errorf("%v after the promotion: %s", ago, x.Summary)
		}
	}
}

func TestADatabaseInMaintenanceHasTheStateOfItsServer(t *testing.T) {
	w := threeCopies(t, "", "beta")
	w.prints("resource maintenance orders on")
	own := &w.local.Replicas[0].Report
	own.Role = replication.Starting // It shuts down.
	if x := w.named("orders"); x.State != client.StateDown {
		t.Errorf("while its server stops: %s", x.Summary)
	}
	*own = replication.Report{Data: replication.Unusable, Foreign: true}
	w.monitor("orders-server", cluster.CodePromoted, cluster.CodeNotRunning)
	if x := w.named("orders"); x.State != client.StateAtRisk || !strings.Contains(x.Reason, "by hand") {
		t.Errorf("with a server that was started by hand: %s", x.Summary)
	}
}
