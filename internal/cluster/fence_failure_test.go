package cluster

import (
	"slices"
	"testing"
	"time"
)

func TestWhatEndsAFailedFencing(t *testing.T) {
	before := time.Unix(1000, 0)
	at, after := before.Add(time.Hour), before.Add(2*time.Hour)
	then := func(action FencingAction, result FencingResult, ended time.Time) func(*State) {
		return func(s *State) {
			s.Fencings = append(s.Fencings, Fencing{Target: Incarnation{Node: "b"}, Action: action, Result: result, Ended: ended})
		}
	}
	fenced := func(node string, when time.Time) func(*State) {
		return func(s *State) {
			s.Fencings = append(s.Fencings, Fencing{Target: Incarnation{Node: node}, Action: FenceReboot, Result: FencingOK, Begun: when, Ended: when})
		}
	}
	apply := func(c Command) func(*State) {
		return func(s *State) {
			next, no := s.Suppose(after, c)
			if no != nil {
				t.Fatal(no)
			}
			if s.Unrepaired(&s.Fencings[0]) == nil {
				t.Error("the command has changed the former state")
			}
			*s = *next
		}
	}
	cleanup := func(resource, by string) func(*State) {
		return apply(Command{Forget: &HistoryForget{Resource: resource, Failcount: true, Requested: by}})
	}
	for _, tt := range []struct {
		name  string
		since func(*State)
		want  bool
	}{
		{"nothing", func(*State) {}, true},
		{"no device had answered", func(s *State) { s.Fencings[0].Attempts, s.Fencings[0].Failed = 0, nil }, false},
		{"it was given up after a call had failed", func(s *State) { s.Fencings[0].Attempts = 0 }, true},
		{"a confirmation", then(FenceReboot, FencingConfirmed, after), true},
		{"an attempt that was given up", then(FenceReboot, FencingFailed, after), true},
		{"an attempt that failed at another device, and was given up", func(s *State) {
			then(FenceReboot, FencingFailed, after)(s)
			s.Fencings[1].Failed = []FailedDevice{{Device: "other", CleanedUp: true}}
		}, true},
		{"its caller was fenced then", fenced("a", at.Add(time.Second)), false},
		{"its caller was fenced later", fenced("a", after), true},
		{"an unfencing", then(FenceOn, FencingOK, after), true},
		{"a success", then(FenceOff, FencingOK, after), false},
		{"an earlier success is recorded", then(FenceOff, FencingOK, before), true},
		{"a cleanup", cleanup("power", "anna"), false},
		{"a cleanup while the node waits", func(s *State) { s.Members[0].State = NodeLost; cleanup("power", "anna")(s) }, true},
		{"its failures expire", cleanup("power", ""), true},
		{"a cleanup of something else", cleanup("web", "anna"), true},
		{"a cleanup of everything", cleanup("", "anna"), true},
		{"a change of something else", func(s *State) { s.Config.Resources[1].Agent.Type = "other" }, true},
		{"a new definition", func(s *State) { s.Config.Resources[0].Agent.Type = "other" }, false},
	} {
		b := Incarnation{Node: "b"}
		s := &State{Format: Format, Lineage: Lineage{ID: "l"}, Config: Config{Resources: []Resource{{ID: "power"}, {ID: "web"}}}, Members: []Member{{Name: "b", Incarnation: b, State: NodeOnline}}}
		s.Fencings = []Fencing{{
			Target: b, Action: FenceReboot, Result: FencingFailed, Caller: "a", Attempts: 1, Begun: at, Ended: at,
			Failed: []FailedDevice{{Device: "power", Digest: s.Config.fenceDigest("power")}},
		}}
		tt.since(s)
		if got := s.Unrepaired(s.LastFencing("b")); (got != nil) != tt.want {
			t.Errorf("%s: unrepaired are %v", tt.name, got)
		}
	}
}

// An older daemon would not store the devices, and its state would differ from the others'.
func TestFailedDevicesNeedTheirFormat(t *testing.T) {
	failed := []FailedDevice{{Device: "power"}}
	for _, c := range []Command{{FenceDone: &FenceEnd{Failed: failed}}, {Called: &Fencing{Failed: failed}}} {
		if s := (State{Format: FormatFailedDevices - 1}); s.TooNew(&c) == nil {
			t.Errorf("%+v is accepted", c)
		}
	}
}

func TestAFailedFencingOutlastsTheUpgrade(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.inFormat(FormatFailedDevices - 1)
	w.s.Config.Resources = append(w.s.Config.Resources, Resource{ID: "switch", Kind: Primitive, Agent: Agent{Class: "stonith", Type: "fence_x"}})
	w.s.Fencings = []Fencing{{Target: w.s.Member("b").Incarnation, Action: FenceReboot, Result: FencingFailed, Attempts: 1}}
	expect := func(when string, doubted bool) {
		if got := slices.Contains(w.s.Unrepaired(w.s.LastFencing("b")), "switch"); got != doubted {
			t.Errorf("%s: the device is in doubt: %t", when, got)
		}
	}
	expect("before", true)
	for i := range w.s.Members {
		w.s.Members[i].Format = Format
	}
	w.ok(Command{Format: &FormatChange{Format: Format}})
	expect("after", true)
	w.ok(Command{Forget: &HistoryForget{Resource: "switch", Failcount: true, Requested: "anna"}})
	expect("after a cleanup", false)
}
