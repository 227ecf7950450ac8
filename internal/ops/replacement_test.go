package ops

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// In each layout, SERVER needs web, and the address needs SERVER.
var serverLayouts = map[string]string{
	"group": `group "g" { members = ["web", "SERVER", "vip"] }
resource "vip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9" }
}`,
	"constraints": `order "o" {
  first = "web"
  then  = "SERVER"
}
resource "vip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9" }
}
colocation "c" {
  resource = "vip"
  with     = "SERVER"
  score    = infinity
}`,
}

// replacedServer has a unit on a, which the container shop has just replaced in the configuration.
func replacedServer(t *testing.T, layout, unit, more string) *world {
	w := newWorld(t, cluster.Format, fmt.Sprintf("resource %q { agent = \"systemd:shop\" }\n", unit)+strings.ReplaceAll(layout, "SERVER", unit))
	w.result("a", unit, "monitor", cluster.CodeOK)
	w.result("a", "vip", "monitor", cluster.CodeOK)
	container := fmt.Sprintf("resource \"shop\" {\n agent = \"ha:container\"\n params = { image = %q }\n}\n", pinned("1"))
	w.must(cluster.Command{Config: &cluster.ConfigChange{Config: *w.siteWith(container + more + strings.ReplaceAll(layout, "SERVER", "shop"))}})
	return w
}

func (w *world) pullEnds(node, problem string) {
	report := cluster.ImageReport{Resource: "shop", Image: pinned("1"), Present: problem == "", Problem: problem}
	w.must(w.s.Member(node).SetImages([]cluster.ImageReport{report})...)
}

// expectSteps compares the planned stops and starts of some resources, in their order.
func (w *world) expectSteps(when, want string, names ...string) {
	w.Helper()
	env := w.env()
	plan, err := env.Schedule(w.s)
	if err != nil {
		w.Fatal(err)
	}
	var steps []string
	for _, i := range plan.InOrder() {
		a := plan.Actions[i]
		if slices.Contains(names, a.Name) && (a.Kind == cluster.ActionStop || a.Kind == cluster.ActionStart) {
			steps = append(steps, fmt.Sprintf("%s %s", a.Kind, a.Name))
		}
	}
	if got := strings.Join(steps, ", "); got != want {
		w.Errorf("%s: the plan has %q, want %q", when, got, want)
	}
}

func TestAReplacedResourceRunsUntilThePull(t *testing.T) {
	const unit = "shop"
	for name, layout := range serverLayouts {
		t.Run(name, func(t *testing.T) {
			w := replacedServer(t, layout, unit, "")
			all, pulling := []string{"web", unit, "vip"}, w.s
			w.expectSteps("at first", "", all...)
			w.pullEnds("b", "")
			w.expectSteps("with the image elsewhere", "", all...)
			w.pullEnds("a", "no route")
			w.pullEnds("b", "no route")
			w.expectSteps("after failed pulls", "", all...)
			w.must(cluster.Command{Forget: &cluster.HistoryForget{Resource: unit}})
			w.expectSteps("after a cleanup", "", all...)
			w.pullEnds("a", "")
			w.expectSteps("after the pull", "stop "+unit+", start shop", unit)

			w.s = pulling
			w.give(client.Order{Do: "stop", Resource: "web"})
			w.expectSteps("if its prerequisite stops", "stop "+unit+", stop web", unit, "web")
			w.s = pulling
			w.must(cluster.Command{Attribute: &cluster.AttributeChange{Node: "a", Name: "standby", Value: "true"}})
			w.expectSteps("in standby", "stop "+unit, unit)
			w.s = pulling
			w.give(client.Order{Do: "stop", Resource: "shop"})
			w.expectSteps("if the container is stopped", "stop "+unit, unit)
		})
	}
}

func TestARemovedResourceWaitsForNoImage(t *testing.T) {
	w := replacedServer(t, serverLayouts["group"], "unit", "resource \"new\" { agent = \"ocf:test:new\" }\n")
	w.expectSteps("at first", "stop unit, start new", "unit", "new")
}
