package scheduler_test

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/scheduler"
	"linuxha/internal/scheduler/rehearsal"
)

// A restarted daemon reports a new history, and the fail counts stay.
func TestAFailCountIsClearedAfterARestartOfTheDaemon(t *testing.T) {
	const meta = `<meta_attributes id="m"><nvpair id="t" name="failure-timeout" value="15s"/></meta_attributes>`
	in, err := cib.Parse(situation("", meta, "", runningWeb), cib.Options{})
	if err != nil {
		t.Fatal(err)
	}
	status, failed := &in.Status, time.Date(2026, 7, 1, 0, 0, 0, 0, time.UTC)
	add := func(result rehearsal.Result, at time.Time) {
		result.Resource, result.Node = "web", "n2"
		if status, err = rehearsal.AddResult(&in.Config, status, result, at); err != nil {
			t.Fatal(err)
		}
	}
	planAt := func(now time.Time) *cluster.Plan {
		plan, err := scheduler.Schedule(&in.Config, status, now, scheduler.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return plan
	}
	add(rehearsal.Result{Operation: "monitor", Interval: time.Second, RC: cluster.CodeNotRunning}, failed)
	status.Nodes[1].History = nil
	add(rehearsal.Result{Operation: "start"}, failed.Add(8*time.Second))

	next := planAt(failed.Add(16 * time.Second)).Recheck
	if want := failed.Add(23 * time.Second); !next.Equal(want) {
		t.Fatalf("the next plan is due at %v, want %v", next, want)
	}
	clears := func(a cluster.Action) bool { return a.Kind == cluster.ActionClearFailcount }
	if actions := planAt(next).Actions; !slices.ContainsFunc(actions, clears) {
		t.Errorf("that plan leaves the count: %+v", actions)
	}
}
