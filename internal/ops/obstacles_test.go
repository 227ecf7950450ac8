package ops

import (
	"testing"

	"linuxha/internal/cluster"
)

func TestThePlannedRoleDecidesWhetherAnInstanceStaysUnpromoted(t *testing.T) {
	plan := &cluster.Plan{Placements: []cluster.Placement{
		{Instance: "db:0", Role: "Promoted"}, {Instance: "db:1", Role: "Unpromoted"}, {Instance: "web", Role: "Started"},
	}}
	for _, test := range []struct {
		reason cluster.Reason
		want   bool
	}{
		{cluster.Reason{Instance: "db:0", Promotion: "any wording"}, false},
		{cluster.Reason{Instance: "db:1", Promotion: "any wording"}, true},
		{cluster.Reason{Instance: "web"}, false},
	} {
		if got := staysUnpromoted(plan, test.reason); got != test.want {
			t.Errorf("%s: got %t", test.reason.Instance, got)
		}
	}
}
