package cluster

import (
	"fmt"
	"strings"
	"testing"
)

func TestHistory(t *testing.T) {
	w := newWorld(t, "a")
	a := inc("a", 1, "b1")
	w.ok(result(a, 1, "web", "monitor", 7), result(a, 2, "web", "start", 0))
	recurring := result(a, 3, "web", "monitor", 0)
	recurring.History.Entry.IntervalMS = 10000
	w.ok(recurring)
	w.rejected("recorded already", result(a, 3, "web", "stop", 0))
	failing := result(a, 4, "web", "monitor", 1)
	failing.History.Entry.IntervalMS = 10000
	failing.History.FailCount = true
	w.ok(failing)
	var ids []string
	for _, e := range w.s.Member("a").HistoryOf("web").Operations {
		ids = append(ids, fmt.Sprintf("%s=%d", e.ID, e.CallID))
	}
	w.want("entries", strings.Join(ids, " "), "web_last_0=2 web_monitor_10000=3 web_last_failure_0=4")
	w.want("fail count", w.s.Member("a").Attribute("fail-count-web#monitor_10000"), "1")
	if w.s.Member("a").Attribute("last-failure-web#monitor_10000") == "" {
		t.Fatal("no time of the last failure")
	}
	if !w.s.Member("a").MayRun("web") {
		t.Fatal("a failed monitor does not mean stopped")
	}
	fatal := result(a, 5, "web", "start", 1)
	fatal.History.FailCount, fatal.History.Fatal = true, true
	w.ok(fatal)
	w.want("fatal", w.s.Member("a").Attribute("fail-count-web#start_0"), Infinity)
	w.ok(result(a, 6, "web", "stop", 0))
	if w.s.Member("a").MayRun("web") {
		t.Fatal("stopped means stopped")
	}
	w.ok(Command{Forget: &HistoryForget{Node: "a", Resource: "web", Failcount: true}})
	w.want("attributes", encode(t, w.s.Member("a").Attributes), "[]")
	if w.s.Member("a").HistoryOf("web") == nil {
		t.Fatal("forgetting failures must keep the rest")
	}
	w.ok(Command{Forget: &HistoryForget{}})
	if w.s.Member("a").HistoryOf("web") != nil {
		t.Fatal("history is still there")
	}
	// What ran before its history was erased may still run.
	w.ok(grant("web", GrantStarted, a), result(a, 7, "web", "start", 0), Command{Forget: &HistoryForget{Resource: "web"}})
	w.rejected("unsafe: release of web", Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}, Holder: a}})
	// Nor does a report that knows of it, but has no history either, release it.
	report := Command{Report: &Report{Incarnation: a, LastCall: 7, Running: []Running{{Instance: "web", Resource: "web", Role: GrantStarted}, {Instance: "dlm:1", Resource: "dlm", Role: "Stopped", InFlight: "start"}}}}
	w.ok(change(a, NodeLost), change(a, NodeJoining), report, change(a, NodeOnline))
	w.rejected("unsafe: release of web", Command{Release: &Release{IDs: []uint64{w.s.GrantFor("web", "a").ID}, Holder: a}})
	w.rejected("unsafe: release of dlm", Command{Release: &Release{IDs: []uint64{w.s.GrantFor("dlm:0", "a").ID}, Holder: a}})
	w.ok(result(a, 8, "web", "notify", 0)) // says nothing of whether it runs
	w.rejected("unsafe: release of web", Command{Release: &Release{IDs: []uint64{w.s.GrantFor("web", "a").ID}, Holder: a}})
	w.ok(result(a, 9, "web", "monitor", 7), Command{Release: &Release{IDs: []uint64{w.s.GrantFor("web", "a").ID}, Holder: a}})
}

// A daemon that starts again knows nothing of what a probe of its predecessor had
// found: its grant stays until it has looked.
func TestWhatAProbeFoundOutlivesTheDaemon(t *testing.T) {
	w := newWorld(t, "a")
	a2 := inc("a", 2, "b1")
	w.ok(result(inc("a", 1, "b1"), 1, "web", "monitor", 0))
	w.want("web", w.holders("web"), "a.1 Started")
	w.ok(change(a2, NodeJoining), Command{Report: &Report{Incarnation: a2}}, change(a2, NodeOnline))
	w.want("web", w.holders("web"), "a.2 Started")
	release := Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}}}
	w.rejected("has not reported it stopped", release)
	w.ok(result(a2, 1, "web", "monitor", 7), release)
}

// A cleanup erases failures, not the doubt that they leave.
func TestCleanupAfterAFailedStop(t *testing.T) {
	w := newWorld(t, "a")
	a := inc("a", 1, "b1")
	w.ok(grant("web", GrantStarted, a), result(a, 1, "web", "start", 0), result(a, 2, "web", "stop", 1), Command{Forget: &HistoryForget{Failcount: true}})
	w.rejected("unsafe: release of web", Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}, Holder: a}})
	w.ok(result(a, 3, "web", "stop", 0), Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}, Holder: a}})
}

// A recurring monitor that is cancelled takes its result along. If that was all that
// told of what runs (the rest was erased), it may run all the same.
func TestCancelledMonitorLeavesDoubt(t *testing.T) {
	w := newWorld(t, "a")
	a := inc("a", 1, "b1")
	monitor := result(a, 2, "web", "monitor", 0)
	monitor.History.Entry.IntervalMS = 10000
	cancelled := result(a, 3, "web", "monitor", 0)
	cancelled.History.Entry.IntervalMS, cancelled.History.Cancelled = 10000, true
	w.ok(grant("web", GrantStarted, a), result(a, 1, "web", "start", 0), Command{Forget: &HistoryForget{}}, monitor, cancelled)
	release := Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}, Holder: a}}
	w.rejected("has not reported it stopped", release)
	w.ok(result(a, 4, "web", "monitor", 7), release)
}

// From the grant of both ends on, the target of a migration may run it, whatever
// its own history says, until it was asked after the source was done.
func TestMigrationLeavesTheTargetInDoubt(t *testing.T) {
	a, b, a2, b2 := inc("a", 1, "b1"), inc("b", 1, "b1"), inc("a", 2, "b2"), inc("b", 2, "b1")
	asked := func(c Command, transition uint64) Command {
		c.History.Entry.TransitionKey = TransitionKey(1, transition, 0, "l1")
		return c
	}
	begun := func(n uint64) Command { return Command{Transition: &TransitionChange{Number: n}} }
	migrating := func() (*world, Command) {
		w := newWorld(t, "a", "b")
		w.ok(begun(5), grant("web", GrantStarted, a), result(a, 1, "web", "start", 0), asked(result(b, 1, "web", "monitor", 7), 5), grant("web", GrantStarted, a, b))
		release := Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}, Holder: b}}
		w.rejected("has not reported it stopped", release)
		return w, release
	}
	doubt := "has not reported it stopped"

	w, release := migrating() // it leaves, and arrives
	w.ok(asked(result(b, 2, "web", "monitor", 7), 6))
	w.rejected(doubt, release)
	w.ok(result(a, 2, "web", "migrate_to", 0), asked(result(b, 3, "web", "monitor", 7), 5))
	w.rejected(doubt, release)
	w.ok(asked(result(b, 4, "web", "migrate_from", 0), 5), result(a, 3, "web", "stop", 0), Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}, Holder: a}})
	w.want("web", w.holders("web"), "b.1 Started")

	w, release = migrating() // it leaves, and is looked for
	w.ok(result(a, 2, "web", "migrate_to", 1), asked(result(b, 3, "web", "stop", 0), 6), release)
	w.want("web", w.holders("web"), "a.1 Started")

	w, _ = migrating() // the target's daemon is started again: it was never told of it
	w.ok(change(b2, NodeJoining), Command{Report: &Report{Incarnation: b2}}, change(b2, NodeOnline))
	w.want("web", w.holders("web"), "a.1 Started, b.2 Started")
	w.ok(asked(result(b2, 1, "web", "monitor", 7), 7)) // ... and looks: the source may only be about to begin
	w.rejected(doubt, Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}, Holder: b2}})

	w, release = migrating() // the source is gone
	w.ok(change(a2, NodeJoining))
	w.want("web", w.holders("web"), "b.1 Started")
	w.ok(asked(result(b, 2, "web", "monitor", 7), 6)) // it may have been asked before
	w.rejected(doubt, release)
	if h := Above.Status(w.s, start).Nodes[1].History; len(h) != 0 {
		t.Fatalf("the scheduler is told that web is not on b: %+v", h)
	}
	w.ok(asked(result(b, 3, "web", "monitor", 7), 7), release)
	w.want("web", w.holders("web"), "")
}

// What runs unpromoted can give the promoted role back, and only then.
func TestPromotedRoleIsGivenBack(t *testing.T) {
	w := newWorld(t, "a", "b")
	a, b := inc("a", 1, "b1"), inc("b", 1, "b1")
	w.ok(grant("db:0", GrantPromoted, a), result(a, 1, "db", "start", 0), result(a, 2, "db", "promote", 0))
	w.rejected("promoted already", grant("db:1", GrantPromoted, b))
	lower := Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}, Promoted: true}}
	w.rejected("has not reported it demoted", lower)
	w.ok(Command{Forget: &HistoryForget{}})
	w.rejected("has not reported it demoted", lower)
	w.ok(result(a, 3, "db", "stop", 1)) // ... and of which nothing is known but that it did not stop
	w.rejected("has not reported it demoted", lower)
	w.ok(result(a, 4, "db", "monitor", 0), lower, grant("db:1", GrantPromoted, b))
	w.want("db:0", w.holders("db:0"), "a.1 Started")
}

func TestProbeThatFindsSomethingAdoptsIt(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.ok(result(inc("a", 1, "b1"), 1, "web", "monitor", 0))
	w.want("holders", w.holders("web"), "a.1 Started")
	w.ok(result(inc("b", 1, "b1"), 1, "web", "monitor", 0))
	w.want("holders", w.holders("web"), "a.1 Started")
	if last := w.s.Events[len(w.s.Events)-1]; last.Kind != "alarm" {
		t.Fatalf("want an alarm, got %+v", last)
	}
}
