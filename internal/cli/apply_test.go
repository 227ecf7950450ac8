package cli

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/ops"
)

// TestPlanSaysWhoIsFenced: a plan that touches no service may still reset a host.
func TestPlanSaysWhoIsFenced(t *testing.T) {
	state := &cluster.State{}
	plan := &cluster.Plan{Actions: []cluster.Action{
		{ID: 1, Kind: cluster.ActionFence, Node: "host1", Detail: "reboot", Reason: "stuck failed there"},
		{ID: 2, Kind: cluster.ActionFence, Node: "host2", Detail: "on", Reason: "required by storage"},
	}}
	var out strings.Builder
	printPlan(&out, style{}, ops.NewPlan(state, &cluster.Config{Name: "changed"}, plan))
	lines := strings.Split(out.String(), "\n")
	if !strings.Contains(out.String(), "\nthis will fence host1 (power-cycle it): stuck failed there\n") {
		t.Errorf("not said, or not on a line of its own: %q", lines)
	}
	if strings.Contains(out.String(), "no service is affected") || strings.Contains(out.String(), "host2") {
		t.Errorf("it says what is not so: %q", lines)
	}
}
