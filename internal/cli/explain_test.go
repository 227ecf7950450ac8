package cli

import (
	"bytes"
	"testing"

	"linuxha/client"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// TestExplain: what runs, and what is stopped because somebody said so.
func TestExplain(t *testing.T) {
	s, local, now := exampleState(t)
	plan, err := scheduler.Schedule(placement.Config(s), placement.Status(s, now), now, scheduler.Options{Scores: true, Reasons: true})
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	for _, id := range []string{"site", "spare"} {
		r, err := findResource(health.Of(status.Of(s, local, now), nil).Status(), id)
		if err != nil {
			t.Fatal(err)
		}
		printReasons(&out, style{}, &client.Status{}, r, status.ReasonsOf(&client.Status{}, r, plan))
		out.WriteString("\n")
	}
	golden(t, "explain.txt", out.String())
}

func TestExplainNamesOnlyThePrimaryAsPromoted(t *testing.T) {
	db := client.Resource{ID: "db", Kind: "primitive", State: "promoted", On: []client.Instance{{Node: "a", Role: "unpromoted"}, {Node: "b", Role: "promoted"}, {Node: "c", Role: "unpromoted"}}}
	for _, r := range []client.Resource{db, {ID: "dbs", Kind: "clone", State: "promoted", Members: []client.Resource{db}}} {
		var out bytes.Buffer
		printReasons(&out, style{}, &client.Status{}, &r, nil)
		if want := r.ID + " is promoted on b and unpromoted on a, c\n"; out.String() != want {
			t.Errorf("got %q, want %q", &out, want)
		}
	}
}
