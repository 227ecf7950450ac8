package cli

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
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
		if bans := w.state.Status(time.Now()).SoftBans; len(bans) > 0 {
			t.Errorf("a restart would move it: %+v", bans)
		}
		w.settle()
		for _, to := range []string{good, bad} {
			w.change(func(s *cluster.State) { s.Moves = []cluster.Move{{Resource: "app", Node: to}} })
			if w.settle(); holder() != good {
				t.Errorf("after a move to %s it is on %s", to, holder())
			}
		}
	}
}
