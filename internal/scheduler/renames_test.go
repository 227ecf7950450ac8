package scheduler

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
)

// "old" runs on n1 and is no longer configured.
func TestARenamedResourceIsProbedAfterItsStop(t *testing.T) {
	result := func(id, task string, rc int) string {
		return lrm(id, "ocf", "pacemaker:Dummy", entry(id, task, 0, 1, rc, rc, `op-digest="`+emptyDigest+`"`))
	}
	c := orderCase{
		resources: `<primitive id="new" class="ocf" provider="pacemaker" type="Dummy"/>` +
			`<primitive id="known" class="ocf" provider="pacemaker" type="Dummy"/>` +
			`<primitive id="other" class="ocf" provider="heartbeat" type="Delay"/>`,
		options: `<nvpair id="o1" name="stonith-enabled" value="false"/>`,
		history: map[string]string{"n1": result("old", "start", 0) + result("known", "start", 0), "n2": result("old", "monitor", 7)},
	}
	doc, err := cib.Parse(c.document(), cib.Options{})
	if err != nil {
		t.Fatal(err)
	}
	doc.Status.RemovalsComeFirst = true
	plan, err := Schedule(&doc.Config, &doc.Status, time.Unix(1_782_864_000, 0), Options{})
	if err != nil {
		t.Fatal(err)
	}
	for probe, want := range map[string]bool{"probe new n1": true, "probe new n2": true, "probe known n2": false, "probe other n1": true, "probe other n2": false} {
		a := find(plan, probe)
		if a == nil {
			t.Fatalf("no %s in %s", probe, names(plan))
		}
		if waits := preceding(plan, map[undoing]bool{undoingOf(a): true})[undoing{cluster.ActionStop, "n1", "old"}]; waits != want {
			t.Errorf("%s waits for the stop: %v", probe, waits)
		}
	}
}
