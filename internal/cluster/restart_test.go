package cluster

import (
	"strings"
	"testing"
	"time"
)

func restartOf(id string) Command {
	return Command{Restart: &Restart{Resource: id, By: "anna", Limit: time.Minute}}
}

// restarting returns a cluster of a and b in which web is being restarted on a.
func restarting(t *testing.T) (*world, Incarnation) {
	w, a := newWorld(t, "a", "b"), inc("a", 1, "b1")
	w.inFormat(FormatRestarts)
	w.ok(result(a, 1, "web", "start", 0))
	w.ok(restartOf("web"))
	return w, a
}

// scheduled describes what the restarts ask of the scheduler.
func (w *world) scheduled(id string) string {
	c := Above.Config(w.s)
	out := Value(c.FindResource(id).Meta, "target-role")
	for _, l := range c.Locations {
		out += " on " + l.Node
	}
	return out
}

func (w *world) lastEvent() Event { return w.s.Events[len(w.s.Events)-1] }

func TestRestartSteps(t *testing.T) {
	w, a := restarting(t)
	revision := w.s.Revision
	w.want("while it stops", w.scheduled("web"), "Stopped on a")
	w.rejected("is under way", restartOf("web"))
	w.rejected("does not run", restartOf("dlm-clone"))

	w.ok(Command{Forget: &HistoryForget{}})
	w.want("with its history erased", w.scheduled("web"), "Stopped on a")
	stop := result(a, 2, "web", "stop", 0)
	stop.History.Entry.TransitionKey = TransitionKey(1, 1, 0, "l1")
	w.ok(stop)
	w.want("while it starts", w.scheduled("web"), " on a")
	w.want("the outage", w.s.Chronicle.Service(w.s.Agreed().ServiceOf("web")).Now().Why, "a restart by anna")
	w.rejected("not stopping any more", Command{Restart: &Restart{ID: w.s.Restarts[0].ID, Step: RestartStopping}})

	w.restore()
	w.ok(result(a, 3, "web", "start", 0))
	w.want("afterwards", w.scheduled("web")+w.lastEvent().Text, "the restart of web is complete")
	if w.s.Revision != revision {
		t.Error("the configuration was changed")
	}
}

func TestAFailedRestartLeavesNothingBehind(t *testing.T) {
	for want, fail := range map[string]func(*world, Incarnation){
		"stopping: stop of web failed on a": func(w *world, a Incarnation) { w.ok(result(a, 2, "web", "stop", 1)) },
		"starting: start of web failed on a": func(w *world, a Incarnation) {
			w.ok(result(a, 2, "web", "stop", 0))
			w.ok(result(a, 3, "web", "start", 1))
		},
		"stopping: it was still stopping after 1m0s": func(w *world, a Incarnation) {
			w.ok(change(a, NodeLost))
			w.ok(Command{Restart: &Restart{ID: w.s.Restarts[0].ID, Step: RestartStopping}})
		},
		"stopping: it was removed meanwhile": func(w *world, _ Incarnation) { w.ok(Command{Config: &ConfigChange{}}) },
		"stopping: the whole cluster was stopped meanwhile": func(w *world, _ Incarnation) {
			w.ok(Command{Stop: &StopStep{Step: StopAsked}})
		},
		"starting: it was told to stop meanwhile": func(w *world, a Incarnation) {
			w.ok(result(a, 2, "web", "stop", 0))
			w.ok(Command{Config: &ConfigChange{Config: Config{Resources: []Resource{{ID: "web", Kind: Primitive, Meta: Overriding(NVPair{Name: "target-role", Value: "Stopped"})}}}}})
		},
	} {
		w, a := restarting(t)
		fail(w, a)
		e := w.lastEvent()
		w.want("the event", e.Details[RestartFailedIn]+strings.TrimPrefix(e.Text, "the restart of web has failed"), want)
		if len(w.s.Restarts) > 0 {
			t.Errorf("%s: %+v is left", want, w.s.Restarts)
		}
	}
}

// A member's own target role would override that of its clone.
func TestARestartStopsEveryInstance(t *testing.T) {
	w, a, b := newWorld(t, "a", "b"), inc("a", 1, "b1"), inc("b", 1, "b1")
	w.inFormat(FormatRestarts)
	w.ok(result(a, 1, "db", "promote", 0), result(b, 1, "db", "start", 0))
	w.ok(restartOf("db-clone"))
	w.rejected("is under way", restartOf("db"))
	w.ok(result(a, 2, "db", "stop", 0))
	w.want("with one instance left", w.scheduled("db"), "Stopped")
	w.ok(result(b, 2, "db", "stop", 0))
	w.ok(result(a, 3, "db", "start", 0), result(b, 3, "db", "start", 0))
	if !w.s.Restarting("db") {
		t.Error("it has ended without a primary")
	}
	if w.ok(result(b, 4, "db", "promote", 0)); w.s.Restarting("db") {
		t.Error("it has not ended")
	}
}

// drilled begins a drill of web from a to b, and returns what completes the takeover.
func drilled(t *testing.T, format int, watch time.Duration) (w *world, takeOver func()) {
	w, a, b := newWorld(t, "a", "b"), inc("a", 1, "b1"), inc("b", 1, "b1")
	w.inFormat(format)
	w.ok(result(a, 1, "web", "start", 0))
	w.ok(Command{Drill: &Drill{Service: "web", From: "a", To: "b", Watch: watch}})
	return w, func() {
		w.ok(result(a, 2, "web", "stop", 0))
		w.ok(result(b, 1, "web", "start", 0))
		w.ok(Command{MoveDone: &w.s.Moves[0]})
	}
}

func TestADrillWatchesItsService(t *testing.T) {
	w, takeOver := drilled(t, FormatDrillWatch, time.Minute)
	takeOver()
	d := w.s.OpenDrill()
	if d == nil || !d.Deadline().Equal(d.Recovered.Add(time.Minute)) {
		t.Fatalf("after the takeover: %+v", w.s.Chronicle.Drills)
	}
	watching := w.s
	w.ok(d.AtDeadline())
	if got := w.s.Chronicle.Drills[0]; got.Result != DrillPassed || got.Outage != time.Second || got.To != "b" {
		t.Errorf("at the deadline: %+v", got)
	}

	w.s = watching
	crash := result(inc("b", 1, "b1"), 2, "web", "monitor", CodeNotRunning)
	crash.History.Entry.IntervalMS = 10_000
	w.ok(crash)
	if got := w.s.Chronicle.Drills[0]; got.Result != DrillFailed || !strings.HasPrefix(got.Error, "1s after the takeover, monitor of web failed on b") {
		t.Errorf("after a crash: %+v", got)
	}

	w.s = watching
	w.ok(result(inc("b", 1, "b1"), 2, "web", "stop", 0)) // no failure, so the drill goes on
	w.ok(d.AtDeadline())
	if got := w.s.Chronicle.Drills[0]; got.Result != DrillFailed || !strings.Contains(got.Error, "web was down at the end of the watch") {
		t.Errorf("after a stop: %+v", got)
	}
}

// A state of the previous format, with a drill under way, is stored and read as before, and
// gains restarts only with the new format.
func TestMigrationToRestarts(t *testing.T) {
	w, takeOver := drilled(t, FormatRestarts-1, 0)
	w.rejected("older version", restartOf("web"))
	w.rejected("older version", Command{Drill: &Drill{Service: "web", Watch: time.Minute}})
	data, err := EncodeState(w.s)
	if err == nil {
		w.s, err = DecodeState(data, FormatRestarts-1)
	}
	if text := string(data); err != nil || strings.Contains(text, `"restarts"`) || strings.Contains(text, `"watch"`) || strings.Contains(text, `"recovered"`) {
		t.Fatalf("%v: %s", err, data)
	}
	w.inFormat(FormatRestarts)
	takeOver()
	w.want("the drill", string(w.s.Chronicle.Drills[0].Result), string(DrillPassed))
	w.ok(restartOf("web"))
}
