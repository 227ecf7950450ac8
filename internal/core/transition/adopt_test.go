package transition

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/placement"
)

// TestWhatIsUnderWayIsNotOrderedAgain: the next plan has the start in it as if it were
// still to be done. It is not sent twice, and what comes after it waits.
func TestWhatIsUnderWayIsNotOrderedAgain(t *testing.T) {
	l := newLeader(t, "a", "b")
	l.begin(act("start", "fs", "a"), act("start", "web", "b", 1))
	l.want("[begin1 grant:fs@a grant:web@b]", "a:fs.start")
	l.abortFor("the state has changed")
	l.begin(act("start", "db", "b"), act("start", "fs", "a"), act("start", "web", "b", 2))
	l.want("[begin2 grant:db@b grant:web@b]", "b:db.start")
	l.answer("a:fs.start", 0)
	l.want("b:web.start", "[a:fs.start=0]")
}

// TestAnotherOrderIsAwaited: what is under way is not what the plan wants there, which
// waits for its end. That makes another plan.
func TestAnotherOrderIsAwaited(t *testing.T) {
	l := newLeader(t, "a", "b")
	l.begin(act("start", "web", "a"))
	l.abortFor("its parameters have changed")
	changed := act("start", "web", "a")
	changed.OpDigest = "other"
	l.begin(changed, act("start", "db", "b"))
	l.want("[begin2 grant:db@b]", "b:db.start")
	old := l.s
	l.answer("a:web.start", 0)
	if !l.e.Material(old, l.s) {
		t.Error("its end asks for no other plan")
	}
	if slices.Contains(l.log, "a:web.start") {
		t.Errorf("web is started twice: %v", l.log)
	}
}

// TestOrdersOfAnEarlierLeader: its successor hears of them from the node, and goes on as
// if it had given them itself.
func TestOrdersOfAnEarlierLeader(t *testing.T) {
	l := newLeader(t, "a", "b")
	l.begin(act("start", "fs", "a"), act("start", "web", "b", 1))
	sent := l.sent["a:fs.start"]
	running := cluster.Report{Running: []cluster.Running{{Instance: "fs", InFlight: "start"}}}
	l.e.Lead(8)
	l.e.Applied(l.now, l.s)
	l.e.Reported(l.now, inc("a"), &event.NodeReport{Report: running, Orders: []event.Order{sent}})
	l.e.Reported(l.now, inc("b"), &event.NodeReport{})
	l.begin(act("start", "fs", "a"), act("start", "web", "b", 1))
	l.want()
	l.answer("a:fs.start", 0)
	l.want("b:web.start", "[begin2 a:fs.start=0]")

	// One of an older version tells its name alone: it is awaited all the same.
	l = newLeader(t, "a", "b")
	l.commit(cluster.Command{Grant: &cluster.GrantChange{Grants: []cluster.Grant{{Instance: "fs", Role: cluster.GrantStarted, Holders: []cluster.Incarnation{inc("a")}}}}})
	l.e.Reported(l.now, inc("a"), &event.NodeReport{Report: running})
	l.begin(act("start", "fs", "a"), act("start", "db", "b"))
	l.want("[begin1 grant:db@b]", "b:db.start")
	if l.s.GrantFor("fs", "a") == nil {
		t.Error("fs may become active on a without a grant")
	}
}

// TestAnOrderThatAnOlderNodeDoesNotName: the operation is not repeated when it ends, and the
// clone's other instances are notified of it.
func TestAnOrderThatAnOlderNodeDoesNotName(t *testing.T) {
	for _, kind := range []cluster.ActionKind{cluster.ActionStart, cluster.ActionPromote} {
		l, name := newLeader(t, "a", "b"), "a:db."+string(kind)
		plan := func() { l.begin(notified(kind, "a"), notify("post-"+string(kind), "b", 1)) }
		plan()
		l.e.Lead(8)
		l.e.Applied(l.now, l.s)
		l.e.Reported(l.now, inc("a"), &event.NodeReport{Report: cluster.Report{Running: []cluster.Running{{Instance: "db", InFlight: string(kind)}}}})
		l.e.Reported(l.now, inc("b"), &event.NodeReport{})
		plan()
		l.answer(name, 0)
		if slices.Contains(l.log, name) || l.e.Active() {
			t.Fatalf("%s: the plan goes on without its result: %v", kind, l.log)
		}
		st := placement.Status(l.s, l.now.Wall)
		l.e.Decorate(st)
		if !slices.ContainsFunc(st.Nodes[0].History[0].Operations, func(e cluster.HistoryEntry) bool { return e.UnderWay && e.Operation == string(kind) }) {
			t.Errorf("%s: the next plan would have no notification: %+v", kind, st.Nodes[0].History)
		}
		plan()
		l.want("b:db.notify")
	}
}

// abortFor ends the walk at once, with what it has under way.
func (l *leader) abortFor(why string) {
	l.t.Helper()
	l.e.Abort(l.now, why)
	l.now.Mono += abortWait
	l.e.Tick(l.now)
	l.take()
	if l.e.Active() {
		l.t.Fatal("the walk goes on")
	}
}

// notified is an action of a resource that tells the others of its clone.
func notified(kind cluster.ActionKind, node string, after ...int) cluster.Action {
	a := act(kind, "db", node, after...)
	a.Meta = []cluster.NVPair{{Name: "notify", Value: "true"}}
	return a
}

func notify(detail, node string, after ...int) cluster.Action {
	a := act("notify", "db", node, after...)
	when, action, _ := strings.Cut(detail, "-")
	a.Detail, a.Meta = detail, []cluster.NVPair{{Name: "notify_type", Value: when}, {Name: "notify_operation", Value: action}}
	return a
}

// TestEveryoneIsTold: a start has ended when the plan is made anew, and before others were
// told of it. The next plan has it in it, and tells them; so does another leader's.
func TestEveryoneIsTold(t *testing.T) {
	for _, deposed := range []bool{false, true} {
		l := newLeader(t, "a", "b")
		l.begin(notify("pre-start", "b"), notified("start", "a", 1), act("start", "web", "a"), notify("post-start", "b", 2, 3))
		l.answer("b:db.notify", 0)
		l.answer("a:db.start", 0)
		done := l.sent["a:db.start"]
		l.abortFor("the state has changed")
		if deposed {
			l.e.Lead(8)
			l.e.Applied(l.now, l.s)
			l.e.Reported(l.now, inc("a"), &event.NodeReport{
				Report: cluster.Report{LastCall: 1, Running: []cluster.Running{{Instance: "web", InFlight: "start"}}}, Orders: []event.Order{l.sent["a:web.start"]},
				Untold: []event.OrderResult{{Number: done.Number, Operation: done.Operation, Entry: cluster.HistoryEntry{Operation: "start", CallID: 1}}},
			})
			l.e.Reported(l.now, inc("b"), &event.NodeReport{Report: cluster.Report{LastCall: 1}})
		}
		st := placement.Status(l.s, l.now.Wall)
		l.e.Decorate(st)
		if h := st.Nodes[0].History; len(h) == 0 || !slices.ContainsFunc(h[0].Operations, func(e cluster.HistoryEntry) bool { return e.UnderWay }) {
			t.Errorf("deposed: %v: the start that nobody was told of is not planned as if it were under way: %+v", deposed, h)
		}
		l.begin(notify("pre-start", "b"), notified("start", "a", 1), notify("post-start", "b", 2))
		l.want("b:db.notify")
		told := l.sent["b:db.notify"].Operation
		if d := told.TellsOf(); d != "start" {
			t.Errorf("deposed: %v: told before a start, or of %q", deposed, d)
		}
		l.answer("b:db.notify", 0)
		if len(l.e.deeds) > 0 {
			t.Errorf("deposed: %v: they are told again", deposed)
		}
	}
}

// TestAnAnswerBetweenWalksCounts: the next plan does not notify that node again.
func TestAnAnswerBetweenWalksCounts(t *testing.T) {
	l := newLeader(t, "a", "b")
	plan := func() { l.begin(notified("start", "a"), notify("post-start", "b", 1)) }
	plan()
	l.answer("a:db.start", 0)
	l.abortFor("a score has changed")
	l.answer("b:db.notify", 0)
	plan()
	if slices.Contains(l.log, "b:db.notify") || l.e.Active() || len(l.e.deeds) > 0 {
		t.Errorf("%v; deeds: %v", l.log, l.e.deeds)
	}
}

// TestANewEventIsToldAgain, though it is of another member of the group, and no walk has completed since.
func TestANewEventIsToldAgain(t *testing.T) {
	l := newLeader(t, "a", "b")
	for range 2 {
		stop := notified("stop", "a")
		stop.Name = "other"
		l.begin(stop, notify("post-start", "b", 1), act("monitor", "slow", "a"))
		l.answer("a:other.stop", 0)
		if !slices.Contains(l.log, "b:db.notify") {
			t.Fatalf("it is not told: %v", l.log)
		}
		l.answer("b:db.notify", 0)
		l.abortFor("it has failed again")
	}
}

// TestWhoObeysNothingIsToldLater: a node that has no contact just now refuses to be told
// of a start. It is told again, and not at once.
func TestWhoObeysNothingIsToldLater(t *testing.T) {
	l := newLeader(t, "a", "b")
	l.begin(notified("start", "a"), notify("post-start", "b", 1))
	l.answer("a:db.start", 0)
	o := l.sent["b:db.notify"]
	l.calls["b"]++
	entry := cluster.HistoryEntry{Operation: "notify", CallID: l.calls["b"], Status: 1, RC: 1}
	l.log = nil
	l.e.Results(l.now, inc("b"), []event.OrderResult{{Number: o.Number, Operation: o.Operation, Result: event.Result{Status: 1}, Entry: entry}})
	l.take()
	if slices.Contains(l.log, "b:db.notify") || !l.e.Active() {
		t.Fatalf("told again at once, or never: %v", l.log)
	}
	l.now.Mono += notifyWait
	l.e.Tick(l.now)
	l.take()
	if !slices.Contains(l.log, "b:db.notify") {
		t.Errorf("it is not told again: %v", l.log)
	}
}

// TestErasedHistoryOfADeed: people have the history erased before others were told of a
// promotion. The next plan is made as if it were still under way, of what runs.
func TestErasedHistoryOfADeed(t *testing.T) {
	l := newLeader(t, "a", "b")
	l.begin(notified("promote", "a"), act("start", "web", "b"), notify("post-start", "b", 1, 2))
	l.answer("a:db.promote", 0)
	l.abortFor("the state has changed")
	l.commit(cluster.Command{Forget: &cluster.HistoryForget{Node: "a", Resource: "db"}})
	st := placement.Status(l.s, l.now.Wall)
	l.e.Decorate(st)
	var known []string
	for _, h := range st.Nodes[0].History {
		for _, e := range h.Operations {
			known = append(known, fmt.Sprint(h.ID, " ", e.Operation, " ", e.UnderWay))
		}
	}
	if want := []string{"db start false", "db promote true"}; !slices.Equal(known, want) {
		t.Errorf("%q, want %q", known, want)
	}
}

// TestAHeldTransitionStandsStill: while leading is suspended, what is committed begins
// nothing.
func TestAHeldTransitionStandsStill(t *testing.T) {
	l := newLeader(t, "a", "b")
	l.begin(act("start", "fs", "a"), act("start", "web", "b", 1))
	l.log = nil
	l.e.Hold(true)
	l.answer("a:fs.start", 0)
	if slices.Contains(l.log, "b:web.start") {
		t.Fatalf("it goes on: %v", l.log)
	}
	l.e.Hold(false)
	l.e.Tick(l.now)
	l.take()
	if !slices.Contains(l.log, "b:web.start") {
		t.Errorf("it does not go on: %v", l.log)
	}
}
