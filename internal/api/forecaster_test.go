package api

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
	"linuxha/internal/view/status"
)

// foreseen is a daemon of three nodes, of which alpha runs web.
type foreseen struct {
	Daemon
	state    atomic.Pointer[cluster.State]
	asked    atomic.Int32
	problems map[string]NodeAnswer
	disk     event.Disk // of alpha
}

func newForeseen(t *testing.T) *foreseen {
	cfg, err := config.Parse(config.Source{Name: "t.hcl", Text: []byte("fence_device \"power\" { agent = \"fence_x\" }\nresource \"web\" { agent = \"ha:web\" }")})
	if err != nil {
		t.Fatal(err)
	}
	s, d := &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: cluster.Format}, &foreseen{}
	for _, name := range []string{"alpha", "beta", "gamma"} {
		s.Members = append(s.Members, cluster.Member{Name: name, State: cluster.NodeOnline, Voter: true, Links: []string{name}, Incarnation: cluster.Incarnation{Node: name}})
	}
	s.Members[0].History = []cluster.ResourceHistory{{ID: "web", Agent: cfg.FindResource("web").Agent}}
	s = s.WithConfig(*cfg)
	input := placement.Status(s, time.Now())
	input.Quorate = true
	plan, _ := scheduler.Schedule(placement.Config(s), input, time.Now(), scheduler.Options{})
	start := slices.IndexFunc(plan.Actions, func(a cluster.Action) bool { return a.Resource == "web" && a.Kind == cluster.ActionStart })
	s.Members[0].History[0].Record(cluster.HistoryEntry{Operation: "start", CallID: 1, OpDigest: plan.Actions[start].OpDigest})
	s.Grants = []cluster.Grant{{Resource: "web", Instance: "web", Holders: []cluster.Incarnation{{Node: "alpha"}}}}
	d.state.Store(s)
	return d
}

func (d *foreseen) State() (*cluster.State, *event.Local) {
	return d.state.Load(), &event.Local{Node: "beta", Leader: "beta", Quorate: true, Peers: []event.PeerView{{Node: "alpha", Reachable: true, Disk: d.disk}}}
}
func (d *foreseen) View() *status.View         { return viewOf(d) }
func (d *foreseen) Warnings() []client.Warning { return nil }
func (d *foreseen) AskHost(context.Context, string, client.HostQuestion) (*client.HostView, error) {
	d.asked.Add(1)
	return nil, errors.New("silent")
}
func (d *foreseen) CheckAgents(context.Context, map[string][]cluster.AgentUse) map[string]NodeAnswer {
	return d.problems
}

// forecaster adds the verdict to each forecast.
type forecaster struct{ *forecast.Forecaster }

func (f forecaster) Readiness(ctx context.Context, pairs bool) *client.Readiness {
	return withVerdict(f.Current(ctx, pairs), nil)
}

func freshReadiness(t *testing.T, d *foreseen) *client.Readiness {
	t.Helper()
	r, err := forecast.New(d).Fresh(t.Context(), forecast.AskNodes, false)
	if err != nil {
		t.Fatal(err)
	}
	return withVerdict(r, nil)
}

func TestAForecastIsKeptAndWaitsForAFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newForeseen(t)
		f := forecaster{forecast.New(d)}
		if time.Sleep(time.Hour); d.asked.Load() > 0 {
			t.Fatal("it works unasked")
		}
		first := f.Readiness(t.Context(), false)
		time.Sleep(time.Second)
		if again := f.Readiness(t.Context(), false); again.Verdict.Code != "ready" || again.Time != first.Time || d.asked.Load() != 3 {
			t.Fatalf("%d questions, %+v", d.asked.Load(), again.Verdict)
		}

		lost := *d.state.Load()
		lost.Members = slices.Clone(lost.Members)
		lost.Members[0].State, lost.Members[0].Since = cluster.NodeLost, time.Now()
		d.state.Store(&lost)
		r := f.Readiness(t.Context(), false)
		if synctest.Wait(); !r.Stale || d.asked.Load() != 3 || r.Verdict.Level != client.LevelFailing || r.Verdict.Mend != nil {
			t.Errorf("during the fail-over: stale %t, %d questions, %+v", r.Stale, d.asked.Load(), r.Verdict)
		}
		if time.Sleep(6 * time.Second); f.Readiness(t.Context(), false).Stale {
			t.Error("it stays stale")
		}
		time.Sleep(time.Minute) // no fencing has begun: it is a suspect no longer
		if v := f.Readiness(t.Context(), false).Verdict; v.Mend == nil || v.Mend.Command != "ha fence confirm alpha" {
			t.Errorf("long after the loss: %+v", v)
		}
	})
}

func TestAFencingThatHangsIsCalledOverdue(t *testing.T) {
	for age, want := range map[time.Duration]string{time.Second: "web is failing over.", time.Minute: "web is down: the fencing of alpha is overdue."} {
		synctest.Test(t, func(t *testing.T) {
			d := newForeseen(t)
			s := d.state.Load()
			s.Members[0].State = cluster.NodeLost
			s.Fencings = []cluster.Fencing{{Target: s.Members[0].Incarnation, Action: cluster.FenceReboot, Begun: time.Now().Add(-age)}}
			if r := freshReadiness(t, d); r.Verdict.Text != want || r.Fencing[0].Works != (age < time.Minute) {
				t.Errorf("after %s: %+v, %+v", age, r.Verdict.Trouble, r.Fencing[0])
			}
		})
	}
}

func TestWhatNodesLackMakesTheVerdict(t *testing.T) {
	for want, p := range map[string]cluster.AgentProblem{
		"no such program":    {Resource: "web", Parameter: "command", Text: "no such program", Remark: true, Lacks: cluster.FromResource},
		"parameter password": {Resource: "web", Parameter: "password", Text: "hunter2 is wrong"},
	} {
		d, lacks := newForeseen(t), NodeAnswer{HostAnswer: cluster.HostAnswer{Problems: []cluster.AgentProblem{p}}}
		d.problems = map[string]NodeAnswer{"beta": lacks, "gamma": lacks}
		r := freshReadiness(t, d)
		if v := r.Verdict; v.Text != "If alpha fails now, web stays down." || !strings.Contains(v.Detail, want) || strings.Contains(v.Detail, "hunter2") {
			t.Errorf("%+v", v)
		}
	}
}

func TestConsentIsForWhatWasShown(t *testing.T) {
	d := newForeseen(t)
	f := forecast.New(d)
	shown, err := f.Drill(t.Context(), client.DrillRequest{Service: "web"})
	if err != nil {
		t.Fatal(err)
	}
	consent := client.DrillRequest{Service: "web", Consent: shown.Consent}
	if _, err := f.Drill(t.Context(), consent); err != nil {
		t.Error(err)
	}
	missing := cluster.AgentProblem{Resource: "web", Text: "no such program", Remark: true, Lacks: cluster.FromResource}
	d.problems = map[string]NodeAnswer{shown.Drill.To: {HostAnswer: cluster.HostAnswer{Problems: []cluster.AgentProblem{missing}}}}
	if _, err := f.Drill(t.Context(), consent); err == nil || !strings.Contains(err.Error(), "has changed since") {
		t.Errorf("it goes elsewhere now: %v", err)
	}
}

func TestADrillWithoutAFenceDevice(t *testing.T) {
	d := newForeseen(t)
	s := d.state.Load()
	cfg := s.Config
	cfg.Resources = []cluster.Resource{*cfg.FindResource("web")}
	d.state.Store(s.WithConfig(cfg))
	f := forecast.New(d)
	if plan, err := f.Drill(t.Context(), client.DrillRequest{Service: "web"}); err != nil || !strings.Contains(plan.Risk, "only a switchover") {
		t.Errorf("%+v, %v", plan, err)
	}
	if _, err := f.Drill(t.Context(), client.DrillRequest{Service: "web", Fence: true}); err == nil {
		t.Error("it would fence without a device")
	}
	lacks := NodeAnswer{HostAnswer: cluster.HostAnswer{Problems: []cluster.AgentProblem{{Resource: "web", Text: "no such program", Remark: true, Lacks: cluster.FromResource}}}}
	d.problems = map[string]NodeAnswer{"beta": lacks, "gamma": lacks}
	if _, err := f.Drill(t.Context(), client.DrillRequest{Service: "web"}); err == nil {
		t.Error("it would move to a node that cannot start it")
	}
}
