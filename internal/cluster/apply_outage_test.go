package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func orderedStop(i Incarnation, call int) Command {
	stop := result(i, call, "web", "stop", 0)
	stop.History.Entry.TransitionKey = TransitionKey(1, 1, 0, "l1")
	return stop
}

func (w *world) webNow() string {
	now := w.s.Chronicle.Service(w.s.Agreed().ServiceOf("web")).Now()
	return now.State + ": " + now.Why
}

func TestALossMakesAPlannedOutageUnplanned(t *testing.T) {
	a, c := inc("a", 1, "b1"), inc("c", 1, "b1")
	standby := func(w *world) {
		config := w.s.Config
		config.Nodes = []Node{{ID: "a", Name: "a", Attributes: []AttrSet{{Pairs: []NVPair{{Name: "standby", Value: "true"}}}}}}
		w.ok(Command{Config: &ConfigChange{Config: config, Base: w.s.Revision}})
	}
	for name, x := range map[string]struct {
		begin func(*world)
		want  string
	}{
		"restart":      {func(w *world) { w.ok(restartOf("web")) }, "unplanned: c was lost"},
		"move":         {func(w *world) { w.ok(Command{Move: &Move{Resource: "web", Node: "b"}}) }, "unplanned: c was lost"},
		"standby":      {standby, "unplanned: c was lost"},
		"uninvolved":   {func(w *world) { w.ok(result(c, 1, "web", "monitor", CodeNotRunning)); w.ok(restartOf("web")) }, "planned: a restart by anna"},
		"no start due": {func(*world) {}, "planned: the configuration asked for it"},
	} {
		for order, commands := range map[string][]Command{"stop first": {orderedStop(a, 2), change(c, NodeLost)}, "loss first": {change(c, NodeLost), orderedStop(a, 2)}} {
			t.Run(name+", "+order, func(t *testing.T) {
				w := newWorld(t, "a", "b", "c")
				w.inFormat(Format)
				w.ok(grant("web", GrantStarted, a))
				w.ok(result(a, 1, "web", "start", 0))
				x.begin(w)
				for _, command := range commands {
					w.ok(command)
				}
				if got := w.webNow(); got != x.want && !(name == "no start due" && order == "loss first") { // then it is the aftermath of the loss
					t.Errorf("%s, want %s", got, x.want)
				}
			})
		}
	}
}

func TestARequestEndsADrill(t *testing.T) {
	for want, request := range map[string]Command{
		"web was moved meanwhile; planned: it was moved":          {Move: &Move{Resource: "web", Node: "a"}},
		"web was restarted meanwhile; planned: a restart by anna": restartOf("web"),
	} {
		w, takeOver := drilled(t, FormatInterruptions, time.Minute)
		takeOver()
		w.ok(request)
		w.ok(orderedStop(inc("b", 1, "b1"), 2))
		if got := w.s.Chronicle.Drills[0].Error + "; " + w.webNow(); !strings.HasSuffix(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestAMoveSurvivesAReloadOfItsTarget(t *testing.T) {
	for _, x := range []struct {
		format int
		boot   string
		kept   bool
	}{{FormatInterruptions, "b1", true}, {FormatInterruptions, "b2", false}, {FormatInterruptions - 1, "b1", false}} {
		w, _ := drilled(t, x.format, 0)
		w.ok(change(inc("b", 2, x.boot), NodeJoining))
		if kept := len(w.s.Moves) == 1 && w.s.Moves[0].Next(w.s) != nil && w.s.OpenDrill() != nil; kept != x.kept {
			t.Errorf("%+v: moves %v, drills %+v", x, w.s.Moves, w.s.Chronicle.Drills)
		}
	}
}

func TestAReportedFailureHasOneEvent(t *testing.T) {
	w, a := newWorld(t, "a", "b"), inc("a", 2, "b1")
	w.inFormat(FormatInterruptions)
	h := ResourceHistory{ID: "web"}
	h.Record(result(a, 1, "web", "stop", CodeError).History.Entry)
	for range 2 {
		w.ok(change(a, NodeJoining))
		w.ok(Command{Report: &Report{Incarnation: a, History: []ResourceHistory{h}, LastCall: 1}})
		w.ok(change(a, NodeOnline))
	}
	if n := strings.Count(encode(t, w.s.Events), "stop of web failed on a"); n != 1 {
		t.Errorf("%d events", n)
	}
}

func TestAStopAcrossARestartHasOneEvent(t *testing.T) {
	for format, want := range map[int]int{FormatReportedRoles - 1: 0, FormatReportedRoles: 1} {
		w, a := newWorld(t, "a", "b"), inc("a", 2, "b1")
		w.inFormat(format)
		for i, operation := range []string{"start", "stop", "stop"} {
			h := ResourceHistory{ID: "web"}
			h.Record(result(a, i+1, "web", operation, CodeOK).History.Entry)
			w.ok(change(a, NodeJoining))
			w.ok(Command{Report: &Report{Incarnation: a, History: []ResourceHistory{h}, LastCall: i + 1}})
			w.ok(change(a, NodeOnline))
		}
		if n := strings.Count(encode(t, w.s.Events), "web was found stopped on a"); n != want {
			t.Errorf("format %d: %d events", format, n)
		}
	}
}

func TestAFailedStopOfAStoppedServiceIsNoUnplannedOutage(t *testing.T) {
	const want = "planned: it was told to stop"
	for _, format := range []int{FormatChronicle, Format} {
		w, a := newWorld(t, "a", "b"), inc("a", 1, "b1")
		w.inFormat(format)
		w.ok(grant("web", GrantStarted, a))
		w.ok(result(a, 1, "web", "start", 0))
		config := w.s.Config
		config.Resources = slices.Clone(config.Resources)
		config.FindResource("web").Meta = []AttrSet{{Pairs: []NVPair{{Name: "target-role", Value: "Stopped"}}}}
		w.ok(Command{Config: &ConfigChange{Config: config, Base: w.s.Revision}})
		w.ok(result(a, 2, "web", "stop", CodeError))
		if got := w.webNow(); !strings.HasPrefix(got, want) {
			t.Errorf("format %d: %s, want %s", format, got, want)
		}
		if format < Format {
			w.inFormat(Format)
		}
		if got := w.webNow(); got != want {
			t.Errorf("after the upgrade from format %d: %s", format, got)
		}
	}
}

func TestOnlyASuccessfulStopAcrossARestartIsPlanned(t *testing.T) {
	for rc, want := range map[int]string{CodeOK: "planned", CodeError: "unplanned: stop of web failed on a"} {
		w, a := newWorld(t, "a", "b"), inc("a", 1, "b1")
		w.inFormat(Format)
		w.ok(grant("web", GrantStarted, a))
		w.ok(result(a, 1, "web", "start", 0))
		a.Counter++
		h, stop := ResourceHistory{ID: "web"}, orderedStop(a, 1).History.Entry
		stop.RC = rc
		h.Record(stop)
		w.ok(change(a, NodeJoining))
		w.ok(Command{Report: &Report{Incarnation: a, History: []ResourceHistory{h}, LastCall: 1}})
		if got := w.webNow(); !strings.HasPrefix(got, want) {
			t.Errorf("exit code %d: %s", rc, got)
		}
	}
}

func TestADeathThatNoMonitorSawIsAnAlert(t *testing.T) {
	for name, x := range map[string]struct {
		format            int
		last, maintenance string
		want              int
	}{
		"managed":        {FormatLateResults, "start", "false", 1},
		"in maintenance": {FormatLateResults, "start", "true", 0},
		"migrated":       {FormatLateResults, "migrate_to", "false", 0},
		"migrating":      {FormatLateResults, "start", "false", 0},
		"older format":   {FormatLateResults - 1, "start", "false", 0},
	} {
		w, a := newWorld(t, "a", "b"), inc("a", 1, "b1")
		w.inFormat(x.format)
		w.ok(grant("web", GrantStarted, a))
		w.ok(result(a, 1, "web", x.last, 0))
		config := w.s.Config
		config.Alerts = []Alert{{ID: "log", Path: "/bin/true", Select: []string{"failures"}}}
		config.Options = []AttrSet{{Pairs: []NVPair{{Name: "maintenance-mode", Value: x.maintenance}}}}
		w.ok(Command{Config: &ConfigChange{Config: config, Base: w.s.Revision}})
		if name == "migrating" {
			w.s.Grants[0].Holders = append(w.s.Grants[0].Holders, inc("b", 1, "b1"))
		}
		a.Counter++
		w.ok(change(a, NodeJoining))
		probed := ResourceHistory{ID: "web", Operations: []HistoryEntry{{Operation: "monitor", RC: CodeNotRunning, CallID: 1}}}
		w.ok(Command{Report: &Report{Incarnation: a, History: []ResourceHistory{probed}, LastCall: 1}})
		if n := strings.Count(encode(t, w.s.Outbox.Notices), operationFailed); n != x.want {
			t.Errorf("%s: %d alerts", name, n)
		}
	}
}

func TestAStoppedServiceOutlastsAFailedFencing(t *testing.T) {
	for _, format := range []int{FormatChronicle, Format} {
		w, a := newWorld(t, "a", "b", "c"), inc("a", 1, "b1")
		w.inFormat(format)
		w.ok(grant("web", GrantStarted, a))
		w.ok(result(a, 1, "web", "start", 0))
		w.ok(Command{Fence: &FenceBegin{Target: a, Action: FenceOff, Reason: "asked", Requested: "anna"}})
		stopped := Resource{ID: "web", Kind: Primitive, Meta: []AttrSet{{Pairs: []NVPair{{Name: "target-role", Value: "Stopped"}}}}}
		config := w.s.Config
		config.Resources = []Resource{stopped}
		w.ok(Command{Config: &ConfigChange{Config: config, Base: w.s.Revision}})
		w.ok(fenced(w.s.OpenFencing("a").ID, a, FencingFailed))
		if got := w.s.Chronicle.Service(w.s.Agreed().ServiceOf("web")).Now(); got.State != SpanPlanned {
			t.Errorf("format %d: %+v", format, got)
		}
	}
}

func TestTheOutageOfAMigration(t *testing.T) {
	a, b := inc("a", 1, "b1"), inc("b", 1, "b1")
	freeze := func(w *world, since time.Time) {
		for _, c := range w.s.Member("a").SetConditions(map[string]ResourceCondition{"web": {FrozenSince: since}}) {
			w.ok(c)
		}
	}
	meanwhile := func(*world) {}
	migrate := func(rc int) *world {
		w := newWorld(t, "a", "b", "c")
		w.inFormat(FormatGuests)
		w.ok(grant("web", GrantStarted, a))
		w.ok(result(a, 1, "web", "start", 0))
		meanwhile(w)
		to := result(a, 2, "web", "migrate_to", rc)
		to.History.Entry.MigrateTarget, to.History.Entry.ExecTime, to.History.Entry.TransitionKey = "b", "30000", TransitionKey(1, 1, 0, "l1")
		w.ok(to)
		return w
	}
	downSince := func(w *world, want time.Time) {
		t.Helper()
		if now := w.s.Chronicle.Service(w.s.Agreed().ServiceOf("web")).Now(); now.State != SpanUnplanned || !now.From.Equal(want) {
			t.Errorf("%+v, want an outage since %v", now, want)
		}
	}
	w := migrate(CodeError)
	downSince(w, w.s.Events[len(w.s.Events)-1].Time)

	w = migrate(CodeOK)
	w.ok(change(b, NodeLost))
	w.ok(change(inc("c", 1, "b1"), NodeLost))
	w.ok(orderedStop(a, 3))
	downSince(w, w.s.Member("b").Since)

	var paused time.Time
	meanwhile = func(w *world) {
		w.ok(Command{Config: &ConfigChange{Config: Config{Resources: []Resource{{ID: "web", Kind: Primitive, Agent: VMAgent}}}}})
		paused = start.Add(time.Duration(w.s.Index)*time.Second - 500*time.Millisecond)
		freeze(w, paused)
		downSince(w, paused)
	}
	downSince(migrate(CodeError), paused)

	w = migrate(CodeOK)
	freeze(w, time.Time{})
	if now := w.s.Chronicle.Service(w.s.Agreed().ServiceOf("web")).Now(); now.State != SpanServing {
		t.Errorf("after a late handover: %+v", now)
	}
}
