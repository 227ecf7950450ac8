package cli

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/placement"
)

// After a restart of its daemon, or ten minutes, only the fail count tells of a node's failed start.
func TestAFailedSpareIsTheLastResort(t *testing.T) {
	nodes := []string{"alpha", "beta", "gamma"}
	for failed := range 2 {
		w := newWorld(t, nodes...)
		w.add(`resource "app" {
  agent = "systemd:app"
  check { tcp = 80 }
}`)
		holder := func() string { return w.state.ActiveOn(w.state.Config.FindResource("app"))[0] }
		first := holder()
		spares := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return node == first })
		bad, good := spares[failed], spares[1-failed]
		w.attribute(bad, "fail-count-app#start_0", "1")

		w.change(func(s *cluster.State) { s.Moves = []cluster.Move{{Resource: "app", Node: bad}} })
		if w.settle(); holder() != first {
			t.Fatalf("a move has taken it to %s", holder())
		}
		w.change(func(s *cluster.State) { s.Moves = nil })
		w.attribute(first, "standby", "on")
		if w.settle(); holder() != good {
			t.Fatalf("it went to %s although %s is free", holder(), good)
		}
		w.attribute(good, "standby", "on")
		if w.settle(); holder() != bad {
			t.Fatalf("it is on %s, which is in standby", holder())
		}
		w.attribute(good, "standby", "off")
		if w.settle(); holder() != bad {
			t.Errorf("it has left %s after a successful start", bad)
		}
		w.result(&cluster.Action{Name: "app", Instance: "app", Node: bad, Agent: w.state.Config.FindResource("app").Agent}, "stop", cluster.CodeOK)
		if bans := placement.Status(w.state, time.Now()).SoftBans; len(bans) > 0 {
			t.Errorf("a restart would move it: %+v", bans)
		}
	}
}

// withFailedSpare returns a pair with a group, and its spare, on which the member app has failed long ago.
func withFailedSpare(t *testing.T) (w *world, holder, spare string) {
	w = newWorld(t, "alpha", "beta")
	w.add(`resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9" }
}
resource "app" {
  agent = "systemd:app"
  check { tcp = 80 }
}
resource "proxy" { agent = "systemd:proxy" }
group "shop" { members = ["ip", "app", "proxy"] }`)
	holder = w.state.ActiveOn(w.state.Config.FindResource("shop"))[0]
	spare = map[string]string{"alpha": "beta", "beta": "alpha"}[holder]
	w.attribute(spare, "fail-count-app#start_0", "1")
	return w, holder, spare
}

func TestAFailedSpareIsBetterThanAFailingHolder(t *testing.T) {
	for name, fault := range map[string]func(w *world, node string){
		"gateway": func(w *world, node string) { w.attribute(node, "#no-gateway-ip", "10.0.0.254") },
		"clone": func(w *world, node string) {
			w.add(`resource "cache" { agent = "systemd:cache" }
clone "caches" { resource = "cache" }`)
			w.text = strings.Replace(w.text, `"10.0.0.9"`, `"10.0.0.9", serves = "caches"`, 1)
			w.add("")
			w.attribute(node, "#check-cache", "failed refused")
		},
		"later member": func(w *world, node string) {
			w.result(&cluster.Action{Name: "proxy", Instance: "proxy", Node: node, Agent: w.state.Config.FindResource("proxy").Agent}, "start", cluster.CodeUnhealthy)
			w.attribute(node, "fail-count-proxy#start_0", "1")
		},
	} {
		w, holder, spare := withFailedSpare(t)
		fault(w, holder)
		w.settle()
		if on := w.state.ActiveOn(w.state.Config.FindResource("shop")); !slices.Equal(on, []string{spare}) {
			t.Errorf("%s: it is on %v, not on %s", name, on, spare)
		}
	}
}

func TestAFailedSpareDoesNotChooseThePrimary(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.add(`resource "store" { agent = "ocf:test:store" }
clone "stores" {
  resource   = "store"
  promotable = true
}
resource "app" {
  agent = "systemd:app"
  check { tcp = 80 }
}
colocation "app-with-store" {
  resource  = "app"
  with      = "stores"
  with_role = "Promoted"
  score     = infinity
}`)
	w.attribute("alpha", "master-store", "1000")
	w.settle()
	w.attribute("beta", "master-store", "100")
	w.attribute("gamma", "master-store", "10")
	w.attribute("beta", "fail-count-app#start_0", "1")
	w.attribute("alpha", "standby", "on")
	w.settle()
	if on := w.state.PromotedOn(w.state.Config.FindResource("stores")); !slices.Equal(on, []string{"beta"}) {
		t.Errorf("the primary is on %v", on)
	}
}

func TestAStandbyBlamesOnlyTheNodeThatIsStarting(t *testing.T) {
	for starting, want := range map[string]bool{"beta": true, "gamma": false} {
		s := &client.Status{
			Resources: []client.Resource{{ID: "shop", Members: []client.Resource{{ID: "fs", Kind: "primitive", Starting: []string{starting}}, {ID: "app", Kind: "primitive"}}}},
			Failures:  []client.Failure{{Resource: "app", Node: "beta", Operation: "start"}},
		}
		if got := keepsFailing(s, "shop", "app"); got != want {
			t.Errorf("starting on %s: %v", starting, got)
		}
	}
}
