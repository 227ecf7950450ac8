package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// CannotStop has web fail to stop on a, which is fenced for it.
func CannotStop(t *testing.T) *world {
	w := newWorld(t, "a", "b", "c", "d")
	a := inc("a", 1, "b1")
	w.ok(result(a, 1, "web", "stop", 1), fenceFor(a))
	w.ok(fenced(1, a, FencingOK))
	return w
}

func fenceFor(i Incarnation) Command {
	return Command{Fence: &FenceBegin{Target: i, Action: FenceReboot, Reason: "web failed there", For: []string{"web"}}}
}

// seen is what the scheduler gets to know of web.
func (w *world) seen() (managed bool, stopFails string) {
	r := Above.Config(w.s).FindResource("web")
	for i := range r.Operations {
		if r.Operations[i].Name == "stop" {
			stopFails = r.Operations[i].Attr("on-fail")
		}
	}
	return Value(r.Meta, "is-managed") != "false", stopFails
}

// TestOneNodeForOneCause: a resource that cannot be stopped costs one node. The next
// one it does not cost: the resource is blocked, and people are called.
func TestOneNodeForOneCause(t *testing.T) {
	w := CannotStop(t)
	if managed, stopFails := w.seen(); !managed || stopFails != "block" {
		t.Errorf("after the first node: managed %t, a failed stop means %q", managed, stopFails)
	}
	b := inc("b", 1, "b1")
	w.rejected("conflict: b is not fenced for web: a was already", fenceFor(b))
	w.ok(result(b, 1, "web", "stop", 1))
	if managed, _ := w.seen(); managed {
		t.Error("it is not blocked")
	}
	alarms := 0
	for _, e := range w.s.Events {
		if e.Kind == "alarm" && strings.Contains(e.Text, "ha resource cleanup web") {
			alarms++
		}
	}
	if alarms != 1 {
		t.Errorf("%d alarms name the command to go on", alarms)
	}
	if w.s.Config.FindResource("web").Operations != nil {
		t.Error("the stored configuration was changed")
	}
	w.ok(fence(b)) // whoever is lost is fenced all the same
}

// TestBlockedAtOnce: it had failed to stop on another node, too, when the first was fenced.
func TestBlockedAtOnce(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.ok(result(inc("a", 1, "b1"), 1, "web", "stop", 1), result(inc("b", 1, "b1"), 1, "web", "stop", 1), fenceFor(inc("a", 1, "b1")))
	if c := w.s.Culprit("web"); c == nil || c.Fenced != "a" || c.Blocked != "b" {
		t.Errorf("culprit %+v", c)
	}
}

// TestEndOfABlock: people's cleanup ends it, and so does another definition; that the
// cluster erases failures which have expired does not.
func TestEndOfABlock(t *testing.T) {
	b := inc("b", 1, "b1")
	changed := func(w *world, change func(*Resource)) Command {
		c := w.s.Config
		c.Resources = slices.Clone(c.Resources)
		change(&c.Resources[0])
		return Command{Config: &ConfigChange{Config: c}}
	}
	for name, c := range map[string]struct {
		command func(w *world) Command
		ends    bool
	}{
		"expired": {func(*world) Command {
			return Command{Forget: &HistoryForget{Node: "b", Resource: "web", Failcount: true}}
		}, false},
		"elsewhere": {func(*world) Command { return Command{Forget: &HistoryForget{Node: "c", Requested: "root"}} }, false},
		"cleanup": {func(*world) Command {
			return Command{Forget: &HistoryForget{Resource: "web", Failcount: true, Requested: "root"}}
		}, true},
		"refresh": {func(*world) Command { return Command{Forget: &HistoryForget{Requested: "root"}} }, true},
		"redefined": {func(w *world) Command {
			return changed(w, func(r *Resource) { r.Params = []AttrSet{{Pairs: []NVPair{{Name: "port", Value: "80"}}}} })
		}, true},
		"another resource": {func(w *world) Command { return changed(w, func(r *Resource) {}) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := CannotStop(t)
			w.ok(result(b, 1, "web", "stop", 1))
			w.ok(c.command(w))
			if managed, _ := w.seen(); managed != c.ends {
				t.Errorf("blocked: %t", !managed)
			}
			if c.ends && (w.s.Member("b").CannotStop("web") || !w.s.Member("b").MayRun("web")) {
				t.Error("its failure to stop is not forgotten, or that it may run is")
			}
		})
	}
}

// TestBlockedAndRemoved: a blocked resource that is taken out of the configuration is
// nothing to be stopped, else that would fail again.
func TestBlockedAndRemoved(t *testing.T) {
	w := CannotStop(t)
	w.ok(result(inc("b", 1, "b1"), 1, "web", "stop", 1))
	c := w.s.Config
	c.Resources = c.Resources[1:]
	w.ok(Command{Config: &ConfigChange{Config: c}})
	for _, n := range Above.Status(w.s, start).Nodes {
		if len(n.History) > 0 && n.Name == "b" {
			t.Errorf("the scheduler sees %+v", n.History)
		}
	}
	if !w.s.Member("b").MayRun("web") {
		t.Error("it is held for stopped")
	}
}

// TestAnotherDay: what failed long ago is another cause.
func TestAnotherDay(t *testing.T) {
	w := CannotStop(t)
	b := inc("b", 1, "b1")
	next, rejections := w.s.Apply(w.s.Index+1, &Entry{Time: start.Add(25 * time.Hour), Commands: []Command{result(b, 1, "web", "stop", 1), fenceFor(b)}})
	if rejections[0] != nil || rejections[1] != nil {
		t.Fatalf("refused: %v", rejections)
	}
	if c := next.Culprit("web"); c == nil || c.Fenced != "b" || c.Blocked != "" {
		t.Errorf("culprit %+v", c)
	}
}
