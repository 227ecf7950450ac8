package units

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"context"

	"linuxha/client"
	"linuxha/internal/agent"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestUnitUses(t *testing.T) {
	unit := func(id string, meta ...cluster.NVPair) cluster.Resource {
		return cluster.Resource{ID: id, Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: id}, Meta: []cluster.AttrSet{{Pairs: meta}}}
	}
	s := &cluster.State{Format: cluster.Format, Members: []cluster.Member{
		{Name: "moved"}, {Name: "banned"}, {Name: "witness", Witness: true},
		{Name: "paused", Attributes: []cluster.NVPair{{Name: "maintenance", Value: "true"}}},
	}}
	slices.SortFunc(s.Members, func(a, b cluster.Member) int { return cmp.Compare(a.Name, b.Name) })
	s = s.WithConfig(cluster.Config{
		Resources: []cluster.Resource{
			{ID: "group", Kind: cluster.Group, Children: []cluster.Resource{unit("db"), unit("job", cluster.NVPair{Name: "is-managed", Value: "false"})}},
			{ID: "clone", Kind: cluster.Clone, Children: []cluster.Resource{unit("web")}},
		},
		Locations: []cluster.Location{
			{ID: "never", Resource: "group", Node: "banned", Score: "-INFINITY"},
			{ID: "cli-ban-group-on-moved", Resource: "group", Node: "moved", Score: "-INFINITY"},
		},
	})
	for node, want := range map[string]string{
		"moved":   "[{db true false false false false} {job true true true false false} {web false false false false false}]",
		"paused":  "[{db true true false false false} {job true true true false false} {web false true false false false}]",
		"banned":  "[{web false false false false false}]",
		"witness": "[]",
	} {
		uses := unitUses(s, cluster.Incarnation{Node: node}, time.Now(), func(a cluster.Agent) string { return a.Type })
		if got := fmt.Sprint(uses); got != want {
			t.Errorf("%s: got %s, want %s", node, got, want)
		}
	}
}

func TestTheGuardsFollowTheConfiguration(t *testing.T) {
	daemon := plugintest.New("a")
	runner, err := agent.New(agent.Options{Node: "a", Run: t.TempDir(), Results: func(event.Result) {}, Fenced: func(event.FenceCalled) {}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(runner.Close)
	u := New(Options{
		Daemon: daemon, Node: "a", Runner: runner, OwnsHost: true,
		Handover: func() (client.HandoverRecord, error) { return client.HandoverRecord{}, nil },
	})
	u.guard = func(_ context.Context, uses []systemd.Use) error {
		if len(uses) == 0 {
			return nil
		}
		return fmt.Errorf("cannot guard %s (exclusive: %t)", uses[0].Unit, uses[0].Exclusive)
	}
	plugintest.Run(t, u)

	db := cluster.Resource{ID: "db", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: "db"}}
	daemon.Configure(cluster.Config{Resources: []cluster.Resource{db}})
	plugintest.Await(t, "the unit is guarded", func() bool { return u.GuardError() == "cannot guard db.service (exclusive: true)" })

	daemon.Change(func(_ *cluster.State, local *event.Local) { local.Removed, local.Quorate = "by root", false })
	plugintest.Await(t, "the removed node has no guards", func() bool { return u.GuardError() == "" })
}
