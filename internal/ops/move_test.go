package ops

import (
	"fmt"
	"slices"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/policy/placement"
)

// shopTrio has the clone and a VRRP speaker on a, b and c. a holds the address.
func shopTrio(t *testing.T) *world {
	w := shopPair(t, asUnit)
	w.addThirdNode()
	w.result("c", "shop", "start", cluster.CodeOK)
	w.result("c", "front", "start", cluster.CodeOK)
	w.must(w.s.Member("a").SetHeld([]string{"front"})...)
	for i, m := range w.s.Members {
		w.s.Grants = append(w.s.Grants, cluster.Grant{Resource: "front", Instance: fmt.Sprint("front:", i), Holders: []cluster.Incarnation{m.Incarnation}})
	}
	return w
}

// speakers returns the nodes on which the next plan runs a speaker.
func (w *world) speakers() []string {
	w.Helper()
	plan, err := schedule(w.s, w.now)
	if err != nil {
		w.Fatal(err)
	}
	return slices.Sorted(slices.Values(plannedOn(plan, "front")))
}

func TestAMoveOfASiteStopsTheSpeakersThatMustNotWin(t *testing.T) {
	for _, tt := range []struct {
		resource, node string
		left           []string
	}{
		{"front", "c", []string{"c"}},
		{"site", "b", []string{"b"}},
		{"site", "", []string{"b", "c"}},
		{"site", "a", []string{"a", "b", "c"}},
	} {
		w := shopTrio(t)
		result := w.give(client.Order{Do: "move", Resource: tt.resource, Node: tt.node})
		if !slices.Equal(result.From, []string{"a"}) || !slices.Equal(result.Addresses, []string{"front"}) || result.Unchanged != (tt.node == "a") {
			t.Errorf("%+v: %+v", tt, result)
		}
		if got := w.speakers(); !slices.Equal(got, tt.left) {
			t.Errorf("%+v: speakers on %v", tt, got)
		}
		for _, m := range w.s.Moves {
			if next := m.Next(w.s); next != nil {
				t.Errorf("%+v: the move outlasts its transition as %+v", tt, next)
			}
		}
	}
}

func TestAMoveCollectsAddressesFromSeveralNodes(t *testing.T) {
	w := shopTrio(t)
	cfg, err := config.Parse(config.Source{Text: []byte(fmt.Sprintf(shopSite, asUnit) + `
resource "back" {
  agent  = "ha:ip"
  params = { address = "10.0.0.8", serves = "site", takeover = "vrrp" }
}`)})
	if err != nil {
		t.Fatal(err)
	}
	w.must(cluster.Command{Config: &cluster.ConfigChange{Base: w.s.Revision, Config: *cfg}})
	for _, m := range w.s.Members {
		w.result(m.Name, "back", "start", cluster.CodeOK)
	}
	w.must(w.s.Member("b").SetHeld([]string{"back"})...)

	result := w.give(client.Order{Do: "move", Resource: "site", Node: "c"})
	if !slices.Equal(result.From, []string{"a", "b"}) || len(w.s.Moves) != 2 {
		t.Errorf("the result is %+v, and the moves are %+v", result, w.s.Moves)
	}
}

func TestAMoveNeverStopsTheLastSpeaker(t *testing.T) {
	w := shopTrio(t)
	w.give(client.Order{Do: "move", Resource: "site", Node: "c"})

	alone, _ := placement.Alone(w.s, w.s.Member("a").Incarnation, w.now)
	if slices.ContainsFunc(alone.Locations, func(l cluster.Location) bool { return l.Node == "a" && l.Score == "-"+cluster.Infinity }) {
		t.Errorf("without quorum, the move bans the speaker of a: %+v", alone.Locations)
	}

	w.result("c", "front", "stop", cluster.CodeOK)
	if got := w.speakers(); !slices.Contains(got, "a") {
		t.Errorf("after the target's speaker has stopped, the plan has speakers on %v", got)
	}
}

func TestRefusedMovesOfAVRRPAddress(t *testing.T) {
	toB := client.Order{Do: "move", Resource: "site", Node: "b", Force: true}
	for _, tt := range []struct {
		cause func(*world)
		kind  cluster.RefusalKind
		text  string
	}{
		{func(w *world) { w.setParam("front", "vrrp_preempt", "true") }, cluster.RefusedInvalid, "would take it back"},
		{func(w *world) { w.setParam("front", "vrrp_follows", "gateway") }, cluster.RefusedInvalid, "it follows gateway"},
		{func(w *world) { w.s.Format = cluster.FormatVRRPMoves - 1 }, cluster.RefusedInvalid, "only when all nodes are upgraded"},
		{func(w *world) { w.give(client.Order{Do: "standby", Node: "b"}) }, cluster.RefusedConflict, "front stays on a: b is in standby"},
		{func(w *world) { w.give(client.Order{Do: "maintenance", Node: "c"}) }, cluster.RefusedConflict, "in maintenance on c"},
		{func(w *world) { w.result("b", "shop", "stop", cluster.CodeOK) }, cluster.RefusedConflict, "site does not run on b"},
		{func(w *world) { w.result("b", "front", "stop", cluster.CodeOK) }, cluster.RefusedConflict, "b takes no part in its election"},
		{func(w *world) { w.must(w.s.Member("a").SetHeld(nil)...) }, cluster.RefusedConflict, "no node holds front"},
	} {
		w := shopTrio(t)
		tt.cause(w)
		w.refused(toB, tt.kind, tt.text)
	}
}

func TestTheDryRunOfAVRRPMoveShowsTheAddress(t *testing.T) {
	w := shopTrio(t)
	env := w.env()
	c, err := Prepare(env, client.Order{Do: "move", Resource: "site", Node: "c"})
	if err != nil {
		t.Fatal(err)
	}
	v, err := c.Consequences()
	own := slices.DeleteFunc(v.Moves, func(m client.PlanMove) bool { return m.Pending })
	if err != nil || len(own) != 1 || own[0].What != "move" || own[0].Instance != "front" || own[0].To != "c" {
		t.Errorf("%+v, %v", own, err)
	}
}

func TestACloneWithFewerInstancesThanNodesMovesItself(t *testing.T) {
	w := frontEnd(t, "clone_max = 1", true)
	result := w.give(client.Order{Do: "move", Resource: "site", Node: "b"})
	if result.Addresses != nil || len(w.s.Moves) != 1 || w.s.Moves[0].Resource != "site" {
		t.Errorf("%+v, moves %+v", result, w.s.Moves)
	}
}

func TestAMoveStopsNoSpeakerForATargetThatLeaves(t *testing.T) {
	for name, then := range map[string]func(*world){
		"a standby":           func(w *world) { w.give(client.Order{Do: "standby", Node: "c"}) },
		"a crash of its site": func(w *world) { w.result("c", "shop", "monitor", cluster.CodeError) },
		"a move back":         func(w *world) { w.give(client.Order{Do: "move", Resource: "site", Node: "a"}) },
	} {
		w := shopTrio(t)
		w.give(client.Order{Do: "move", Resource: "site", Node: "c"})
		then(w)
		if got := w.speakers(); !slices.Contains(got, "a") {
			t.Errorf("after %s, the plan has speakers on %v", name, got)
		}
	}
	w := shopTrio(t)
	w.give(client.Order{Do: "ban", Resource: "front", Node: "c"})
	w.refused(client.Order{Do: "move", Resource: "site", Node: "c", Force: true}, cluster.RefusedConflict, "site is about to stop on c")
}
