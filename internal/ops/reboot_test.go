package ops

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// rebootWorld has begun a rolling reboot. It is b's turn.
func rebootWorld(t *testing.T, o client.Order) *world {
	return newWorld(t, cluster.Format, "").beginReboot(o)
}

func (w *world) beginReboot(o client.Order) *world {
	w.s.Member("a").Incarnation.Boot, w.s.Member("b").Incarnation.Boot = "first", "first"
	o.Do = "reboot"
	w.give(o)
	return w
}

// turn commits the next decision, and checks the state after it.
func (w *world) turn(host RebootHost, want string) {
	w.Helper()
	w.must(cluster.Command{Reboot: new(w.decision(host).RebootChange)})
	w.rebootShows(want)
}

func (w *world) decision(host RebootHost) RebootDecision {
	env := w.env()
	return DecideReboot(env, host)
}

func (w *world) rebootShows(want string) {
	w.Helper()
	got := w.s.Events[len(w.s.Events)-1].Text
	if x := w.s.Reboot; x.Active() {
		got = x.Progress() + " " + x.Waits
	} else if x != nil {
		got = "halted: " + x.Halted
	}
	if !strings.Contains(got, want) {
		w.Fatalf("got %q, want %q", got, want)
	}
	if !w.s.Reboot.Active() && (w.s.Member("a").Attribute("standby")+w.s.Member("b").Attribute("standby") != "") {
		w.Error("the drain remains")
	}
}

func (w *world) drainB(next string) {
	w.Helper()
	w.turn(RebootHost{}, "draining b (1 of 2)")
	w.turn(RebootHost{}, "dbs still runs on b")
	w.result("b", "db", "stop", cluster.CodeOK)
	w.turn(RebootHost{}, next)
}

func TestALateHostIsNotRebootedAgain(t *testing.T) {
	w := rebootWorld(t, client.Order{})
	w.refused(client.Order{Do: "reboot"}, client.RefusedConflict, "under way")
	w.drainB("rebooting b")
	w.s.Member("b").State = cluster.NodeOffline
	w.now = w.now.Add(cluster.RebootLimit + time.Second)
	w.must(Due(w.s, w.now)...)
	w.rebootShows("halted: b is not back after 15m")
	w.refused(client.Order{Do: "reboot-resume"}, cluster.RefusedUnsafe, "b is offline")
	w.s.Member("b").State, w.s.Member("b").Incarnation.Boot = cluster.NodeOnline, "second"
	w.give(client.Order{Do: "reboot-resume"})
	w.turn(RebootHost{}, "verifying b (1 of 2) db has yet to start")
	w.result("b", "db", "start", cluster.CodeOK)
	w.turn(RebootHost{AwaitsVerify: true}, "has not succeeded on b")
	w.turn(RebootHost{}, "checking a (2 of 2)")

	w.turn(RebootHost{}, "draining a")
	w.result("a", "web", "stop", cluster.CodeOK)
	w.result("b", "web", "start", 1)
	w.turn(RebootHost{}, "halted: web did not start on another node")
}

func TestWhatEndsAnUpdate(t *testing.T) {
	for want, cause := range map[string]func(*world){
		"halted: no hook":        func(w *world) { w.turn(RebootHost{Problem: "no hook"}, "") },
		"standby of b was ended": func(w *world) { w.give(client.Order{Do: "online", Node: "b"}) },
		"cluster was stopped":    func(w *world) { w.give(client.Order{Do: "cluster-stop"}) },
		"anna cancels":           func(w *world) { w.turn(RebootHost{}, ""); w.give(client.Order{Do: "reboot-cancel"}) },
		"halted: a was lost":     func(w *world) { w.s.Member("a").State = cluster.NodeLost; w.must() },
		"halted: web is down":    func(w *world) { w.result("a", "web", "start", 1); w.turn(RebootHost{Updating: true}, "") },
	} {
		t.Run(want, func(t *testing.T) {
			w := rebootWorld(t, client.Order{Update: true})
			w.drainB("updating b")
			w.turn(RebootHost{Updating: true}, "hook is running")
			late := cluster.RebootChange{Serial: w.s.Reboot.Serial, Step: cluster.RebootRechecking}
			cause(w)
			w.rebootShows(want)
			if w.commit(cluster.Command{Reboot: &late}) == nil {
				t.Error("a late report was accepted")
			}
		})
	}
}

func TestRebootOnlyIfNeeded(t *testing.T) {
	w := rebootWorld(t, client.Order{IfNeeded: true})
	w.turn(RebootHost{}, "checking a")
	w.turn(RebootHost{}, "0 of 2 nodes rebooted")
	for needed, want := range map[bool]string{true: "rebooting b", false: "verifying b"} {
		w := rebootWorld(t, client.Order{IfNeeded: true, Update: true})
		w.drainB("updating b")
		w.turn(RebootHost{}, "rechecking b")
		if w.turn(RebootHost{Needed: needed}, want); w.s.Standby("b") != needed {
			t.Errorf("%s: standby is %t", want, !needed)
		}
	}
}

func TestRefusedReboots(t *testing.T) {
	reboot := client.Order{Do: "reboot"}
	newWorld(t, cluster.FormatReboot-1, "").refused(reboot, client.RefusedConflict, "older version")
	w := newWorld(t, cluster.Format, "")
	w.give(client.Order{Do: "ban", Resource: "web", Node: "b"})
	w.refused(reboot, cluster.RefusedUnsafe, "no node could run web")
	w.s.Member("b").State = cluster.NodeOffline
	w.refused(reboot, cluster.RefusedUnsafe, "b is offline")
}

func TestADrainOutlastsARunningHook(t *testing.T) {
	for name, end := range map[string]func(*world){
		"the hook ends": func(w *world) { w.turn(RebootHost{}, "") },
		"an outage":     func(w *world) { w.result("a", "web", "start", 1); w.turn(RebootHost{Updating: true}, "") },
		"a lost node":   func(w *world) { w.s.Member("a").State = cluster.NodeLost; w.must() },
		"online":        func(w *world) { w.give(client.Order{Do: "online", Node: "b"}) },
	} {
		for _, cancel := range []bool{false, true} {
			w := rebootWorld(t, client.Order{Update: true})
			if w.drainB("updating b"); cancel {
				w.give(client.Order{Do: "reboot-cancel"})
			} else {
				w.now = w.now.Add(time.Hour)
				w.must(Due(w.s, w.now)...)
			}
			if d := w.decision(RebootHost{Updating: true}); w.s.Reboot.Active() || !w.s.Standby("b") || d.Halt != "" || d.Step != "" {
				t.Fatalf("while the hook runs: %+v, %+v", w.s.Reboot, d)
			}
			if w.commit(cluster.Command{Reboot: &cluster.RebootChange{Serial: w.s.Reboot.Serial, Step: cluster.RebootRechecking}}) == nil {
				t.Error("a late report was accepted")
			}
			w.refused(client.Order{Do: "reboot-resume"}, client.RefusedConflict, "still runs on b")
			if end(w); w.s.Standby("b") || w.s.Reboot.Active() || (w.s.Reboot == nil) != cancel {
				t.Errorf("%s, cancelled %t: %+v", name, cancel, w.s.Reboot)
			}
		}
	}
}

func TestAFailedUpdateMakesANodeTheLastResort(t *testing.T) {
	w := rebootWorld(t, client.Order{Update: true})
	w.drainB("updating b")
	cfg := w.s.Config
	cfg.Locations = []cluster.Location{{ID: "home", Resource: "web", Node: "b", Score: "100000"}}
	w.must(cluster.Command{Config: &cluster.ConfigChange{Base: w.s.Revision, Config: cfg}})
	expect := func(node string) {
		t.Helper()
		env := w.env()
		if plan, err := env.Schedule(w.s); err != nil || !slices.Contains(plannedOn(plan, "web"), node) {
			t.Errorf("web is not planned on %s (%v)", node, err)
		}
	}
	w.turn(RebootHost{Problem: "exited with 100"}, "halted")
	expect("a")
	w.attribute("a", "standby", "true")
	expect("b")
	w.attribute("a", "standby", "false")
	w.give(client.Order{Do: "reboot-resume"})
	expect("a")
	before := w.s
	if w.give(client.Order{Do: "reboot-cancel"}); cluster.SameRestarts(before, w.s) {
		t.Error("the leader would not plan again")
	}
	expect("b")
}

func TestAnOutageHaltsADrain(t *testing.T) {
	for want, cause := range map[string]func(*world){
		"site is down":              func(w *world) { w.result("b", "nginx", "stop", cluster.CodeOK) },
		"dbs could not be promoted": func(w *world) { w.result("b", "db", "promote", 1) },
		"dbs is down, and no other": func(w *world) { w.attribute("b", "master-db", "-INFINITY") },
		"web is down, and no other": func(w *world) { w.attribute("b", "fail-count-web#monitor_10000", "INFINITY") },
	} {
		t.Run(want, func(t *testing.T) {
			w := siteWorld(t, "").beginReboot(client.Order{IfNeeded: true})
			w.turn(RebootHost{}, "checking a")
			w.turn(RebootHost{Needed: true}, "draining a")
			for _, id := range []string{"web", "db", "nginx"} {
				w.result("a", id, "stop", cluster.CodeOK)
			}
			w.turn(RebootHost{}, "draining a") // the usual gap of a move
			cause(w)
			w.turn(RebootHost{}, "halted: "+want)
		})
	}
}

// siteWorld also has a stateless clone on both nodes.
func siteWorld(t *testing.T, options string) *world {
	w := newWorld(t, cluster.Format, `resource "nginx" { agent = "ocf:test:web" }
clone "site" {
  resource = "nginx"
  meta     = { stateless = true }
  `+options+"\n}")
	w.result("a", "nginx", "monitor", cluster.CodeOK)
	w.result("b", "nginx", "monitor", cluster.CodeOK)
	return w
}

func TestARebootWaitsForLoadBalancers(t *testing.T) {
	for options, want := range map[string]time.Duration{"": reportTime, "health_port = 8008": balancerTime} {
		w := siteWorld(t, options).beginReboot(client.Order{})
		w.s.Reboot.Step = cluster.RebootVerifying
		if options != "" {
			w.turn(RebootHost{}, "port 8008 is yet to be probed")
			e := w.s.Agreed().Endpoints()[0]
			w.attribute("a", cluster.ProbeReport.Name(e.ID+"#"+e.Address.String()+"#b"), `{"boot": "first", "own": {"8008": 5}}`) // open
		}
		if d := w.decision(RebootHost{}); d.Step != cluster.RebootDone || d.After != want {
			t.Errorf("%q: %+v, want it done after %v", options, d, want)
		}
	}
}

func TestARebootWaitsForValidate(t *testing.T) {
	w := rebootWorld(t, client.Order{Update: true, IfNeeded: true})
	w.drainB("updating b")
	w.turn(RebootHost{}, "rechecking b")
	w.turn(RebootHost{Validating: true, Needed: true}, "rechecking b (1 of 2) validate is running")
	w.turn(RebootHost{}, "verifying b")
	w.result("b", "db", "start", cluster.CodeOK)
	w.turn(RebootHost{Validating: true}, "verifying b (1 of 2) validate is running")
	w.turn(RebootHost{}, "checking a")
}

func TestARebootByHandIsVerified(t *testing.T) {
	w := rebootWorld(t, client.Order{IfNeeded: true})
	w.turn(RebootHost{Needed: true}, "draining b")
	w.turn(RebootHost{Problem: "stuck"}, "halted")
	w.s.Member("b").Incarnation.Boot = "second"
	w.give(client.Order{Do: "reboot-resume"})
	w.turn(RebootHost{}, "verifying b")
}

func TestNoDrainWhereValidateFails(t *testing.T) {
	w := shopPair(t, asUnit+"\nvalidate = \"nginx -t\"")
	w.beginReboot(client.Order{})
	w.turn(RebootHost{Validating: true}, "validate is running")
	w.attribute(w.s.Reboot.Node, "#validate-shop", "failed typo")
	w.turn(RebootHost{}, "halted: on "+w.s.Reboot.Node+", validate fails for shop")
	w.give(client.Order{Do: "reboot-cancel"})
	w.refused(client.Order{Do: "reboot"}, cluster.RefusedUnsafe, "validate fails for shop")
}

func TestANewCriticalProblemHaltsAReboot(t *testing.T) {
	unarmed := RebootHost{Problems: []client.Warning{{Code: "no-watchdog", Object: "b", Severity: client.SeverityError, Text: "not armed"}}}
	for want, before := range map[string]RebootHost{"halted: not armed": {}, "checking a": unarmed} {
		w := rebootWorld(t, client.Order{})
		w.turn(before, "draining b")
		w.result("b", "db", "stop", cluster.CodeOK)
		w.turn(before, "rebooting b")
		w.s.Member("b").Incarnation.Boot = "second"
		w.attribute("b", "standby", "")
		w.result("b", "db", "start", cluster.CodeOK)
		w.turn(unarmed, "verifying b")
		w.turn(unarmed, want)
	}
}
