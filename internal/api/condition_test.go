package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// TestStoredCondition: a condition on what all nodes must agree on is refused, unless an
// earlier version has stored it: then people are warned of it, and can change all else.
func TestStoredCondition(t *testing.T) {
	stored := cluster.Config{Name: "web", Options: []cluster.AttrSet{{
		ID: "night", Rule: &cluster.Rule{Conditions: []cluster.Condition{{Date: &cluster.DateExpr{Operation: "gt", Start: "2000-01-01"}}}},
		Pairs: []cluster.NVPair{{Name: "no-quorum-policy", Value: "freeze"}},
	}}}
	checked := func(inForce cluster.Config, wanted *cluster.Config) (wrong, remarks []config.Problem) {
		state := &cluster.State{Config: inForce}
		return (&server{Daemon: &running{state: state}}).checker(t.Context(), state).Check(wanted, false)
	}
	if bad, _ := checked(cluster.Config{Name: "web"}, &stored); len(bad) != 1 || !strings.Contains(bad[0].Text, "no_quorum cannot depend on a condition") {
		t.Errorf("a new condition: %v", bad)
	}
	changed := stored
	changed.Options = append(changed.Options, cluster.AttrSet{Pairs: []cluster.NVPair{{Name: "stop-all-resources", Value: "true"}}})
	if bad, remarks := checked(stored, &changed); len(bad) != 0 || len(remarks) != 1 {
		t.Errorf("another change: refused for %v, with remarks %v", bad, remarks)
	}
	s := (&cluster.State{Members: []cluster.Member{{Name: "alpha", State: cluster.NodeOnline}}}).WithConfig(stored)
	v := health.Of(status.Of(s, &event.Local{Quorate: true}, time.Unix(1_700_000_000, 0)), nil).Status()
	if !slices.ContainsFunc(v.Warnings, func(w client.Warning) bool {
		return w.Code == "condition" && strings.Contains(w.Text, "the safest value applies")
	}) {
		t.Errorf("no warning of it: %+v", v.Warnings)
	}
}
