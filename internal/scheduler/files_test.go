package scheduler_test

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/scheduler"
)

// A password that stands in a file is read by the node, so the plan has to name the file.
func TestParametersFromFiles(t *testing.T) {
	in, err := cib.Parse(situation("", "", "", ""), cib.Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := []cluster.NVPair{{Name: "key", File: "/etc/key"}, {Name: "password", File: "/etc/password"}, {Name: "user", Value: "me"}}
	db := in.Config.FindResource("db")
	db.Params = []cluster.AttrSet{{Score: 1, Pairs: want[1:]}, {Pairs: []cluster.NVPair{{Name: "user", File: "/etc/overridden"}}}}
	db.Operations = []cluster.Operation{{Name: "start", Interval: "0", Params: []cluster.AttrSet{{Pairs: want[:1]}}}}
	plan, err := scheduler.Schedule(&in.Config, &in.Status, time.Unix(0, 0), scheduler.Options{})
	if err != nil {
		t.Fatal(err)
	}
	start := slices.IndexFunc(plan.Actions, func(a cluster.Action) bool { return a.Kind == cluster.ActionStart && a.Resource == "db" })
	if got := plan.Actions[start].Params; !slices.Equal(got, want) {
		t.Errorf("db is started with %v, want %v", got, want)
	}
}
