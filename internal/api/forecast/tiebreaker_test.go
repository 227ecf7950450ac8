package forecast

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/view/readiness"
)

func TestAPreviewCompletesTheChangeOfTheTiebreaker(t *testing.T) {
	store := func(disk string) *tiebreaker.Store { return &tiebreaker.Store{Disks: []string{disk}} }
	for _, tt := range []struct {
		name            string
		before, after   *tiebreaker.Store
		active, failing bool
	}{
		{"it is added", nil, store("/a"), true, false},
		{"it is removed", store("/a"), nil, false, false},
		{"a failing store is replaced", store("/a"), store("/b"), true, false},
		{"a failing store stays", store("/a"), store("/a"), true, true},
	} {
		before := &cluster.State{Members: make([]cluster.Member, 2), Config: cluster.Config{Tiebreaker: tt.before}}
		if tt.before != nil {
			before.Tiebreaker = &cluster.Tiebreaker{Store: *tt.before}
		}
		next := *before
		next.Config.Tiebreaker = tt.after
		got := withTiebreaker(readiness.Facts{State: &next, CannotTake: map[string]string{"a": "unreachable"}}, before)
		if active, failing := got.State.Tiebreaker != nil, got.CannotTake != nil; active != tt.active || failing != tt.failing {
			t.Errorf("%s: active %v, failing %v", tt.name, active, failing)
		}
	}
}
