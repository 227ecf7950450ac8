package ops

import (
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
)

func TestSwitchoverNamesTheSlotsThatItLeaves(t *testing.T) {
	env := withDatabase(t, "b").env()
	for _, node := range []string{"a", "b"} {
		slots := []replication.Slot{{Name: "ready", Follows: true, Usable: true}, {Name: "new", Follows: true, Usable: node == "a"}, {Name: "plain", Usable: node == "a"}}
		env.Replicas = append(env.Replicas, event.Replica{Node: node, Resource: env.State.Agreed().Replicated()[0], Report: replication.Report{Slots: slots}})
	}
	warnings := func(o client.Order) []string {
		c, err := Prepare(env, o)
		if err != nil {
			t.Fatal(err)
		}
		return c.Result.SlotWarnings
	}
	for _, o := range []client.Order{{Do: "move", Resource: "pg"}, {Do: "restart", Resource: "pg"}, {Do: "stop", Resource: "pg"}, {Do: "standby", Node: "a"}, {Do: "ban", Resource: "pg", Node: "a"}} {
		if got := warnings(o); len(got) != 2 || !strings.Contains(got[0], "new of pg is not usable on b") || !strings.Contains(got[1], "plain of pg stays on a") {
			t.Errorf("%s: %q", o.Do, got)
		}
	}
	if got := warnings(client.Order{Do: "standby", Node: "b"}); got != nil {
		t.Errorf("a replica's standby: %q", got)
	}
}

func TestSwitchbackAndDrillNameAStaleSlot(t *testing.T) {
	env := withDatabase(t, "b").env()
	id := env.State.Agreed().Replicated()[0]
	env.Replicas = []event.Replica{{Node: "b", Resource: id, Report: replication.Report{Slots: []replication.Slot{{Name: "feed", Logical: true, Stale: true}}}}}
	c, err := Prepare(env, client.Order{Do: "move", Resource: "pg"})
	if err != nil {
		t.Fatal(err)
	}
	drill := DrillSlotWarnings(env.State, env.Replicas, []report.Effect{{Service: "pg", Outcome: report.Moves, To: []string{"b"}}})
	for _, got := range [][]string{c.Result.SlotWarnings, drill} {
		if len(got) != 1 || !strings.Contains(got[0], "slot feed of pg on b is stale") {
			t.Errorf("got %q", got)
		}
	}
}
