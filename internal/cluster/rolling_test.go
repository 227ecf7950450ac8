package cluster

import (
	"slices"
	"strings"
	"testing"
)

// rolling returns a cluster in which dlm runs on a and b but not on c, and is being restarted.
func rolling(t *testing.T) (w *world, a, b Incarnation) {
	w, a, b = newWorld(t, "a", "b", "c"), inc("a", 1, "b1"), inc("b", 1, "b1")
	w.inFormat(FormatBalancer)
	w.ok(result(a, 1, "dlm", "start", 0), result(b, 1, "dlm", "start", 0))
	c := restartOf("dlm-clone")
	c.Restart.Rolling = []string{"a", "c"}
	w.rejected("have changed", c)
	c.Restart.Rolling = w.s.RollingOrder("dlm-clone")
	w.ok(c)
	return w, a, b
}

func (w *world) settled() {
	w.ok(Command{Restart: &Restart{ID: w.s.Restarts[0].ID, Step: RestartSettling}})
}

func (w *world) finds(node string, state CheckState) {
	findings := map[string]Finding{}
	if state != "" {
		findings["dlm"] = Finding{state, "500"}
	}
	w.ok(w.s.Member(node).SetFindings(findings)...)
}

func TestRollingRestart(t *testing.T) {
	w, a, b := rolling(t)
	w.want("the first bans", w.scheduled("dlm"), " on a on c")
	w.ok(result(a, 2, "dlm", "stop", 0))
	w.ok(result(a, 3, "dlm", "start", 0))
	w.finds("a", CheckStarting)
	w.rejected("not settling", Command{Restart: &Restart{ID: w.s.Restarts[0].ID, Step: RestartSettling}})
	w.finds("a", "")
	w.want("until it has settled", w.scheduled("dlm"), " on c")
	w.settled()
	w.want("the next bans", w.scheduled("dlm"), " on b on c")
	w.ok(result(b, 2, "dlm", "stop", 0))
	w.ok(result(b, 3, "dlm", "start", 0))
	w.settled()
	w.want("afterwards", w.scheduled("dlm")+w.lastEvent().Text, "the restart of dlm-clone is complete")
}

func TestRollingRestartHalts(t *testing.T) {
	for want, fail := range map[string]func(*world, Incarnation){
		"start of dlm failed on a": func(w *world, a Incarnation) { w.ok(result(a, 3, "dlm", "start", 1)) },
		"dlm on a is unhealthy": func(w *world, a Incarnation) {
			w.ok(result(a, 3, "dlm", "start", 0))
			w.settled()
			w.finds("a", CheckFailed)
		},
	} {
		w, a, _ := rolling(t)
		w.ok(result(a, 2, "dlm", "stop", 0))
		fail(w, a)
		if !slices.ContainsFunc(w.s.Events, func(e Event) bool { return strings.Contains(e.Text, "has failed: "+want) }) || w.scheduled("dlm") != "" {
			t.Errorf("%s: the last event is %q, and the bans are %q", want, w.lastEvent().Text, w.scheduled("dlm"))
		}
	}
}

func TestRollingRestartNamesACheckThatKeepsFailing(t *testing.T) {
	w, a, _ := rolling(t)
	w.s.Format = FormatRestartFindings
	w.ok(w.s.Member("a").SetFindings(map[string]Finding{"dlm": {CheckFailed, "timeout"}})...)
	w.ok(result(a, 2, "dlm", "stop", 0))
	w.ok(result(a, 3, "dlm", "start", 0))
	if w.finds("a", CheckFailed); len(w.s.Restarts) == 0 {
		t.Fatal("another reason for the same failure has halted the restart")
	}
	w.ok(Command{Restart: &Restart{ID: w.s.Restarts[0].ID, Step: RestartStarting}})
	if text := w.lastEvent().Text; !strings.Contains(text, "still starting") || !strings.HasSuffix(text, "; dlm on a is unhealthy: 500") {
		t.Errorf("the last event is %q", text)
	}
}

func TestRollingRestartSparesTheLastInstance(t *testing.T) {
	w, a, _ := rolling(t)
	w.ok(result(a, 2, "dlm", "stop", 0))
	w.s.Members = slices.Clone(w.s.Members)
	w.s.Member("a").State = NodeLeaving
	w.finds("a", CheckStarting) // any entry
	if text := w.lastEvent().Text; len(w.s.Restarts) > 0 || !slices.ContainsFunc(w.s.Events, func(e Event) bool { return strings.Contains(e.Text, "b has the only healthy instance") }) {
		t.Errorf("the restarts are %+v, and the last event is %q", w.s.Restarts, text)
	}
}

func TestRollingOrder(t *testing.T) {
	w, a, b := rolling(t)
	w.finds("b", CheckFailed)
	w.want("the unhealthy instance goes first", strings.Join(w.s.RollingOrder("dlm"), " "), "b a")
	w.ok(result(a, 2, "db", "start", 0), result(b, 2, "db", "start", 0))
	w.want("a promotable clone", strings.Join(w.s.RollingOrder("db-clone"), " "), "")
}

func TestRollingRestartDoesNotBeginWithTheLastInstance(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.inFormat(FormatBalancer)
	w.ok(result(inc("a", 1, "b1"), 1, "dlm", "start", 0), result(inc("b", 1, "b1"), 1, "dlm", "start", 0))
	w.ok(Command{Attribute: &AttributeChange{Node: "b", Name: "standby", Value: "on"}}) // it still drains
	c := restartOf("dlm-clone")
	c.Restart.Rolling = w.s.RollingOrder("dlm-clone")
	w.rejected("a has the only instance", c)
}

func TestRollingRestartLeavesOutANodeThatIsLostInItsTurn(t *testing.T) {
	for _, hasStopped := range []bool{false, true} {
		w, a, _ := rolling(t)
		w.inFormat(FormatLostInstances)
		config := w.s.Config
		config.Resources = slices.Clone(config.Resources)
		config.FindResource("dlm-clone").Meta = []AttrSet{{Pairs: []NVPair{{Name: "stateless", Value: "true"}}}}
		w.ok(Command{Config: &ConfigChange{Base: w.s.Revision, Config: config}})
		if hasStopped {
			w.ok(result(a, 2, "dlm", "stop", 0))
		}
		w.ok(change(a, NodeLost))
		goesOn := len(w.s.Restarts) == 1 && w.s.Restarts[0].Node == "b"
		if goesOn == hasStopped {
			t.Errorf("lost after its stop: %v, and the restarts are %+v", hasStopped, w.s.Restarts)
		}
		isReported := slices.ContainsFunc(w.s.Events, func(e Event) bool { return e.Details[RestartSkipped] != "" })
		if goesOn && (!isReported || slices.Contains(w.s.Restarts[0].Rolling, "a")) {
			t.Errorf("the skipped node is reported: %v, and the order is %v", isReported, w.s.Restarts[0].Rolling)
		}
	}
}

func TestRestartOfASoleInstanceDoesNotStopASecond(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.inFormat(FormatSoleRestarts)
	w.ok(result(inc("a", 1, "b1"), 1, "dlm", "start", 0))
	c := restartOf("dlm-clone")
	c.Restart.Rolling = w.s.RollingOrder("dlm-clone")
	w.ok(result(inc("b", 1, "b1"), 1, "dlm", "start", 0))
	w.rejected("have changed", c)
}

func TestIsolatedBy(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.inFormat(FormatBalancer)
	for _, step := range []struct {
		node string
		says Backend
		want int
	}{
		{"a", Backend{State: BackendServing, Unreached: "b c"}, 0},
		{"b", Backend{State: BackendServing, Unreached: "c"}, 2},
		{"a", Backend{State: BackendBroken}, 1},
		{"b", Backend{State: BackendServing}, 0},
	} {
		w.ok(w.s.Member(step.node).SetBackends(map[string]Backend{"ip": step.says})...)
		if got := w.s.IsolatedBy(w.s.Member("c"), "ip"); got != step.want {
			t.Errorf("after %+v: %d", step, got)
		}
	}
}
