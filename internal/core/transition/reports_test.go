package transition

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// newSuccessor is the next leader of a and b, whose predecessor has granted web to a.
// Only b has reported to it.
func newSuccessor(t *testing.T) *leader {
	l := newLeader(t, "a", "b")
	l.commit(cluster.Command{Grant: &cluster.GrantChange{Grants: []cluster.Grant{{Instance: "web", Role: cluster.GrantStarted, Holders: []cluster.Incarnation{inc("a")}}}}})
	l.e.Lead(8)
	l.e.Applied(l.now, l.s)
	l.e.Reported(l.now, inc("b"), &event.NodeReport{})
	return l
}

// A new leader does not know what its predecessor ordered on a node that has not
// reported to it yet.
func TestNothingIsGivenBackBeforeTheReport(t *testing.T) {
	l := newSuccessor(t)
	l.begin(act("start", "fs", "b"))
	l.want("[begin1 grant:fs@b]", "b:fs.start")
	l.e.Reported(l.now, inc("a"), &event.NodeReport{})
	l.begin(act("start", "web", "b"))
	l.want("aborted", "[release:a begin2 grant:web@b]", "b:web.start")
}

// What ended before the report may come after it, an old probe first: that it found
// nothing says nothing of the start that the report counts as well.
func TestAnOldProbeGivesNothingBack(t *testing.T) {
	l := newSuccessor(t)
	l.e.Reported(l.now, inc("a"), &event.NodeReport{Report: cluster.Report{LastCall: 2}, Before: 0})
	ended := func(call int, action string, code int) {
		op := event.Operation{Name: "web", Instance: "web", Action: action}
		entry := cluster.HistoryEntry{Operation: action, CallID: call, RC: code}
		l.e.Results(l.now, inc("a"), []event.OrderResult{{Operation: op, Result: event.Result{Code: code}, Entry: entry}})
		l.take()
	}
	ended(1, "monitor", 7)
	l.begin(act("start", "fs", "b"))
	ended(2, "start", 0)
	if l.s.GrantFor("web", "a") == nil {
		t.Fatalf("web runs on a without a grant: %v", l.log)
	}
}

// Who was not heard when the plan was made gets no order, and keeps what it has, until
// it has told this leader what runs there (SAFETY.md#addressed-requests); then the walk goes on.
func TestNoOrderBeforeTheReport(t *testing.T) {
	l := newLeader(t, "a", "b")
	l.e.Lead(8)
	l.e.Applied(l.now, l.s)
	l.e.Reported(l.now, inc("a"), &event.NodeReport{})
	l.begin(act("start", "fs", "a"), act("start", "web", "b"))
	l.want("[begin1 grant:fs@a grant:web@b]", "a:fs.start")
	l.e.Reported(l.now, inc("b"), &event.NodeReport{})
	l.take()
	l.want("b:web.start")
}

func TestNoOrderByAPlanThatLacksReportedResults(t *testing.T) {
	for _, plannedFirst := range []bool{true, false} {
		l := newSuccessor(t)
		if plannedFirst {
			l.begin(act("start", "web", "a"))
		}
		l.e.Reported(l.now, inc("a"), &event.NodeReport{Report: cluster.Report{LastCall: 1}})
		if !plannedFirst {
			l.begin(act("start", "web", "a"))
		}
		if l.take(); !l.e.Active() {
			t.Errorf("planned first: %v; the next plan would lack the result too: %v", plannedFirst, l.log)
		}
		l.commit(cluster.Command{History: &cluster.HistoryChange{Incarnation: inc("a"), Resource: "web", Instance: "web", Entry: cluster.HistoryEntry{Operation: "start", CallID: 1}}})
		l.take()
		if _, sent := l.sent["a:web.start"]; sent || l.e.Active() {
			t.Errorf("planned first: %v; the plan goes on: %v", plannedFirst, l.log)
		}
		if l.begin(act("stop", "web", "a")); !slices.Contains(l.log, "a:web.stop") {
			t.Errorf("planned first: %v; the next plan does not act: %v", plannedFirst, l.log)
		}
	}
}

func TestUnusedGrantsAreGivenBackButNotUnderAnOrderOfAnEarlierLeader(t *testing.T) {
	l := newLeader(t, "a", "b")
	l.commit(cluster.Command{Grant: &cluster.GrantChange{Grants: []cluster.Grant{{Instance: "web", Role: cluster.GrantStarted, Holders: []cluster.Incarnation{inc("a")}}}}})
	l.e.Reported(l.now, inc("a"), &event.NodeReport{Report: cluster.Report{Running: []cluster.Running{{Instance: "web", InFlight: "start"}}}, Before: 0})
	l.begin(act("start", "fs", "b"))
	l.want("[begin1 grant:fs@b]", "b:fs.start")
	l.e.Reported(l.now, inc("a"), &event.NodeReport{})
	l.begin(act("start", "web", "b"))
	l.want("aborted", "[release:a begin2 grant:web@b]", "b:web.start")
}

func TestReportEndsOrdersThatNeverBegan(t *testing.T) {
	l := newLeader(t, "a", "b")
	l.begin(act("start", "web", "a"), act("start", "fs", "a"))
	before := l.e.LastOrder()
	l.e.Reported(l.now, inc("a"), &event.NodeReport{Report: cluster.Report{Running: []cluster.Running{{Instance: "fs", InFlight: "start"}}}, Before: before})
	l.take()
	l.now.Mono += abortWait
	l.e.Tick(l.now)
	l.take()
	l.want("[begin1 grant:web@a grant:fs@a]", "a:web.start", "a:fs.start", "a:fs.start", "aborted", "[release:a]")
	if g := l.s.GrantFor("fs", "a"); g == nil {
		t.Fatal("the start of fs is still under way: its grant must stay")
	}
}
