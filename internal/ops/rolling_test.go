package ops

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func asProcess(command string) string {
	return fmt.Sprintf("agent = \"ha:process\"\nparams = { command = %q }", command)
}

// stops checks on which nodes the scheduler stops a primitive, once the leader has decided.
func (w *world) stops(id string, want ...string) {
	w.Helper()
	w.lead()
	plan, err := schedule(w.s, w.now)
	if err != nil {
		w.Fatal(err)
	}
	var got []string
	for _, a := range plan.Actions {
		if a.Kind == cluster.ActionStop && cluster.ConfiguredID(a.Resource) == id {
			got = append(got, a.Node)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		w.Fatalf("%s stops on %v, want %v; restarts %+v, rollouts %+v", id, got, want, w.s.Restarts, w.s.Rollouts)
	}
}

// rollsOn carries out the turns of nodes.
func (w *world) rollsOn(id string, nodes ...string) {
	w.Helper()
	for _, node := range nodes {
		w.stops(id, node)
		w.result(node, id, "stop", cluster.CodeOK)
		w.result(node, id, "start", cluster.CodeOK)
		w.stops(id)
		w.now = w.now.Add(10 * time.Second)
	}
}

func (w *world) isAtRest(id string) {
	w.Helper()
	if w.stops(id); len(w.s.Restarts)+len(w.s.Rollouts) > 0 {
		w.Fatalf("restarts %+v, rollouts %+v", w.s.Restarts, w.s.Rollouts)
	}
}

func (w *world) updateWaits(why string) {
	w.Helper()
	w.stops("shop")
	if x := w.s.Rollout("shop"); x == nil || x.Halted != "" || !strings.Contains(x.Waits, why) {
		w.Fatalf("the rollout is %+v, want it to wait with %q", x, why)
	}
}

func (w *world) setParam(id, name, value string) {
	change := editing(w.s)
	r := change.Config.FindResource(id)
	r.Params = append(slices.Clip(r.Params), cluster.AttrSet{Pairs: []cluster.NVPair{{Name: name, Value: value}}})
	w.must(cluster.Command{Config: change})
}

func TestAChangedParameterRolls(t *testing.T) {
	w := shopPair(t, asProcess("/bin/one"))
	w.applyShop(asProcess("/bin/two"))
	w.rollsOn("shop", "a", "b")
	w.isAtRest("shop")
}

func TestAChangedTemplateRolls(t *testing.T) {
	w := shopPair(t, asProcess("/bin/one"))
	for _, params := range [][]cluster.NVPair{nil, {{Name: "user", Value: "www"}}} {
		w.stops("shop")
		change := editing(w.s)
		shop := change.Config.FindResource("shop")
		shop.Template = "base"
		change.Config.Templates = []cluster.Resource{
			{ID: "base", Template: "root"},
			{ID: "root", Agent: shop.Agent, Params: []cluster.AttrSet{{Pairs: params}}},
		}
		w.must(cluster.Command{Config: change})
	}
	w.stops("shop", "a")
}

func TestAReloadNeedsNoRollout(t *testing.T) {
	w := shopPair(t, asProcess("/bin/one"))
	for _, m := range w.s.Members {
		start := m.HistoryOf("shop").Newest()
		start.ForceRestart, start.RestartDigest = " command ", start.OpDigest
	}
	w.setParam("shop", "stop_signal", "INT")
	w.isAtRest("shop")
}

func TestAnUpdateWaitsForASecondInstance(t *testing.T) {
	for name, end := range map[string]func(*world){
		"it returns": func(w *world) {
			w.give(client.Order{Do: "online", Node: "b"})
			w.updateWaits("not ready on b")
			w.applyShop(asProcess("/bin/one")) // so that the start records the version that b holds
			w.result("b", "shop", "start", cluster.CodeOK)
			w.applyShop(asProcess("/bin/two"))
			w.rollsOn("shop", "a", "b")
		},
		"rollback": func(w *world) { w.applyShop(asProcess("/bin/one")) },
		"restart": func(w *world) {
			w.give(restartSite)
			w.rollsOn("shop", "a")
		},
		"one instance is enough": func(w *world) {
			w.give(client.Order{Do: "ban", Resource: "site", Node: "b"})
			w.rollsOn("shop", "a")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := shopPair(t, asProcess("/bin/one"))
			w.give(client.Order{Do: "standby", Node: "b"})
			w.result("b", "shop", "stop", cluster.CodeOK)
			w.applyShop(asProcess("/bin/two"))
			w.updateWaits("shop works only on a")
			end(w)
			w.isAtRest("shop")
		})
	}
}

func TestAnUpdateOutlastsTheLimitOfItsRestart(t *testing.T) {
	w := shopPair(t, asProcess("/bin/one"))
	w.closePort("b", "a")
	w.applyShop(asProcess("/bin/two"))
	w.rollsOn("shop", "b")
	w.stops("shop")
	w.now = w.now.Add(time.Hour)
	w.updateWaits("not ready on b")
	w.closePort("a", "b")
	w.rollsOn("shop", "a")
	w.isAtRest("shop")
}

func TestAChangeRepairsInstancesThatDoNotStart(t *testing.T) {
	w := shopPair(t, asProcess("/bin/one"))
	w.result("a", "shop", "start", 1)
	w.result("b", "shop", "start", 1)
	if w.applyShop(asProcess("/bin/two")); len(w.s.Rollouts) > 0 {
		t.Errorf("the broken version is held: %+v", w.s.Rollouts)
	}
}

func TestEachTurnIsDecidedWhenItIsDue(t *testing.T) {
	for why, fault := range map[string]func(*world){
		"is not ready on a": func(w *world) { w.closePort("a", "b") },
		"works only on b":   func(w *world) { w.s.Member("a").State, w.s.Member("a").History = cluster.NodeOffline, nil },
		"validate fails":    func(w *world) { w.attribute("b", "#validate-shop", "failed typo") },
	} {
		w := shopPair(t, asUnit+"\nvalidate = \"nginx -t\"")
		w.give(restartSite)
		w.rollsOn("shop", "a")
		w.must(Due(w.s, w.now)...)
		fault(w)
		if w.stops("shop"); !strings.Contains(w.s.Restarts[0].Waits, why) {
			t.Errorf("the restart is %+v, want it to wait with %q", w.s.Restarts[0], why)
		}
		w.give(client.Order{Do: "start", Resource: "site"})
		w.isAtRest("shop")
	}
}

func TestARestartContinuesInTheNewFormat(t *testing.T) {
	w := shopPair(t, asUnit)
	w.s.Format = cluster.FormatGuard - 1
	w.give(restartSite)
	w.rollsOn("shop", "a")
	w.s.Format = cluster.FormatGuard
	w.rollsOn("shop", "b")
	w.isAtRest("shop")
}

func TestSpeakersRollUnlessTheyBecomeIncompatible(t *testing.T) {
	w := shopPair(t, asUnit)
	w.give(client.Order{Do: "restart", Resource: "front"})
	w.rollsOn("front", "a", "b")
	w.isAtRest("front")
	w.setParam("front", "vrrp_interval", "1s")
	w.rollsOn("front", "a", "b")
	w.isAtRest("front")
	w.setParam("front", "vrrp_id", "7")
	w.stops("front", "a", "b")
}

func TestOneWorkflowHasAServiceAtATime(t *testing.T) {
	w := frontEnd(t, "", false)
	w.result("b", "nginx", "start", cluster.CodeOK)
	drill := cluster.Drill{Service: "front", From: "a", To: "b"}
	w.beginReboot(client.Order{})
	for _, o := range []client.Order{restartSite, banSite, safeStandby, {Do: "move", Resource: "web"}, {Do: "restart", Resource: "web"}} {
		w.refused(o, cluster.RefusedConflict, "a rolling reboot is under way")
	}
	if why := GuardDrill(w.s, drill, w.now); !strings.Contains(why, "rolling reboot") {
		t.Errorf("a drill: %q", why)
	}
	w.turn(RebootHost{Problem: "no hook"}, "halted")
	if why := GuardDrill(w.s, drill, w.now); why != "" {
		t.Errorf("a drill after the halt: %q", why)
	}
	w.give(restartSite)
	w.give(client.Order{Do: "restart", Resource: "web"})
	w.give(client.Order{Do: "standby", Node: "b"})
}

func TestADrillWaitsForTheInstanceThatTakesOver(t *testing.T) {
	w := frontEnd(t, "", false)
	for _, fence := range []bool{false, true} {
		if why := GuardDrill(w.s, cluster.Drill{Service: "front", From: "a", To: "b", Fence: fence}, w.now); !strings.Contains(why, "not ready") {
			t.Errorf("with fence %t: %q", fence, why)
		}
	}
}

func TestOnlyOneOfTwoSimultaneousStopsIsCommitted(t *testing.T) {
	w := shopPair(t, asProcess("/bin/one"))
	w.applyShop(asProcess("/bin/two"))
	w.rollsOn("shop", "a")
	w.must(Due(w.s, w.now)...)
	env := w.env()
	standby, err := Prepare(env, safeStandby)
	if err != nil {
		t.Fatal(err)
	}
	stops := [][]cluster.Command{standby.Request.Commands, Due(w.s, w.now)}
	for first := range stops {
		w.s = env.State
		if w.must(stops[first]...); !overtaken(w.commit(stops[1-first]...)) {
			t.Errorf("after stop %d, the other is accepted too", first)
		}
	}
}

func TestAFailingCheckDoesNotExposeTheLastInstance(t *testing.T) {
	w := shopPair(t, asProcess("/bin/one"))
	w.attribute("a", "#check-shop", "failed 503")
	w.attribute("b", "#check-shop", "failed 503")
	both := w.s
	w.applyShop(asProcess("/bin/two"))
	w.stops("shop", "a")

	w.s = both
	w.give(client.Order{Do: "standby", Node: "b"})
	w.result("b", "shop", "stop", cluster.CodeOK)
	w.applyShop(asProcess("/bin/two"))
	w.updateWaits("shop works only on a")
}

func TestANodeThatCannotStartTheFormerVersionGetsTheNewOne(t *testing.T) {
	w := shopPair(t, asProcess("/bin/one"))
	w.result("b", "shop", "stop", cluster.CodeOK)
	w.applyShop(asProcess("/bin/two"))
	w.updateWaits("not ready on b")
	w.result("b", "shop", "start", 1)
	if x := w.s.Rollout("shop"); x.Holds("b") || !x.Holds("a") {
		t.Errorf("the rollout is %+v", x)
	}
}

func TestChecksChangeWithTheirParameters(t *testing.T) {
	w := shopPair(t, asProcess("/bin/one"))
	w.applyShop(asProcess("/bin/two") + "\ncheck { tcp = 8080 }")
	w.rollsOn("shop", "a")
	for node, want := range map[string]int{"a": 2, "b": 1} {
		if got := w.s.ChecksOn(w.s.Member(node).Incarnation, w.now)["shop"].Checks; len(got) != want {
			t.Errorf("%s has the checks %+v, want %d", node, got, want)
		}
	}
}

func TestTheLastInstanceRecoversInItsFormerVersion(t *testing.T) {
	f := newFleet(t, clonedShop)
	f.attribute("b", "standby", "true")
	f.attribute("c", "standby", "true")
	f.run()
	f.version("2")
	f.pull("2", "", "a", "b", "c")
	f.does("")
	f.crash("a")
	f.does("stop a, start a1")
}
