package cluster

import (
	"strings"
	"testing"
	"time"
)

// inFormat lets all members announce a format, and takes it into use.
func (w *world) inFormat(format int) {
	w.t.Helper()
	for i := range w.s.Members {
		w.s.Members[i].Format = format
	}
	w.ok(Command{Format: &FormatChange{Format: format}})
}

func readmission(i Incarnation) Command {
	c := change(i, NodeJoining)
	c.Node.Readmit = true
	return c
}

func TestReadmission(t *testing.T) {
	w, b := newWorld(t, "a", "b"), inc("b", 1, "b1")
	w.inFormat(FormatSuspects)
	w.ok(grant("web", GrantStarted, b), Command{Attribute: &AttributeChange{Node: "b", Name: UnfencedAttribute, Value: "1"}})
	w.ok(change(b, NodeLost), fence(b))
	w.rejected("is open", readmission(b))
	w.ok(fenced(1, b, FencingFailed))
	w.rejected("must boot", change(b, NodeJoining))
	w.rejected("cannot be readmitted", readmission(inc("b", 2, "b2")))
	w.ok(readmission(b))
	if m := w.s.Member("b"); m.Attribute(UnfencedAttribute) != "" || len(w.s.GrantHolders("web")) != 1 {
		t.Errorf("it must be unfenced again, and hold its grant until it has reported: %+v, %v", m, w.s.Grants)
	}
	w.ok(Command{Report: &Report{Incarnation: b}}, change(b, NodeOnline), change(b, NodeLost))
	if !w.s.Suspect(w.s.Member("b")) || len(w.s.Grants) > 0 {
		t.Errorf("the failed fencing still counts, or the grant stands: %v", w.s.Grants)
	}
}

func TestNoReadmissionAfterAFailureOrARequest(t *testing.T) {
	for name, begin := range map[string][]Command{
		"a failed stop":           {fence(inc("b", 1, "b1"))},
		"a request for a suspect": {change(inc("b", 1, "b1"), NodeLost), {Fence: &FenceBegin{Target: inc("b", 1, "b1"), Action: FenceOff, Requested: "root"}}},
	} {
		t.Run(name, func(t *testing.T) {
			w, b := newWorld(t, "a", "b"), inc("b", 1, "b1")
			w.inFormat(FormatSuspects)
			w.ok(begin...)
			w.ok(fenced(1, b, FencingFailed))
			w.rejected("cannot be readmitted", readmission(b))
		})
	}
}

// The order to reset may be applied just after the loss. Its target must not return in that boot,
// because its return would count as the proof of a reset.
func TestNoReadmissionAfterAnOrderToReset(t *testing.T) {
	w, b := newWorld(t, "a", "b"), inc("b", 1, "b1")
	w.inFormat(FormatWatchdogFencing)
	w.ok(Command{Node: &NodeChange{Incarnation: b, State: NodeOnline, WatchdogTimeout: time.Second, Lease: time.Second}})
	w.ok(change(b, NodeLost), Command{Fence: &FenceBegin{Target: b, Action: FenceReboot, Watchdog: true}})
	if m := w.s.Member("b"); w.s.MayBeReadmitted(m) || !w.s.MustReset(m) {
		t.Errorf("it need not reset itself: %+v", m)
	}
}

// Older daemons apply the same log, so nothing may differ before the format is in use.
func TestASuspectInEachFormat(t *testing.T) {
	for format, want := range map[int]string{
		FormatSuspects - 1: "error b is lost (was online)|info b is joining (was lost)|info b is online (was joining)",
		FormatSuspects:     "warning b is lost (was online)|info b is back after 1s",
	} {
		w, b := newWorld(t, "a", "b"), inc("b", 1, "b1")
		w.inFormat(format)
		from := len(w.s.Events)
		w.ok(change(b, NodeLost))
		w.online(b)
		var events []string
		for _, e := range w.s.Events[from:] {
			events = append(events, e.Severity+" "+e.Text)
		}
		w.want("events", strings.Join(events, "|"), want)
		if format < FormatSuspects {
			w.ok(change(b, NodeLost), fence(b), fenced(1, b, FencingFailed))
			w.rejected("older version", readmission(b))
		}
	}
}

func TestARecordedCallChangesNoMember(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.inFormat(FormatSuspects)
	call := Command{Called: &Fencing{Target: inc("b", 1, "b1"), Action: FenceReboot, Caller: "a", Result: FencingOK, Begun: start, Ended: start.Add(time.Second)}}
	w.ok(call, call)
	w.state("b", NodeOnline)
	if w.ok(change(inc("b", 1, "b1"), NodeLost)); len(w.s.Fencings) != 1 || !w.s.Suspect(w.s.Member("b")) {
		t.Errorf("want one record that makes no loss final: %+v", w.s.Fencings)
	}
}
