package ops

import (
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// rebootWorld has begun a rolling reboot. It is b's turn.
func rebootWorld(t *testing.T, o client.Order) *world {
	w := newWorld(t, cluster.Format, "")
	w.s.Member("a").Incarnation.Boot, w.s.Member("b").Incarnation.Boot = "first", "first"
	o.Do = "reboot"
	w.give(o)
	return w
}

// turn commits the next decision, and checks the state after it.
func (w *world) turn(host RebootHost, want string) {
	w.Helper()
	env, _ := w.env()
	w.must(cluster.Command{Reboot: new(DecideReboot(env, host).RebootChange)})
	w.rebootShows(want)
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
		"anna cancels":           func(w *world) { w.give(client.Order{Do: "reboot-cancel"}) },
		"halted: a was lost":     func(w *world) { w.s.Member("a").State = cluster.NodeLost; w.must() },
		"halted: after 15m":      func(w *world) { w.now = w.now.Add(time.Hour); w.turn(RebootHost{}, "") },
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
