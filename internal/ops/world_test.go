package ops

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

const site = `
cluster "c" {}
fence_device "power" {
  agent = "fence_apc"
  hosts = ["a", "b"]
}
resource "web" { agent = "ocf:test:web" }
resource "db" { agent = "ocf:test:db" }
clone "dbs" {
  resource = "db"
  meta     = { promotable = true }
}
resource "far" { agent = "ocf:test:web" }
ticket "t" {
  ticket   = "west"
  resource = "far"
}
`

// world is a cluster of a and b with the real scheduler. web runs on a, and db is promoted there.
type world struct {
	problems []cluster.AgentProblem // what a node answers
	*testing.T
	s    *cluster.State
	now  time.Time
	role cluster.AccessRole

	unable   []string // services that their next node could not start
	replicas []event.Replica
	risks    []client.Trouble // that the forecast finds
}

func newWorld(t *testing.T, format int, more string) *world {
	t.Helper()
	cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(site + more)})
	if err != nil {
		t.Fatal(err)
	}
	w := &world{T: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), role: cluster.Admin}
	w.s = &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: format}
	for i, name := range []string{"a", "b"} {
		w.s.Members = append(w.s.Members, cluster.Member{Name: name, RaftID: uint64(i + 1), State: cluster.NodeOnline, Reported: true, Incarnation: cluster.Incarnation{Node: name, Counter: 1}})
	}
	w.must(cluster.Command{Config: &cluster.ConfigChange{Config: *cfg}})
	w.result("a", "web", "monitor", cluster.CodeOK)
	w.result("a", "db", "monitor", cluster.CodePromoted)
	w.result("b", "db", "monitor", cluster.CodeOK)
	w.attribute("a", "master-db", "100")
	w.attribute("b", "master-db", "10")
	return w
}

func (w *world) addThirdNode() {
	w.s.Members = append(w.s.Members, cluster.Member{Name: "c", RaftID: 3, State: cluster.NodeOnline, Reported: true, Incarnation: cluster.Incarnation{Node: "c", Counter: 1}})
}

func (w *world) commit(commands ...cluster.Command) error {
	for _, c := range commands {
		if c.Forget != nil { // the leader names the requester
			c.Forget.Requested = "anna"
		}
	}
	next, no := w.s.Suppose(w.now, commands...)
	if w.s = next; no != nil {
		return rejected(no)
	}
	return nil
}

func (w *world) must(commands ...cluster.Command) {
	w.Helper()
	if err := w.commit(commands...); err != nil {
		w.Fatal(err)
	}
}

func (w *world) attribute(node, name, value string) {
	w.must(cluster.Command{Attribute: &cluster.AttributeChange{Node: node, Name: name, Value: value}})
}

// result records an operation. Unless it is a probe, it was expected to succeed.
func (w *world) result(node, id, operation string, rc int) {
	w.Helper()
	m, instance, expected := w.s.Member(node), id, 0
	if id == "db" || id == "pg-server" || id == "data" {
		instance = fmt.Sprint(id, ":", m.RaftID-1)
	}
	if operation == "monitor" {
		expected = cluster.CodeNotRunning
	}
	r := w.s.Config.FindResource(id)
	var params []cluster.NVPair // without their digest, every plan would restart the resource
	for _, set := range r.Params {
		params = append(params, set.Pairs...)
	}
	slices.SortFunc(params, func(a, b cluster.NVPair) int { return strings.Compare(a.Name, b.Name) })
	w.must(cluster.Command{History: &cluster.HistoryChange{
		Incarnation: m.Incarnation, Resource: id, Instance: instance, Agent: r.Agent, FailCount: operation != "monitor" && rc != 0,
		Entry: cluster.HistoryEntry{Operation: operation, CallID: m.LastCall + 1, RC: rc, OpDigest: cluster.ParamsDigest(params, nil), TransitionKey: cluster.TransitionKey(1, 1, expected, "l")},
	}})
}

func (w *world) env() Env {
	unable := func(*cluster.State) ([]string, error) { return slices.Clone(w.unable), nil }
	forecast := func(_ *Change, _ *cluster.State, v *client.Consequences) error {
		v.Risks = w.risks
		return nil
	}
	return Env{Replicas: w.replicas, Forecast: forecast, State: w.s, Now: w.now, Caller: Caller{Name: "user anna", Role: w.role}, Unable: unable, Ask: w.ask, Schedule: func(s *cluster.State) (*cluster.Plan, error) {
		status := placement.Status(s, w.now)
		status.Quorate = true
		return scheduler.Schedule(placement.Config(s), status, w.now, scheduler.Options{Reasons: true})
	}}
}

func (w *world) try(o client.Order) (*Change, error) {
	return Run(w.env, o, func(c *Change) error {
		Sign(&c.Request, "anna")
		return w.commit(append(c.Request.Commands, c.Audit("anna")...)...)
	})
}

func (w *world) give(o client.Order) client.Result {
	w.Helper()
	c, err := w.try(o)
	if err != nil {
		w.Fatalf("%+v: %v", o, err)
	}
	return c.Result
}

func (w *world) refused(o client.Order, kind cluster.RefusalKind, text string) {
	w.Helper()
	before := w.s
	_, err := w.try(o)
	if no, is := errors.AsType[*client.Refusal](err); !is || no.Kind != kind || !strings.Contains(no.Text, text) || w.s != before {
		w.Errorf("%+v: %#v, want it refused as %s with %q", o, err, kind, text)
	}
}

func (w *world) ask(string, cluster.AgentUse) ([]cluster.AgentProblem, error) { return w.problems, nil }

// lead commits all that is due, as the leader does.
func (w *world) lead() {
	w.Helper()
	for range 20 {
		commands := Due(w.s, w.now)
		if commands == nil {
			return
		}
		w.must(commands...)
	}
	w.Fatal("the leader never rests")
}
