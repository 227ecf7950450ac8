package cli

import (
	"bytes"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

var (
	walEnd    = replication.Position{Timeline: 1, Offset: 1 << 20}
	timelines = replication.History{{Timeline: 1}}
)

// sealedDatabase adds the database orders in a closed epoch. alpha was its primary, and committed alone.
func (w *world) sealedDatabase(lines string) replication.Record {
	w.add("postgres \"orders\" {\n address = \"10.0.0.9/24\"\n" + lines + "\n}")
	r := replication.Record{
		System: "1", Epoch: 2, Primary: replication.Member{Node: "alpha", Copy: 1}, History: timelines, Floor: walEnd, Sets: []replication.Set{{Serial: 4}},
		Copies: map[string]replication.Copy{}, Answers: map[string]replication.Answer{},
	}
	for i, m := range w.state.Members {
		id := replication.CopyID(i + 1)
		r.Copies[m.Name] = replication.Copy{ID: id, Flushed: walEnd}
		r.Answers[m.Name] = replication.Answer{Data: replication.Present, Copy: id, Position: walEnd, History: timelines}
		w.local.Replicas = append(w.local.Replicas, event.Replica{Node: m.Name, Resource: "orders-server", Report: replication.Report{
			Data: replication.Present, System: "1", Copy: id, Role: replication.Replica, Sealed: true, Position: walEnd,
		}})
	}
	return r
}

func (w *world) record(r replication.Record) {
	w.change(func(s *cluster.State) { s.Databases = []cluster.Database{{Resource: "orders-server", Record: r}} })
}

// database adds the database orders with its primary on alpha, and these replicas that confirm.
func (w *world) database(lines string, confirming ...string) {
	r := w.sealedDatabase(lines)
	r.Answers = map[string]replication.Answer{"alpha": r.Answers["alpha"]}
	w.record(r)
	w.settle()
	r.Phase, r.Answers, r.Sets = replication.Serving, nil, []replication.Set{{Serial: 4, K: min(1, len(confirming))}}
	primary := &w.local.Replicas[0].Report
	primary.Role, primary.Enforced = replication.Primary, 4
	for _, node := range confirming {
		r.Sets[0].Members = append(r.Sets[0].Members, r.Member(node))
		primary.Streams = append(primary.Streams, replication.Stream{Name: r.Member(node).Name(r.Epoch), Replayed: walEnd.Offset - 2048})
	}
	w.record(r)
}

// blockedDatabase has a former primary that cannot read its data.
func (w *world) blockedDatabase() {
	r := w.sealedDatabase("")
	r.Answers["alpha"] = replication.Answer{Data: replication.Unusable}
	w.local.Replicas[0].Report = replication.Report{Data: replication.Unusable}
	w.record(r)
}

func (w *world) shows(texts ...string) {
	w.t.Helper()
	var out bytes.Buffer
	printStatus(&out, style{}, health.Of(w.View(), nil).Status())
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), text) {
			w.t.Errorf("the status lacks %q:\n%s", text, &out)
		}
	}
}

func TestStatusOfADatabase(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.database("", "beta")
	w.local.Replicas[2].Report.Job = &replication.Job{Kind: replication.Rebuild, Done: 1 << 30, Total: 4 << 30}
	w.shows("database orders: serving, 1 replica confirms each commit", "alpha primary, timeline 1 beta streaming yes 2.0 KiB gamma rebuilding, 25 % of 4.0 GiB",
		"connect: host=10.0.0.9 port=5432 connect_timeout=2")

	r := w.state.Replicated("orders-server")
	r.Sets = append([]replication.Set{{Serial: 3}}, r.Sets...)
	w.record(r)
	w.shows("serving without a synchronous replica", "beta streaming no")

	w = newWorld(t, "alpha", "beta", "gamma")
	w.blockedDatabase()
	w.shows("database orders: blocked: waiting for alpha", "alpha unusable beta awaiting a primary",
		"only if another node has some after WAL position 0/100000 on timeline 1", "ha postgres promote orders beta --accept-loss")
}

func TestOutputsAgreeOnWrites(t *testing.T) {
	disconnect := func(r *replication.Report) { r.Streams = nil }
	for _, c := range []struct {
		name, lines     string
		change          func(primary *replication.Report)
		up, here, reads bool
	}{
		{"healthy", "", func(*replication.Report) {}, true, true, true},
		{"a lost replica is about to be dropped", "", disconnect, false, true, true},
		{"too few replicas", "synchronous_min = 1", disconnect, false, false, true},
		{"a commit has waited for seconds", "", func(r *replication.Report) { r.Stalled = true }, false, false, true},
		{"the disk is full", "", func(r *replication.Report) { r.Full = true }, false, false, true},
		{"it is read-only", "", func(r *replication.Report) { r.NoWrites = "it is read-only" }, false, false, true},
		{"the server does not respond", "", func(r *replication.Report) { r.Role = replication.Starting }, false, false, false},
		{"it refuses the agent", "", func(r *replication.Report) {
			r.Role, r.Streams, r.Findings = replication.Starting, nil, []replication.Finding{{Kind: replication.RefusesAgent}}
		}, true, true, true},
		{"a new session gets no answer", "", func(r *replication.Report) { r.Unresponsive = true }, false, true, true},
		{"it refuses the agent, which sees no confirmations", "synchronous_min = 1", func(r *replication.Report) {
			r.Role, r.Stalled, r.Findings = replication.Starting, true, []replication.Finding{{Kind: replication.RefusesAgent}}
		}, true, true, true},
		{"a disk is slow", "", func(r *replication.Report) { r.Findings = []replication.Finding{{Kind: replication.DiskHangs}} }, false, true, true},
		{"the inspection waits for a disk", "", func(r *replication.Report) { *r = replication.Report{Role: replication.Starting} }, false, true, true},
		{"a disk is down", "", func(r *replication.Report) { r.DiskDown = true }, false, false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, "alpha", "beta")
			w.database(c.lines, "beta")
			c.change(&w.local.Replicas[0].Report)
			o := serveWorld(t, api.NewHandler(w))
			metrics := o.request("GET", "/metrics", "").Body.String()
			for _, sample := range []string{`ha_resource_up{resource="orders-server"} 1`, `ha_resource_up{resource="orders-address"} 1`, `ha_database_writable{database="orders"} 1`} {
				if strings.Contains(metrics, sample) != c.up {
					t.Errorf("%s: want %t", sample, c.up)
				}
			}
			var ready client.Readiness
			o.run(&ready, "ready")
			for _, x := range ready.Services {
				if strings.HasPrefix(x.ID, "orders") && (x.State == report.Serving) != c.up {
					t.Errorf("'ha ready' has %s as %s", x.ID, x.State)
				}
			}
			for path, want := range map[string]bool{"orders/here?role=promoted": c.here, "orders-server/here?role=promoted": c.here, "orders-address/here": c.here, "orders/here": c.reads} {
				if answer := o.request("GET", "/v1/resources/"+path, ""); (answer.Code == http.StatusOK) != want {
					t.Errorf("%s answers %d: %s", path, answer.Code, answer.Body)
				}
			}
		})
	}
}

func TestAReplicaOutlivesItsDaemon(t *testing.T) {
	for name, c := range map[string]struct {
		lostFor            time.Duration
		isHeard, isStalled bool
		isDown             bool
	}{
		"it has just been lost":  {},
		"its daemon is back":     {lostFor: time.Minute, isHeard: true},
		"it stays silent":        {lostFor: 2 * time.Second, isDown: true},
		"it confirms no commits": {isHeard: true, isStalled: true, isDown: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "alpha", "beta", "gamma")
			w.database("synchronous_min = 1", "beta")
			now := time.Now()
			w.change(func(s *cluster.State) {
				s.Member("beta").State, s.Member("beta").Since = cluster.NodeLost, now.Add(-c.lostFor)
			})
			w.peer("beta").Reachable, w.peer("beta").Heard = false, c.isHeard
			w.local.Replicas[0].Report.Stalled = c.isStalled
			x := status.Of(w.state, &w.local, now).Database("orders")
			if isDown := x.State == client.DatabaseWaiting; isDown != c.isDown {
				t.Errorf("the database is %s: %s", x.State, x.Why)
			}
		})
	}
}

func TestADatabaseWithoutItsAddressSaysSo(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.database("", "beta")
	before := w.View().Database("orders")
	w.change(func(s *cluster.State) {
		m := s.Member("alpha")
		m.History = slices.DeleteFunc(slices.Clone(m.History), func(h cluster.ResourceHistory) bool { return h.ID == "orders-address" })
	})
	if after := w.View().Database("orders"); !before.Writable || after.Writable {
		t.Errorf("writable is %t with the address, and %t without it", before.Writable, after.Writable)
	}
	w.shows("database orders: the primary runs, but its virtual IP orders-address is down", "connect, once orders-address is up:")
	if v, _ := judgeState(&w.View().Status, "orders", "promoted", ""); v.Answer != answerYes || !strings.HasSuffix(v.Text, "orders-address is down") {
		t.Errorf("'ha is': %+v", v)
	}
}

func TestExplainNamesTheFaultBehindAnAddress(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.database("", "beta")
	w.local.Replicas[0].Report.Stalled = true
	if text, err := w.command("explain", "orders-address"); !strings.Contains(text, "orders has its primary on alpha, with the address 10.0.0.9, but takes no commits (") {
		t.Errorf("%s%v", text, err)
	}
	var out bytes.Buffer
	v := w.View()
	plan := &cluster.Plan{Reasons: []cluster.Reason{{Instance: "orders-address", Node: "alpha"}}}
	err := printJSON(&out, status.ReasonsOf(&v.Status, v.Resource("orders-address"), plan))
	if err != nil || !strings.Contains(out.String(), `"outage": "its service is down: orders takes no commits"`) {
		t.Errorf("with --json: %s, %v", &out, err)
	}
}

func TestAFullDiskIsCalledFull(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.database("", "beta")
	w.local.Replicas[0].Report.Full = true
	w.shows("! orders is out of disk space: the primary's disk on alpha is full", "free some space on alpha")
}

func TestAReplicaThatIsRebuiltIsNotOfferedToBalancers(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.database("", "beta")
	if why := w.View().Unserved("orders", "beta", "unpromoted"); why != "" {
		t.Errorf("a streaming replica: %s", why)
	}
	w = newWorld(t, "alpha", "beta")
	w.database("")
	w.local.Replicas[1].Report = replication.Report{Data: replication.Partial, Job: &replication.Job{Kind: replication.Rebuild}}
	if w.View().Unserved("orders", "beta", "unpromoted") == "" {
		t.Error("a replica without a server is offered")
	}
}

func TestAdviceForANodeThatAPromotionWaitsFor(t *testing.T) {
	for config, want := range map[string]string{
		`node "alpha" { standby = true }`:     "ha node online alpha",
		`node "alpha" { maintenance = true }`: "ha node ready alpha",
		ban("orders", "alpha"):                "allow the server to run on alpha",
	} {
		w := newWorld(t, "alpha", "beta", "gamma")
		r := w.sealedDatabase("")
		w.add(config)
		w.change(func(s *cluster.State) {
			m := s.Member("alpha")
			m.History = slices.DeleteFunc(slices.Clone(m.History), func(h cluster.ResourceHistory) bool { return cluster.ConfiguredID(h.ID) == "orders-server" })
		})
		delete(r.Answers, "alpha")
		w.record(r)
		w.shows("blocked: waiting for alpha", want)
	}
}

func TestForecastOfADatabase(t *testing.T) {
	for _, c := range []struct{ lines, confirming, failed, want string }{
		{"", "beta", "alpha", ""},
		{"", "", "alpha", "possible loss: waiting for alpha"},
		{"", "beta", "beta", ""},
		{"synchronous_min = 1", "beta", "alpha", "commits would wait"},
		{"synchronous_min = 1", "beta", "beta", "commits would wait"},
	} {
		w := newWorld(t, "alpha", "beta")
		w.database(c.lines, strings.Fields(c.confirming)...)
		model := readiness.New(readiness.Facts{State: w.state, Now: time.Now(), Leader: "alpha"})
		s := model.WhatIf(report.Fault("node:" + c.failed))
		if e := s.On("orders"); e == nil || (e.Outcome == report.Waits) != (c.want != "") || !strings.Contains(e.Why, c.want) {
			t.Errorf("%+v: %+v", c, e)
		}
	}
}

func TestADatabaseAndItsAddressHaveOneForecast(t *testing.T) {
	for _, c := range []struct {
		lines   string
		fault   report.Fault
		outcome report.Outcome
	}{
		{"", "node:alpha", report.Moves},
		{"", "network:1", report.Stops},
		{"synchronous_min = 1", "node:alpha", report.Waits},
		{"synchronous_min = 1", "node:beta", report.Waits},
	} {
		w := newWorld(t, "alpha", "beta")
		w.database(c.lines, "beta")
		w.change(func(s *cluster.State) { s.Member("alpha").Links = []string{"10.0.0.1", "10.0.1.1"} })
		s := readiness.New(readiness.Facts{State: w.state, Now: time.Now(), Leader: "alpha"}).WhatIf(c.fault)
		db, address := s.On("orders"), s.On("orders-address")
		if db == nil || address == nil || db.Outcome != c.outcome || address.Outcome != c.outcome || db.Outage != address.Outage {
			t.Errorf("%+v: the database has %+v, and its address %+v", c, db, address)
		}
	}
}

func TestAnAddressHasTheOutageOfItsDatabaseServer(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.database("", "beta")
	model := readiness.New(readiness.Facts{State: w.state, Now: time.Now(), Leader: "alpha"})
	var services []report.Service
	for _, v := range w.state.Agreed().Services() {
		services = append(services, report.Service{ID: v.ID})
	}
	const fault = "process:orders-server"
	for _, s := range append(model.Assess(services, false).Singles, model.WhatIf(fault)) {
		db, address := s.On("orders"), s.On("orders-address")
		if s.Faults[0] == fault && (db == nil || address == nil || db.Outage == 0 || db.Outage != address.Outage) {
			t.Errorf("the database has %+v, and its address %+v", db, address)
		}
	}
}

func TestReadAddressIsOnACopyThatIsUpToDate(t *testing.T) {
	for confirming, want := range map[string]string{"beta": "beta", "gamma": "gamma", "": "alpha"} {
		w := newWorld(t, "alpha", "beta", "gamma")
		w.database(`read_address = "10.0.0.10/24"`, strings.Fields(confirming)...)
		w.settle()
		w.shows("orders-read-address started " + want)
	}
}

func TestADatabaseHintNamesSynchronousMinOnlyIfItIsSet(t *testing.T) {
	for _, lines := range []string{"", "synchronous_min = 1"} {
		w := newWorld(t, "alpha", "beta")
		w.database(lines, "beta")
		w.local.Replicas[0].Report.Stalled = true
		w.shows("check the servers and their logs")
		var out bytes.Buffer
		printStatus(&out, style{}, health.Of(w.View(), nil).Status())
		if strings.Contains(out.String(), "synchronous_min") != (lines != "") {
			t.Errorf("with %q:\n%s", lines, &out)
		}
	}
}
