package ops

import (
	"fmt"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// Before FormatGuard, one entry begins the restarts of both clones, so they have the same ID.
func TestTwoRolloutsKeepTheirOwnTimers(t *testing.T) {
	nodes, containers := []string{"a", "b", "c"}, []string{"shop", "worker"}
	w := &world{T: t, now: time.Unix(1_800_000_000, 0), role: cluster.Admin, s: &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: cluster.FormatRestartResource}}
	for _, name := range nodes {
		w.s.Members = append(w.s.Members, cluster.Member{Name: name, State: cluster.NodeOnline, Reported: true, Incarnation: cluster.Incarnation{Node: name, Counter: 1}})
	}
	deploy := func(image string) {
		cfg, err := config.Parse(config.Source{Text: fmt.Appendf(nil, twoClones, image)})
		if err != nil {
			t.Fatal(err)
		}
		w.must(cluster.Command{Config: &cluster.ConfigChange{Config: *cfg}})
		for _, node := range nodes {
			w.must(w.s.Member(node).SetImages([]cluster.ImageReport{{Resource: "shop", Image: image, Present: true}, {Resource: "worker", Image: image, Present: true}})...)
		}
	}
	run := func(node, operation string) {
		for _, id := range containers {
			m := w.s.Member(node)
			result := cluster.HistoryEntry{Operation: operation, CallID: m.LastCall + 1, TransitionKey: cluster.TransitionKey(1, 1, 0, "l")}
			w.must(cluster.Command{History: &cluster.HistoryChange{Incarnation: m.Incarnation, Resource: id, Instance: id, Agent: cluster.ContainerAgent, Entry: result}})
		}
	}
	deploy(pinned("1"))
	for _, node := range nodes {
		run(node, "start")
	}
	deploy(pinned("2"))
	run("a", "stop")
	run("a", "start")

	for _, want := range []string{"shops a, workers b", "shops b, workers b"} {
		w.now = w.now.Add(20 * time.Second)
		w.must(Due(w.s, w.now)...)
		x := w.s.Restarts
		if got := fmt.Sprintf("%s %s, %s %s", x[0].Resource, x[0].Node, x[1].Resource, x[1].Node); got != want {
			t.Fatalf("the restarts are at %s, want %s", got, want)
		}
	}
}

// An instance of shop must stay healthy for 31 s, and one of worker for 1 s.
const twoClones = `cluster "c" { fencing = false }
resource "shop" {
  agent  = "ha:container"
  params = { image = %[1]q }
  check {
    http     = "/"
    interval = "10s"
  }
}
clone "shops" { resource = "shop" }
resource "worker" {
  agent  = "ha:container"
  params = { image = %[1]q }
}
clone "workers" { resource = "worker" }
`
