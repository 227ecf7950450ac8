package scheduler

import (
	"testing"
	"time"

	"linuxha/internal/compat/cib"
)

// "after" is ordered after a cloned group of p and q, whose instance on n1 is in maintenance.
func TestAFailedStartInMaintenanceHoldsDependents(t *testing.T) {
	result := func(id, task string, rc, expected int) string {
		return lrm(id, "ocf", "pacemaker:Dummy", entry(id, task, 0, 1, rc, expected, `op-digest="`+emptyDigest+`"`))
	}
	runs := func(id string) string { return result(id, "start", 0, 0) }
	failed := func(id string) string { return result(id, "start", 1, 0) }
	off := func(id string) string { return result(id, "monitor", 7, 7) }
	const onlyN1 = `<rsc_location id="l" rsc="cl" node="n2" score="-INFINITY"/>`
	for _, tt := range []struct {
		name, location, n1, n2 string
		starts                 bool
	}{
		{"nothing has failed", onlyN1, runs("p") + runs("q"), off("p") + off("q"), true},
		{"the first member has failed", onlyN1, failed("p") + off("q"), off("p") + off("q"), false},
		{"the second member has failed", onlyN1, runs("p") + failed("q"), off("p") + off("q"), false},
		{"another instance runs", "", failed("p") + off("q"), runs("p") + runs("q"), true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := orderCase{
				resources: `<clone id="cl"><group id="gr"><primitive id="p" class="ocf" provider="pacemaker" type="Dummy"/>` +
					`<primitive id="q" class="ocf" provider="pacemaker" type="Dummy"/></group></clone>` +
					`<primitive id="after" class="ocf" provider="pacemaker" type="Dummy"/>`,
				constraints: `<rsc_order id="o" first="cl" then="after"/>` + tt.location,
				options:     `<nvpair id="o1" name="stonith-enabled" value="false"/>`,
				history:     map[string]string{"n1": tt.n1 + off("after"), "n2": tt.n2 + off("after")},
				attributes:  map[string]string{"n1": `<nvpair id="m" name="maintenance" value="true"/>`},
			}
			doc, err := cib.Parse(c.document(), cib.Options{})
			if err != nil {
				t.Fatal(err)
			}
			doc.Status.FailuresHoldDependents = true
			plan, err := Schedule(&doc.Config, &doc.Status, time.Unix(1_782_864_000, 0), Options{})
			if err != nil {
				t.Fatal(err)
			}
			if starts := find(plan, "start after n2") != nil; starts != tt.starts {
				t.Errorf("the plan is %s", names(plan))
			}
		})
	}
}
