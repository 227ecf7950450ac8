package cli

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/api/forecast"
	"linuxha/internal/api/metrics"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
	"linuxha/internal/view/health"
	"linuxha/internal/view/redact"
	"linuxha/internal/view/status"
)

// The group site and the primary of db prefer alpha, which answers all questions.
const worldConfig = `
cluster "web" {}
fence_device "power" {
  agent = "fence_lab"
  hosts = ["alpha", "beta", "gamma"]
}
resource "a" { agent = "systemd:a" }
resource "b" { agent = "systemd:b" }
resource "c" { agent = "systemd:c" }
group "site" { members = ["a", "b", "c"] }
location "home" {
  resource = "site"
  node     = "alpha"
  score    = 100
}
resource "pg" {
  agent = "ocf:test:pg"
  op "monitor" {
    interval = "10s"
    role     = "promoted"
  }
}
clone "db" {
  resource = "pg"
  meta     = { promotable = true }
}
alert "ops" {
  agent      = "ha:webhook"
  recipients = ["http://127.0.0.1:1"]
  meta       = { enabled = false }
}
`

// world is a daemon without a core: a test applies commands to its state, and settle carries out
// the scheduler's plans. Everything that reads the state is real.
type world struct {
	api.Daemon
	t          *testing.T
	text       string
	local      event.Local
	host       health.Host
	failsOn    map[string]bool // "OPERATION RESOURCE NODE"
	forecaster *forecast.Forecaster

	mu    sync.Mutex
	state *cluster.State
}

func newWorld(t *testing.T, nodes ...string) *world {
	w := &world{t: t, state: &cluster.State{}, failsOn: map[string]bool{}, text: worldConfig}
	w.forecaster, w.local = forecast.New(w), event.Local{Node: "alpha", Leader: "alpha", Quorate: true, Incarnation: life("alpha"), Age: time.Hour}
	s := &cluster.State{Format: cluster.Format, Lineage: cluster.Lineage{ID: "00112233445566778899aabbccddeeff"}}
	for i, name := range nodes {
		s.Members = append(s.Members, cluster.Member{
			Name: name, RaftID: uint64(i + 1), Voter: true, State: cluster.NodeOnline, Reported: true, Format: cluster.Format,
			Incarnation: life(name), Links: []string{name + ".1", name + ".2"}, Since: time.Now(),
		})
		if name != "alpha" {
			w.local.Peers = append(w.local.Peers, event.PeerView{Node: name, Reachable: true, Heard: true, Links: []event.LinkView{{Link: 0, Up: true}, {Link: 1, Up: true}}})
		}
	}
	w.state = s
	for i, name := range nodes {
		w.attribute(name, "master-pg", []string{"30", "20", "10"}[i])
	}
	w.add("")
	return w
}

func life(node string) cluster.Incarnation {
	return cluster.Incarnation{Node: node, Counter: 1, Boot: "boot-" + node}
}

func (w *world) State() (*cluster.State, *event.Local) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state, &w.local
}

func (w *world) View() *status.View {
	s, l := w.State()
	return status.Of(s, l, time.Now())
}

func (w *world) hostFacts() *health.Host {
	h := w.host
	h.State, h.Local = w.State()
	h.Node, h.Now, h.Links = "alpha", time.Now(), []string{"alpha.1", "alpha.2"}
	return &h
}

func (w *world) Warnings() []client.Warning       { return health.OfHost(w.hostFacts()) }
func (w *world) Changed() <-chan struct{}         { return nil }
func (w *world) Vitals() metrics.Vitals           { return metrics.Vitals{} }
func (w *world) Forecaster() *forecast.Forecaster { return w.forecaster }

func (w *world) ServeMetrics(out http.ResponseWriter, r *http.Request) {
	metrics.Handler(w).ServeHTTP(out, r)
}

func (w *world) AskHost(context.Context, string, client.HostQuestion) (*client.HostView, error) {
	return nil, context.DeadlineExceeded // a node that does not answer counts as healthy
}

func (w *world) CheckAgents(context.Context, map[string][]cluster.AgentUse) map[string]forecast.NodeAnswer {
	return nil
}

func (w *world) Plan(_ context.Context, _ *cluster.Config) (*cluster.Plan, error) {
	s, _ := w.State()
	return w.Foresee(s)
}

func (w *world) Foresee(s *cluster.State) (*cluster.Plan, error) {
	input := placement.Status(s, time.Now())
	input.Quorate = true
	return scheduler.Schedule(placement.Config(s), input, time.Now(), scheduler.Options{Reasons: true, Scores: true})
}

func (w *world) Request(_ context.Context, r event.Request) (reply event.Reply) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var rejections []*cluster.Rejection
	w.state, rejections = history.Apply(w.state, w.state.Index+1, &cluster.Entry{Time: time.Now(), Commands: r.Commands})
	for _, no := range rejections {
		if no != nil {
			reply.Err = &event.Refusal{Text: no.Text}
		}
	}
	return reply
}

func (w *world) apply(c cluster.Command) {
	w.t.Helper()
	if reply := w.Request(w.t.Context(), event.Request{Commands: []cluster.Command{c}}); reply.Err != nil {
		w.t.Fatal(reply.Err)
	}
}

// add appends blocks to the configuration, and settles.
func (w *world) add(blocks string) {
	w.t.Helper()
	w.configure(blocks)
	w.settle()
}

// configure appends blocks to the configuration.
func (w *world) configure(blocks string) {
	w.t.Helper()
	w.text += blocks + "\n"
	cfg, err := config.Parse(config.Source{Name: "world.hcl", Text: []byte(w.text)})
	if err != nil {
		w.t.Fatal(err)
	}
	w.apply(cluster.Command{Config: &cluster.ConfigChange{Config: *cfg, By: "anna"}})
}

// extend adds an attribute to the block that contains the text after, and settles.
func (w *world) extend(after, attribute string) {
	w.t.Helper()
	before, rest, _ := strings.Cut(w.text, after)
	w.text = strings.TrimRight(before, " ") + "\n" + after + "\n" + attribute + "\n" + rest
	w.add("")
}

func (w *world) attribute(node, name, value string) {
	w.apply(cluster.Command{Attribute: &cluster.AttributeChange{Node: node, Name: name, Value: value}})
}

// result records the result of an operation.
func (w *world) result(a *cluster.Action, operation string, rc int) {
	w.t.Helper()
	e := cluster.HistoryEntry{
		Operation: operation, IntervalMS: a.Interval.Milliseconds(), CallID: w.state.Member(a.Node).LastCall + 1, RC: rc, LastRCChange: time.Now().Unix(),
		TransitionKey: cluster.TransitionKey(1, 1, a.ExpectRC, w.state.Lineage.ID), OpDigest: a.OpDigest, RestartDigest: a.RestartDigest, ForceRestart: a.ForceRestart,
	}
	w.apply(cluster.Command{History: &cluster.HistoryChange{
		Incarnation: life(a.Node), Resource: a.Name, Instance: a.Instance, Agent: a.Agent, Entry: e, FailCount: e.Failed(), Fatal: e.Failed() && operation != "monitor",
	}})
}

// monitor records the result of a recurring monitor on alpha, and does not settle.
func (w *world) monitor(resource string, expected, rc int) {
	w.t.Helper()
	agent := w.state.Config.FindResource(resource).Agent
	w.result(&cluster.Action{Name: resource, Instance: resource, Node: "alpha", Agent: agent, Interval: 10 * time.Second, ExpectRC: expected}, "monitor", rc)
}

// settle carries out plans until there is nothing left to do.
func (w *world) settle() {
	w.t.Helper()
	for range 20 {
		plan, err := w.Plan(w.t.Context(), nil)
		if err != nil {
			w.t.Fatal(err)
		}
		if !w.carryOut(plan) {
			w.grant(plan)
			return
		}
	}
	w.t.Fatal("the cluster does not settle")
}

// carryOut runs a plan up to its first failure, and reports whether it has done anything.
func (w *world) carryOut(plan *cluster.Plan) (acted bool) {
	w.t.Helper()
	for _, i := range plan.InOrder() {
		switch a := &plan.Actions[i]; {
		case a.Internal || a.Implied:
		case a.Kind == cluster.ActionProbe:
			w.result(a, "monitor", cluster.CodeNotRunning)
			acted = true
		case w.failsOn[string(a.Kind)+" "+a.Resource+" "+a.Node]:
			w.result(a, string(a.Kind), 1)
			return true
		case slices.Contains([]cluster.ActionKind{cluster.ActionStart, cluster.ActionStop, cluster.ActionPromote, cluster.ActionDemote}, a.Kind):
			w.result(a, string(a.Kind), cluster.CodeOK)
			acted = true
		}
	}
	return acted
}

func (w *world) grant(plan *cluster.Plan) {
	w.change(func(s *cluster.State) {
		s.Grants = nil
		for _, p := range plan.Placements {
			for _, node := range p.Current {
				g := cluster.Grant{Resource: p.Resource, Instance: p.Instance, Role: cluster.GrantStarted, Holders: []cluster.Incarnation{life(node)}}
				if s.Member(node).MayBePromoted(p.Instance) {
					g.Role = cluster.GrantPromoted
				}
				s.Grants = append(s.Grants, g)
			}
		}
	})
}

// change edits a copy of the state.
func (w *world) change(edit func(*cluster.State)) {
	next := *w.state
	next.Members = slices.Clone(next.Members)
	edit(&next)
	w.state = &next
}

func (w *world) peer(node string) *event.PeerView {
	return &w.local.Peers[slices.IndexFunc(w.local.Peers, func(p event.PeerView) bool { return p.Node == node })]
}

// silence makes a node unreachable since an hour ago, in a state. One that is off runs nothing.
func (w *world) silence(node string, state cluster.NodeState, reason string) {
	*w.peer(node) = event.PeerView{Node: node}
	w.change(func(s *cluster.State) {
		m := s.Member(node)
		if m.State, m.Reason, m.Since = state, reason, time.Now().Add(-time.Hour); m.Off() {
			m.History, m.Voter = nil, len(s.Members) > 2
		}
	})
	if w.state.Member(node).Off() {
		w.settle()
	}
}

// report records a host's problems in the event log, as its daemon does.
func (w *world) report(h *health.Host) {
	for _, e := range health.Unreported(h) {
		w.apply(cluster.Command{Event: e})
	}
}

func (w *world) PastSecrets() *redact.Past                          { return new(redact.Past) }
func (w *world) AgentMetadata(cluster.Agent) *cluster.AgentMetadata { return nil }
