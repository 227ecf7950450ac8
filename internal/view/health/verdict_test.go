package health

import (
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/status"
)

func TestAVerdictPrintsACauseOnce(t *testing.T) {
	view := status.Of(&cluster.State{Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline}}}, quorate, time.Now())
	forecast := &Forecast{Applies: true, Report: &report.Report{Services: []report.Service{{
		ID: "web", State: report.Serving, WorstIf: "node:b", Worst: &report.Effect{Outcome: report.Stops, Why: "a cannot run web: unit web is masked"},
	}}}}
	for reported, want := range map[string]string{"unit web is masked": "a cannot run web", "another cause": "a cannot run web: unit web is masked"} {
		host := []client.Warning{{Code: cannotStart, Text: "a could not start web: " + reported}}
		if got := Of(view, host).Verdict(forecast).Detail; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAPlannedOutagePrecedesARiskButNoCriticalProblem(t *testing.T) {
	view := status.Of(&cluster.State{Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline}}}, quorate, time.Now())
	forecast := &Forecast{Applies: true, Report: &report.Report{Services: []report.Service{{
		ID: "web", State: report.Serving, WorstIf: "node:b", Worst: &report.Effect{Outcome: report.Stops},
	}}}}
	planned := client.Warning{Code: ServiceDown, Text: "planned", Severity: client.SeverityWarning}
	for want, problems := range map[string][]client.Warning{
		"planned":  {planned},
		"critical": {planned, {Code: Blocked, Text: "critical", Severity: client.SeverityError}},
	} {
		if got := Of(view, problems).Verdict(forecast).Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAFailedDrillIsNamedUntilItIsRepeated(t *testing.T) {
	failed, passed := cluster.Drill{Service: "web", Result: cluster.DrillFailed}, cluster.Drill{Service: "web", Result: cluster.DrillPassed}
	for _, tt := range []struct {
		drills []cluster.Drill
		named  bool
	}{
		{[]cluster.Drill{passed, failed}, true},
		{[]cluster.Drill{failed, passed}, false},
		{[]cluster.Drill{{Service: "web", Fence: true, Result: cluster.DrillFailed}, passed}, true},
		{[]cluster.Drill{{Service: "web", Result: cluster.DrillFailed, Ended: time.Time{}.Add(-doubtedFor)}}, false},
		{[]cluster.Drill{{Service: "removed", Result: cluster.DrillFailed}}, false},
	} {
		s := &cluster.State{Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline}}, Chronicle: cluster.Chronicle{Drills: tt.drills}}
		s.Config.Resources = []cluster.Resource{{ID: "web", Kind: cluster.Primitive}}
		r := Of(status.Of(s, quorate, time.Time{}.Add(time.Hour)), nil)
		r.problems = nil
		got := r.Verdict(&Forecast{Applies: true, Report: &report.Report{Services: []report.Service{{ID: "web", State: report.Serving}}}}).Text
		if strings.Contains(got, "last drill") != tt.named {
			t.Errorf("after %+v: %q", tt.drills, got)
		}
	}
}
