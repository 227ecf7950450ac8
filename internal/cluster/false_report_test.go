package cluster

import "testing"

func TestAFalseReportOutlastsTheEventLog(t *testing.T) {
	for format, kept := range map[int]bool{FormatFalseReports - 1: false, FormatFalseReports: true, FormatFacts: true} {
		w := newWorld(t, "a", "b")
		w.s.Format = format
		w.s.Config.Resources = []Resource{{ID: "power", Kind: Primitive}, {ID: "other", Kind: Primitive}}
		w.ok(Command{Event: &Event{Kind: "alarm", Resource: "power", Details: map[string]string{FalseReportDigest: w.s.Config.fenceDigest("power")}}})
		if w.s.FalseReport("power") == nil {
			t.Fatalf("format %d: the alarm does not count", format)
		}
		w.floodHistory()
		w.restore()
		if got := w.s.FalseReport("power") != nil; got != kept {
			t.Errorf("format %d: it is kept: %v", format, got)
		}
		w.s.Config.Resources[0].Agent.Type = "fence_other"
		if w.s.FalseReport("power") != nil || w.s.FalseReport("other") != nil {
			t.Errorf("format %d: it counts for other settings or another device", format)
		}
	}
}

func TestAFalseReportFailsADrill(t *testing.T) {
	a, b := inc("a", 1, "b1"), inc("b", 1, "b1")
	for _, before := range []DrillResult{"", DrillPassed} {
		w := newWorld(t, "a", "b", "c")
		w.inFormat(FormatGuests)
		w.ok(grant("web", GrantStarted, a))
		w.ok(result(a, 1, "web", "start", 0))
		w.ok(Command{Drill: &Drill{Service: "web", Fence: true, From: "a", To: "b"}})
		w.ok(change(a, NodeLost), Command{Fence: &FenceBegin{Target: a, Action: FenceReboot}})
		w.ok(Command{FenceDone: &FenceEnd{Target: a, Result: FencingOK, Device: "power"}})
		if before == DrillPassed {
			w.ok(grant("web", GrantStarted, b))
			w.ok(result(b, 1, "web", "start", 0))
		}
		was := w.s.Chronicle.Drills
		w.ok(Command{Event: &Event{Node: "a", Text: "it kept running", Details: map[string]string{FalseReportDigest: "settings", survivor: a.Cause()}}})
		if d := w.s.Chronicle.Drills[0]; was[0].Result != before || d.Result != DrillFailed || d.Error != "it kept running" {
			t.Errorf("%+v became %+v", was[0], d)
		}
	}
}

func TestOnlyAConfirmedRepairRestoresTheTrustInAnUnchangedDevice(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.s.Format = FormatDeviceTrust
	name := func(id string) Command {
		device := Resource{ID: id, Kind: Primitive, Agent: Agent{Class: "stonith", Type: "fence_apc"}}
		return Command{Config: &ConfigChange{Config: Config{Name: w.s.Config.Name, Resources: []Resource{device}}}}
	}
	cleanup := func(id string) Command {
		return Command{Forget: &HistoryForget{Resource: id, Failcount: true, Requested: "anna"}}
	}
	w.ok(name("power"))
	alarm := func(id string) Command { return Command{Event: w.s.deviceAlarm(id, "a", "it kept running")} }
	after := func(what string, trusted bool, commands ...Command) {
		t.Helper()
		if w.ok(commands...); (w.s.FalseReport("pdu") == nil) != trusted {
			t.Errorf("after %s: %+v", what, w.s.Facts.FalseReports)
		}
	}
	after("a rename", false, alarm("power"), name("pdu"))
	after("a cleanup of everything", false, cleanup(""))
	after("its cleanup", false, cleanup("pdu"))
	after("its repair", true, Command{Forget: &HistoryForget{Resource: "pdu", Failcount: true, Repaired: true}})
}
