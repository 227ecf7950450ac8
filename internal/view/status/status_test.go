package status

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

var noon = time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)

const exampleConfig = `
fence_device "power" { agent = "fence_x" }
resource "ip" { agent = "ocf:test:x" }
resource "web" { agent = "ocf:test:x" }
resource "log" { agent = "ocf:test:x" }
group "site" { members = ["ip", "web", "log"] }
resource "db" { agent = "ocf:test:x" }
clone "dbs" {
  resource = "db"
  meta     = { promotable = true }
}
`

// example is a cluster of the nodes a, b and c whose state changes by real commands. site runs on
// a, and dbs everywhere with its primary on b.
type example struct {
	*testing.T
	state *cluster.State
	local *event.Local
}

func newExample(t *testing.T, text string) *example {
	x := &example{T: t, state: &cluster.State{Format: cluster.Format, Lineage: cluster.Lineage{ID: "x"}}, local: &event.Local{Node: "a", Leader: "a", Quorate: true}}
	for _, name := range []string{"a", "b", "c"} {
		x.state.Members = append(x.state.Members, cluster.Member{
			Name: name, State: cluster.NodeOnline, Since: noon.Add(-time.Hour), Voter: true, Reported: true, Incarnation: cluster.Incarnation{Node: name, Counter: 1, Boot: name},
		})
		if name != "a" {
			x.local.Peers = append(x.local.Peers, event.PeerView{Node: name, Reachable: true, Heard: true, Links: []event.LinkView{{Up: true}}})
		}
	}
	x.configure(text)
	for _, id := range []string{"ip", "web", "log"} {
		x.result("a", id, "start", 0, 0)
	}
	for _, node := range []string{"a", "b", "c"} {
		x.result(node, "db", "start", 0, 0)
	}
	x.result("b", "db", "promote", 0, 0)
	return x
}

func (x *example) configure(text string) {
	x.Helper()
	cfg, err := config.Parse(config.Source{Name: "example.hcl", Text: []byte(text)})
	if err != nil {
		x.Fatal(err)
	}
	x.state = x.state.WithConfig(*cfg)
}

// with returns the example's configuration with more in the block of a resource.
func with(id, more string) string {
	head := fmt.Sprintf(`resource %q { agent = "ocf:test:x" }`, id)
	return strings.Replace(exampleConfig, head, fmt.Sprintf("resource %q {\n agent = \"ocf:test:x\"\n %s\n}", id, more), 1)
}

func (x *example) apply(c cluster.Command) {
	x.Helper()
	next, rejected := history.Apply(x.state, x.state.Index+1, &cluster.Entry{Time: noon, Commands: []cluster.Command{c}})
	if len(rejected) > 0 && rejected[0] != nil {
		x.Fatal(rejected[0])
	}
	x.state = next
}

// result commits the result of an operation. A monitor is a recurring one, and a failed start is fatal.
func (x *example) result(node, id, operation string, rc, expected int) {
	x.Helper()
	m := x.state.Member(node)
	e := cluster.HistoryEntry{Operation: operation, RC: rc, CallID: m.LastCall + 1, LastRun: noon.Unix(), LastRCChange: noon.Unix(), TransitionKey: cluster.TransitionKey(1, 1, expected, "x")}
	if operation == "monitor" {
		e.IntervalMS = 10000
	}
	x.apply(cluster.Command{History: &cluster.HistoryChange{
		Incarnation: m.Incarnation, Resource: id, Agent: x.state.Config.FindResource(cluster.ConfiguredID(id)).Agent, Entry: e, FailCount: e.Failed(), Fatal: operation == "start",
	}})
}

func (x *example) stop(node string, ids ...string) {
	for _, id := range ids {
		x.result(node, id, "stop", 0, 0)
	}
}

// loseQuorum leaves a without quorum for a minute, reaching only the nodes named.
func (x *example) loseQuorum(reached ...string) {
	x.local.Quorate, x.local.Leader, x.local.Contact, x.local.Own = false, "", time.Minute, x.state.Members[0].History
	for i := range x.local.Peers {
		if p := &x.local.Peers[i]; !slices.Contains(reached, p.Node) {
			p.Reachable, p.Heard, p.Links = false, false, []event.LinkView{{Age: 90 * time.Second}, {Link: 1, Age: 62 * time.Second}}
		}
	}
}

func (x *example) view() *View { return Of(x.state, x.local, noon) }

func TestNodeModes(t *testing.T) {
	standby := []cluster.NVPair{{Name: "standby", Value: "on"}}
	for _, tt := range []struct {
		name   string
		change func(*example)
		want   string // of b
	}{
		{"none", func(*example) {}, ""},
		{"standby in another spelling", func(x *example) { x.configure(exampleConfig + `node "b" { attributes = { standby = "on" } }`) }, "standby"},
		{"standby until the next boot", func(x *example) { x.state.Member("b").Attributes = standby }, "standby"},
		{"standby after a failure", func(x *example) {
			x.configure(with("db", "op \"monitor\" {\n interval = \"10s\"\n on_fail = \"standby\"\n}"))
			x.result("b", "db", "monitor", 1, 0)
		}, "standby"},
		{"maintenance in another spelling", func(x *example) { x.configure(exampleConfig + `node "b" { attributes = { maintenance = "yes" } }`) }, "maintenance"},
		{"a witness by the configuration", func(x *example) { x.configure(exampleConfig + `node "b" { witness = true }`) }, "witness"},
		{"joining is not standby", func(x *example) { x.state.Member("b").State = cluster.NodeJoining }, ""},
		{"detached is not maintenance", func(x *example) { x.state.Member("b").State, x.state.Member("b").Detached = cluster.NodeOffline, true }, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			x := newExample(t, exampleConfig)
			tt.change(x)
			n := x.view().Member("b")
			for mode, is := range map[string]bool{"standby": n.Standby, "maintenance": n.Maintenance, "witness": n.Witness} {
				if is != (mode == tt.want) {
					t.Errorf("%s is %t", mode, is)
				}
			}
		})
	}
}

// A cleanup or a daemon restart leaves only a probe's result, which then is all that shows the role.
func TestADegradedPrimaryIsAPrimary(t *testing.T) {
	x := newExample(t, exampleConfig)
	x.state.Member("b").History = []cluster.ResourceHistory{done("db", "monitor", cluster.CodeDegradedPromoted)}
	v := x.view()
	if r := v.Resource("dbs"); !RunsOn(r, "b", "promoted") || RunsOn(r, "b", "unpromoted") || !RunsOn(r, "a", "unpromoted") {
		t.Errorf("%+v", r)
	}
}

func TestServices(t *testing.T) {
	lose := func(node string) func(*example) {
		return func(x *example) { x.state.Member(node).State = cluster.NodeLost }
	}
	for _, tt := range []struct {
		name, id string
		change   func(*example)
		want     string // state, on, replicas, maybe on, stopped members
	}{
		{"a group runs", "site", func(*example) {}, "up [a] [] [] []"},
		{"a database runs", "db", func(*example) {}, "up [b] [a c] [] []"},
		{"a member has failed", "site", func(x *example) { x.result("a", "web", "monitor", 7, 0) }, "down [] [] [] []"},
		{"a member is degraded", "site", func(x *example) { x.result("a", "web", "monitor", cluster.CodeDegraded, 0) }, "degraded [a] [] [] []"},
		{"a member was stopped", "site", func(x *example) {
			x.configure(with("web", `meta = { target_role = "stopped" }`))
			x.stop("a", "log", "web")
		}, "up [a] [] [] [web log]"},
		{"the first member was stopped", "site", func(x *example) {
			x.configure(with("ip", `meta = { target_role = "stopped" }`))
			x.stop("a", "log", "web", "ip")
		}, "stopped [] [] [] []"},
		{"a promotion awaits a ticket", "dbs", func(x *example) {
			cfg := x.state.Config
			cfg.TicketRules = []cluster.TicketRule{{Ticket: "west", Resource: "dbs", Role: "Promoted"}}
			x.state = x.state.WithConfig(cfg)
			x.result("b", "db", "demote", 0, 0)
		}, "stopped [] [a b c] [] []"},
		{"a stop has failed", "site", func(x *example) { x.result("a", "log", "stop", 1, 0) }, "unknown [] [] [a] []"},
		{"no primary", "dbs", func(x *example) { x.result("b", "db", "demote", 0, 0) }, "down [] [a b c] [] []"},
		{"a replica cannot start", "dbs", func(x *example) { x.result("c", "db", "start", 1, 0); x.stop("c", "db") }, "degraded [b] [a] [] []"},
		{"a replica has recovered", "dbs", func(x *example) { x.result("c", "db", "monitor", 7, 0); x.result("c", "db", "start", 0, 0) }, "up [b] [a c] [] []"},
		{"a replica is lost", "dbs", lose("c"), "degraded [b] [a] [] []"},
		{"the primary is lost", "dbs", lose("b"), "unknown [] [a c] [b] []"},
		{"no quorum, and it runs here", "site", func(x *example) { x.loseQuorum() }, "up [a] [] [] []"},
		{"no quorum, and it was stopped here", "site", func(x *example) { x.loseQuorum(); x.local.Own = []cluster.ResourceHistory{} }, "unknown [] [] [] []"},
		{"no quorum, and it ran on a reachable node", "dbs", func(x *example) { x.loseQuorum("b") }, "unknown [] [a] [b] []"},
		{"a leader election", "dbs", func(x *example) { x.loseQuorum("b", "c"); x.local.Contact = time.Second }, "up [b] [a c] [] []"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			x := newExample(t, exampleConfig)
			tt.change(x)
			v := x.view()
			s := v.Service(tt.id)
			if got := fmt.Sprint(s.State, " ", s.On, s.Replicas, s.MaybeOn, s.StoppedMembers); got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
			if len(v.Services) != 2 || len(v.Idle) > 0 {
				t.Errorf("%d services, idle: %v", len(v.Services), v.Idle)
			}
		})
	}
}

func TestEveryFailCountIsShown(t *testing.T) {
	x := newExample(t, exampleConfig)
	x.result("c", "web", "monitor", 7, 0)
	x.result("c", "web", "start", 1, 0) // replaces the monitor as the last failure
	x.stop("c", "web")
	x.result("b", "web", "monitor", 7, 0)
	check := func(when string) {
		var got []string
		for _, f := range x.view().Failures {
			got = append(got, fmt.Sprint(f.Node, " ", f.Operation, " ", f.Count, " ", f.Bars, " ", f.Time.Equal(noon)))
		}
		slices.Sort(got)
		if want := []string{"b monitor every 10s 1 false true", "c monitor every 10s 1 false true", "c start INFINITY true true"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
	check("with histories")
	x.state.Member("b").History, x.state.Member("c").History = nil, nil
	check("after the daemons have restarted")
	x.apply(cluster.Command{Forget: &cluster.HistoryForget{Resource: "web"}})
	if f := x.view().Failures; len(f) > 0 {
		t.Errorf("after a cleanup: %+v", f)
	}
}

func TestWithoutQuorum(t *testing.T) {
	x := newExample(t, exampleConfig)
	x.state.Member("c").State, x.state.Member("c").History = cluster.NodeOffline, nil
	x.loseQuorum()
	x.local.Own = []cluster.ResourceHistory{done("web", "start", 0, "stop", 0)}
	v := x.view()
	if r := v.Resource("web"); r.State != "unknown" || len(r.On) > 0 || len(v.Member("a").Running) > 0 {
		t.Errorf("what was stopped here, and may have been started elsewhere: %+v", r)
	}
	if b := v.Member("b"); b.State != "unclean" || noon.Sub(b.Since) != 62*time.Second {
		t.Errorf("b is %s for %v", b.State, noon.Sub(b.Since))
	}
	if c := v.Member("c"); c.State != "offline" || !c.Stale {
		t.Errorf("c may have returned to the others: %+v", c)
	}
	x.local.Peers[1].Reachable = true
	if c := x.view().Member("c"); c.State != "pending" {
		t.Errorf("c is up, and shown as %s", c.State)
	}
}

func TestARestartingDaemon(t *testing.T) {
	for silent, want := range map[time.Duration]client.ServiceState{time.Second: client.ServiceUp, 20 * time.Second: client.ServiceUnknown} {
		x := newExample(t, exampleConfig)
		x.local.Peers[0] = event.PeerView{Node: "b", Restarting: true, Links: []event.LinkView{{Age: silent}}}
		v := x.view()
		if b := v.Member("b"); b.State != "pending" || !b.Restarting || noon.Sub(b.Since) != silent || v.Service("db").State != want {
			t.Errorf("after %v: db is %s, and its node %+v", silent, v.Service("db").State, b)
		}
	}
}

func TestLinksOfAPeerWithBlockedTCP(t *testing.T) {
	x := newExample(t, exampleConfig)
	x.local.Peers[0] = event.PeerView{Node: "b", Heard: true, Blocked: true, Links: []event.LinkView{{Age: 50 * time.Millisecond}, {Link: 1, Age: time.Minute}}}
	if l := x.view().Member("b").Links; !l[0].Up || !l[0].Blocked || l[1].Up || l[1].Blocked {
		t.Errorf("heartbeats arrive on the first link only: %+v", l)
	}
}

func TestCache(t *testing.T) {
	x := newExample(t, exampleConfig)
	cfg := x.state.Config
	night := &cluster.Rule{Conditions: []cluster.Condition{{Date: &cluster.DateExpr{Operation: "gt", Start: "2026-03-02 22:00:00Z"}}}}
	cfg.Nodes = []cluster.Node{{Name: "b", Attributes: []cluster.AttrSet{{Rule: night, Pairs: []cluster.NVPair{{Name: "standby", Value: "true"}}}}}}
	x.state = x.state.WithConfig(cfg)
	var c Cache
	previous := c.Of(x.state, x.local, noon)
	step := func(what string, now time.Time, reused, standby bool) {
		v := c.Of(x.state, x.local, now)
		if want := Of(x.state, x.local, now); !reflect.DeepEqual(v.Status, want.Status) || v.Member("b").Standby != standby {
			t.Errorf("%s: got %+v, want %+v with standby %t", what, v.Status, want.Status, standby)
		}
		if (v.survey == previous.survey) != reused {
			t.Errorf("%s: the scheduler's work is reused: %t", what, !reused)
		}
		previous = v
	}
	step("later", noon.Add(time.Hour), true, false)
	x.local = &event.Local{Node: "a", Leader: "b", Quorate: true}
	step("a new local view", noon.Add(time.Hour), true, false)
	x.stop("a", "log")
	step("a new state", noon.Add(time.Hour), false, false)
	step("a time rule is due", noon.Add(11*time.Hour), false, true)
	step("the clock was set back", noon, false, false)
}

func TestALinkThatNeverWorkedIsDown(t *testing.T) {
	x := newExample(t, exampleConfig)
	for i, links := range [][]string{{"a1", "a2", "a3"}, {"b1", "b2", "b3"}, {"c1"}} {
		x.state.Members[i].Links = links
	}
	x.local.Peers[0].Links = []event.LinkView{{Link: 1, Up: true}}
	for node, want := range map[string][]bool{"b": {false, true, false}, "c": {true}} {
		var up []bool
		for _, l := range x.view().Member(node).Links {
			up = append(up, l.Up)
		}
		if !slices.Equal(up, want) {
			t.Errorf("the links to %s are up: %v, want %v", node, up, want)
		}
	}
}

func TestADeviceThatHasFailedToFence(t *testing.T) {
	const second = `fence_device "spare" { agent = "fence_x" }`
	level := func(devices string) string {
		return second + "\nfencing_level \"b\" {\n level = 1\n devices = [" + devices + "]\n}"
	}
	for _, tt := range []struct {
		name, config string
		node         cluster.NodeState
		failed       string
		want         string // power, spare
	}{
		{"both were tried", second, cluster.NodeLost, "power spare", "fails fails"},
		{"one is in no level any more", level(`"power"`), cluster.NodeLost, "power spare", "fails unknown"},
		{"the first of a level", level(`"power", "spare"`), cluster.NodeLost, "power", "fails unknown"},
		{"the node is off", second, cluster.NodeFenced, "power spare", "doubtful doubtful"},
		{"one was added since", second, cluster.NodeFenced, "power", "doubtful unknown"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			x := newExample(t, exampleConfig+tt.config)
			x.result("a", "power", "monitor", 0, 0)
			b := x.state.Member("b")
			b.State = tt.node
			f := cluster.Fencing{Target: b.Incarnation, Action: cluster.FenceReboot, Result: cluster.FencingFailed, Attempts: 1}
			for id := range strings.FieldsSeq(tt.failed) {
				c := &x.state.Config
				f.Failed = append(f.Failed, cluster.FailedDevice{Device: id, Digest: cluster.FenceDigest(c.ParamsOf(c.FindResource(cluster.ConfiguredID(id))))})
			}
			x.state.Fencings = []cluster.Fencing{f}
			if d := x.view().Devices; d[0].State+" "+d[1].State != tt.want {
				t.Errorf("got %+v, want %s", d, tt.want)
			}
		})
	}
}

func TestADeviceThatAnotherHasReplaced(t *testing.T) {
	x := newExample(t, exampleConfig+`fence_device "spare" { agent = "fence_x" }`)
	c := &x.state.Config
	x.state.Fencings = []cluster.Fencing{{
		Target: x.state.Member("b").Incarnation, Action: cluster.FenceReboot, Result: cluster.FencingOK, Device: "spare",
		Failed: []cluster.FailedDevice{{Device: "power", Digest: cluster.FenceDigest(c.ParamsOf(c.FindResource("power")))}},
	}}
	if v := x.view(); v.Devices[0].State != "doubtful" || v.Devices[1].State == "doubtful" || v.FailedFencings != nil {
		t.Errorf("%+v, %+v", v.Devices, v.FailedFencings)
	}
}

// A node that has booted alone has only its old log, which does not say since when anything is so.
func TestNoTimesFromAnOldLog(t *testing.T) {
	for _, state := range []cluster.NodeState{cluster.NodeOnline, cluster.NodeLost, cluster.NodeOffline} {
		x := newExample(t, exampleConfig)
		x.state.Member("b").State, x.state.Member("c").State = state, state
		x.local = &event.Local{
			Node: "a", Incarnation: cluster.Incarnation{Node: "a", Counter: 2, Boot: "new"}, Contact: -1, Age: time.Minute,
			Peers: []event.PeerView{{Node: "b", Reachable: true, Heard: true}},
		}
		for _, n := range x.view().Nodes {
			if !n.Since.IsZero() {
				t.Errorf("the others were %s: %s is %s since %v", state, n.Name, n.State, n.Since)
			}
		}
	}
}
