package ops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func digest(version string) string { return "sha256:" + strings.Repeat(version, 64) }

func pinned(version string) string { return "r.example/shop:1@" + digest(version) }

func withShop(t *testing.T, params, more string) *cluster.Config {
	t.Helper()
	cfg, err := config.Parse(config.Source{Text: []byte(`cluster "c" { fencing = false }
resource "shop" {
  agent  = "ha:container"
  params = { ` + params + ` }
}
` + more)})
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestPinImages(t *testing.T) {
	const remote, local = "r.example/shop:1", "localhost/shop:1"
	type answers = map[string]cluster.ImageAnswer
	down := cluster.ImageAnswer{Problem: "refused"}
	own := func(version string, created int64) cluster.ImageAnswer {
		return cluster.ImageAnswer{Problem: "refused", LocalID: digest(version), Created: time.Unix(created, 0)}
	}
	for _, c := range []struct {
		running, image string
		answers        answers
		pin, says      string
	}{
		{"r.example/shop:0", remote, answers{"a": down, "b": {Digest: digest("2")}}, "2", ""},
		{pinned("1"), remote, answers{"a": {Digest: digest("1")}}, "1", ""},
		{pinned("1"), remote, answers{"a": {Digest: digest("2")}}, "2", "has moved from sha256:111111111111 to sha256:222222222222"},
		{pinned("1"), remote, answers{"a": own("2", 1)}, "1", "keeps its digest: refused"},
		{pinned("1"), "r.example/shop:2", answers{"a": down}, "", "cannot look up r.example/shop:2: refused"},
		{pinned("1"), "r.example/shop:2", answers{"a": down, "b": own("2", 1)}, "2", "the copy on b is used"},
		{pinned("1"), local, answers{"a": own("3", 1), "b": own("2", 2)}, "2", "the newest, on b, is used"},
		{pinned("1"), local, nil, "", "has answered"},
		{pinned("1"), pinned("2"), nil, "", ""},
		{pinned("1"), "r.example/shop:2@" + digest("1"), nil, "", "the tag has changed but the digest has not"},
	} {
		state := (&cluster.State{}).WithConfig(*withShop(t, `image = "`+c.running+`"`, ""))
		pins := PinImages(state, withShop(t, `image = "`+c.image+`"`, ""), func([]config.Use) map[string]answers { return map[string]answers{"shop": c.answers} })
		want, said := "", fmt.Sprint(slices.Concat(pins.Wrong, pins.Remarks))
		if c.pin != "" {
			want = c.image + "@" + digest(c.pin)
		}
		refused := c.pin == "" && !strings.Contains(c.image, "@")
		if pins.Images["shop"] != want || !strings.Contains(said, cmp.Or(c.says, "[]")) || refused != (pins.Wrong != nil) {
			t.Errorf("%s after %s: got %+v, want %q and %q", c.image, c.running, pins, want, c.says)
		}
	}
}

// fleet is a cluster of a, b and c that carries out the real scheduler's plans for the container shop.
type fleet struct {
	*world
	more     string
	pulled   map[string][]cluster.ImageReport
	monitors map[string]*cluster.Action // the last one, by node
	broken   string                     // the version whose start fails
}

// newFleet returns one that runs version 1.
func newFleet(t *testing.T, more string) *fleet {
	f := &fleet{more: more, monitors: map[string]*cluster.Action{}, pulled: map[string][]cluster.ImageReport{}}
	f.world = &world{T: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), role: cluster.Admin, s: &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: cluster.Format}}
	for i, name := range []string{"a", "b", "c"} {
		f.s.Members = append(f.s.Members, cluster.Member{Name: name, RaftID: uint64(i + 1), State: cluster.NodeOnline, Reported: true, Incarnation: cluster.Incarnation{Node: name, Counter: 1}})
	}
	f.version("1")
	f.pull("1", "", "b", "c")
	f.does("") // the fastest node does not get it
	f.pull("1", "", "a")
	f.run()
	return f
}

// version changes the command with the image, so that a mixture would show.
func (f *fleet) version(v string) {
	f.must(cluster.Command{Config: &cluster.ConfigChange{Config: *withShop(f.T, fmt.Sprintf("image = %q, command = %q", pinned(v), v), f.more)}})
}

func (f *fleet) pull(version, problem string, nodes ...string) {
	for _, node := range nodes {
		f.pulled[node] = append(f.pulled[node], cluster.ImageReport{Resource: "shop", Image: pinned(version), Present: problem == "", Problem: problem})
		f.must(f.s.Member(node).SetImages(f.pulled[node])...)
	}
}

func (f *fleet) report(a *cluster.Action, operation string, rc int) {
	m := f.s.Member(a.Node)
	f.must(cluster.Command{History: &cluster.HistoryChange{
		Incarnation: m.Incarnation, Resource: a.Name, Instance: a.Instance, Agent: a.Agent, FailCount: rc != a.ExpectRC, Fatal: rc != a.ExpectRC && operation == "start",
		Entry: cluster.HistoryEntry{Operation: operation, IntervalMS: a.Interval.Milliseconds(), CallID: m.LastCall + 1, RC: rc, OpDigest: a.OpDigest, TransitionKey: cluster.TransitionKey(1, 1, a.ExpectRC, "l")},
	}})
}

// run carries out one action of each plan until none is left, and returns the stops and starts.
func (f *fleet) run() string {
	var done []string
	for range 100 {
		f.lead()
		env := f.env()
		plan, err := env.Schedule(f.s)
		if err != nil {
			f.Fatal(err)
		}
		order := plan.InOrder()
		i := slices.IndexFunc(order, func(i int) bool {
			a := plan.Actions[i]
			return a.Name == "shop" && !a.Internal && a.Kind != cluster.ActionCancel
		})
		if i < 0 {
			if len(f.s.Restarts) == 0 {
				return strings.Join(done, ", ")
			}
			f.now = f.s.Restarts[0].Until.Add(1)
			continue
		}
		a := &plan.Actions[order[i]]
		value := func(name string) string { return cluster.Value([]cluster.AttrSet{{Pairs: a.Params}}, name) }
		switch version := value("command"); a.Kind {
		case cluster.ActionProbe, cluster.ActionMonitor:
			f.monitors[a.Node] = a
			if a.Kind == cluster.ActionProbe && slices.Contains(f.s.Member(a.Node).Unsure, "shop") {
				a.ExpectRC = cluster.CodeOK
			}
			f.report(a, "monitor", a.ExpectRC)
		case cluster.ActionStop:
			done = append(done, "stop "+a.Node)
			f.report(a, "stop", 0)
		case cluster.ActionStart:
			if done = append(done, "start "+a.Node+version); value("image") != pinned(version) {
				f.Fatalf("a start mixes two versions: %v", a.Params)
			}
			f.report(a, "start", map[bool]int{true: 1}[version == f.broken])
		default:
			f.must(cluster.Command{Forget: &cluster.HistoryForget{Node: a.Node, Resource: a.Name, Failcount: true}})
		}
	}
	f.Fatalf("it does not settle: %v", done)
	return ""
}

func (f *fleet) does(want string) {
	f.Helper()
	if got := f.run(); got != want {
		f.Fatalf("the cluster does %q, want %q; the rollouts are %+v", got, want, f.s.Rollouts)
	}
}

func (f *fleet) crash(node string) {
	f.report(f.monitors[node], "monitor", cluster.CodeNotRunning)
}

const clonedShop = `clone "site" { resource = "shop" }`

func TestContainerRestartsAfterThePull(t *testing.T) {
	f := newFleet(t, "")
	f.version("2")
	f.pull("2", "", "a", "b")
	f.does("")
	f.give(client.Order{Do: "standby", Node: "a"})
	f.does("stop a, start b1")
	f.pull("2", "no space", "c")
	f.does("stop b, start b2")

	f.version("3")
	f.pull("3", "no space", "a", "b", "c")
	f.does("")
	f.version("2")
	if f.does(""); len(f.s.Rollouts) > 0 {
		t.Errorf("after the rollback: %+v", f.s.Rollouts)
	}
}

func TestContainerStartsOnlyWithItsImage(t *testing.T) {
	f := newFleet(t, "")
	f.pulled = map[string][]cluster.ImageReport{}
	f.pull("1", "pruned", "a", "b", "c")
	f.does("")
	f.give(client.Order{Do: "standby", Node: "a"})
	f.does("stop a")
	f.pull("1", "", "c")
	f.does("start c1")
}

func TestRollingUpdate(t *testing.T) {
	f := newFleet(t, clonedShop)
	f.version("2")
	f.pull("2", "", "a", "b")
	f.pull("2", "no space", "c")
	f.does("")
	f.pull("2", "", "c")
	f.does("stop a, start a2, stop b, start b2, stop c, start c2")
	if len(f.s.Rollouts) > 0 {
		t.Errorf("afterwards: %+v", f.s.Rollouts)
	}
}

func TestHaltedUpdate(t *testing.T) {
	halted := func(t *testing.T) *fleet {
		f := newFleet(t, clonedShop)
		f.broken = "2"
		f.version("2")
		f.pull("2", "", "a", "b", "c")
		f.does("stop a, start a2, stop a")
		return f
	}
	t.Run("crash and rollback", func(t *testing.T) {
		f := halted(t)
		f.crash("b")
		f.does("stop b, start b1")
		f.version("1")
		f.does("start a1")
	})
	t.Run("corrected version", func(t *testing.T) {
		f := halted(t)
		f.version("3")
		f.pull("3", "", "a", "b", "c")
		f.does("start a3, stop b, start b3, stop c, start c3")
	})
	t.Run("another broken version", func(t *testing.T) {
		f := halted(t)
		f.broken = "3"
		f.version("3")
		f.pull("3", "", "a", "b", "c")
		f.does("start a3, stop a")
	})
	t.Run("repair and restart", func(t *testing.T) {
		f := halted(t)
		f.broken = ""
		if _, err := f.try(client.Order{Do: "restart", Resource: "site"}); !strings.Contains(fmt.Sprint(err), "ha resource cleanup shop") {
			t.Fatalf("a restart before the cleanup: %v", err)
		}
		f.give(client.Order{Do: "cleanup", Resource: "shop"})
		f.does("start a2")
		f.give(client.Order{Do: "restart", Resource: "site"})
		f.does("stop a, start a2, stop b, start b2, stop c, start c2")
	})
}

func TestWaitingUpdate(t *testing.T) {
	for name, disturb := range map[string]func(*fleet){
		"refresh": func(f *fleet) {
			f.must(cluster.Command{Forget: &cluster.HistoryForget{Resource: "shop"}})
			f.does("")
		},
		"crash": func(f *fleet) {
			f.crash("a")
			f.does("stop a, start a1")
		},
		"stop and start": func(f *fleet) {
			f.give(client.Order{Do: "stop", Resource: "shop"})
			f.does("stop a")
			f.give(client.Order{Do: "start", Resource: "shop"})
			f.does("start a1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(t, "")
			f.version("2")
			f.give(client.Order{Do: "standby", Node: "b"})
			f.pull("2", "no space", "a", "c")
			f.pull("2", "", "b")
			disturb(f)
			f.pull("2", "", "a")
			f.does("stop a, start a2")
		})
	}
}

func TestUpdateOfAStoppedContainer(t *testing.T) {
	f := newFleet(t, "")
	f.give(client.Order{Do: "stop", Resource: "shop"})
	f.does("stop a")
	f.version("2") // without the target role
	f.does("")
	f.pull("2", "", "a")
	f.does("start a2")
}

func TestUpdateHoldsTheSpareOfAClone(t *testing.T) {
	f := newFleet(t, "clone \"site\" {\n resource = \"shop\"\n meta = { clone-max = 2 }\n}")
	f.broken = "2"
	f.version("2")
	f.pull("2", "", "a", "b", "c")
	f.does("stop a, start a2, stop a, start c1")
	f.version("3")
	f.pull("3", "", "a", "b", "c")
	if f.does("stop b, start b3, stop c, start c3"); len(f.s.Rollouts) > 0 {
		t.Errorf("afterwards: %+v", f.s.Rollouts)
	}
}

func TestUpdateWaitsForTheEndOfAMaintenance(t *testing.T) {
	f := newFleet(t, clonedShop)
	f.version("2")
	f.give(client.Order{Do: "maintenance", Node: "b"})
	f.pull("2", "", "a", "b", "c")
	f.does("")
	f.give(client.Order{Do: "maintenance-off", Node: "b"})
	f.does("stop a, start a2, stop b, start b2, stop c, start c2")
}

func TestReplacementWaitsOnlyForItsOwnNode(t *testing.T) {
	f := newFleet(t, "")
	cfg := withShop(t, `image = "`+pinned("1")+`"`, "")
	cfg.Resources[0].Agent = cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "podman"}
	f.must(cluster.Command{Config: &cluster.ConfigChange{Config: *cfg}})
	if note := firstPullNote(f.s, withShop(t, `image = "`+pinned("2")+`"`, ""), "shop"); !strings.HasSuffix(note, "keeps running") {
		t.Errorf("the plan notes %q", note)
	}
	f.version("2")
	f.pull("2", "", "b", "a")
	f.does("stop a, start a2")
}

func TestContainersNeedTheirFormat(t *testing.T) {
	w := newWorld(t, cluster.FormatGuests-1, "")
	if wrong := TooNew(w.s, withShop(t, `image = "localhost/shop:1"`, "")); len(wrong) != 1 || !strings.Contains(wrong[0].Text, "ha:container") {
		t.Errorf("got %v", wrong)
	}
}

func TestAGroupRunsWhileTheImageOfANewMemberIsPulled(t *testing.T) {
	for _, members := range []string{`"shop", "web"`, `"web", "shop"`} {
		f := &fleet{world: newWorld(t, cluster.Format, ""), pulled: map[string][]cluster.ImageReport{}}
		cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: fmt.Appendf(nil,
			"%sresource \"shop\" {\n agent = \"ha:container\"\n params = { image = %q }\n}\ngroup \"g\" { members = [%s] }", site, pinned("1"), members)})
		if err != nil {
			t.Fatal(err)
		}
		f.must(cluster.Command{Config: &cluster.ConfigChange{Config: *cfg}})
		plans := func(kind cluster.ActionKind, name string) bool {
			env := f.env()
			plan, err := env.Schedule(f.s)
			if err != nil {
				t.Fatal(err)
			}
			return slices.ContainsFunc(plan.Actions, func(a cluster.Action) bool { return a.Kind == kind && a.Name == name })
		}
		if f.pull("1", "", "b"); plans(cluster.ActionStop, "web") || plans(cluster.ActionStart, "shop") {
			t.Errorf("%s: the group does not wait for the pull", members)
		}
		f.pull("1", "no route", "a", "b")
		if plans(cluster.ActionStop, "web") {
			t.Errorf("%s: a failed pull stops the group", members)
		}
		running := f.s
		if f.result("a", "web", "stop", cluster.CodeOK); !plans(cluster.ActionStart, "web") {
			t.Errorf("%s: the group does not start again", members)
		}
		if f.must(cluster.Command{Forget: &cluster.HistoryForget{}}); !plans(cluster.ActionStart, "web") {
			t.Errorf("%s: the group does not start after the loss of its history", members)
		}
		f.result("a", "shop", "stop", cluster.CodeOK)
		if f.must(cluster.Command{Forget: &cluster.HistoryForget{}}); members == `"shop", "web"` && plans(cluster.ActionStart, "web") {
			t.Error("the group starts without a container that it has had")
		}
		f.s = running
		if f.pull("1", "", "a"); !plans(cluster.ActionStart, "shop") {
			t.Errorf("%s: the container does not start", members)
		}
	}
}
