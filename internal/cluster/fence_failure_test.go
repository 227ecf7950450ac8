package cluster

import (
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
	order := func(resource string, when time.Time) func(*State) {
		return func(s *State) {
			s.Chronicle.Orders = []Event{{Time: when, Resource: resource, Details: Ordered("anna")}}
		}
	}
	changed := func(s *State) { s.Events = []Event{{Time: after, Kind: "config", Text: configChanged}} }
	for _, tt := range []struct {
		name  string
		since func(*State)
		want  bool
	}{
		{"nothing", func(*State) {}, true},
		{"no device had answered", func(s *State) { s.Fencings[0].Attempts = 0 }, false},
		{"a confirmation", then(FenceReboot, FencingConfirmed, after), true},
		{"an attempt that was given up", then(FenceReboot, FencingFailed, after), true},
		{"its caller was fenced then", fenced("a", at.Add(time.Second)), false},
		{"its caller was fenced later", fenced("a", after), true},
		{"an unfencing", then(FenceOn, FencingOK, after), true},
		{"a success", then(FenceOff, FencingOK, after), false},
		{"an earlier success is recorded", then(FenceOff, FencingOK, before), true},
		{"a cleanup", order("power", after), false},
		{"an earlier cleanup", order("power", before), true},
		{"a cleanup of something else", order("web", after), true},
		{"a change of something else", changed, true},
		{"another list of plugs", func(s *State) { s.Devices[0].Learned = after }, true},
		{"a new definition", func(s *State) { changed(s); s.Devices[0].Digest = "old" }, false},
		{"a new definition that was asked", func(s *State) { changed(s); s.Devices[0].Learned = after }, false},
	} {
		s := &State{Config: Config{Resources: []Resource{{ID: "power"}}}}
		s.Devices = []DeviceState{{ID: "power", Digest: FenceDigest(s.Config.FenceParams(s.Config.FindResource("power"))), Learned: before}}
		s.Fencings = []Fencing{{Target: Incarnation{Node: "b"}, Action: FenceReboot, Result: FencingFailed, Caller: "a", Attempts: 1, Begun: at, Ended: at}}
		tt.since(s)
		if got := s.Unrepaired(s.LastFailedFencing("b"), []string{"power"}); got != tt.want {
			t.Errorf("%s: unrepaired is %t", tt.name, got)
		}
	}
}
