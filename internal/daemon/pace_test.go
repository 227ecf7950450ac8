package daemon

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestWhatEndsTheCalm(t *testing.T) {
	for name, change := range map[string]func(*cluster.State, *event.Local){
		"nothing":           func(*cluster.State, *event.Local) {},
		"a short dead time": func(s *cluster.State, _ *event.Local) { s.Config.Detection.Preset = "fast" },
		"a long interval":   func(s *cluster.State, _ *event.Local) { s.Config.Detection.Preset = "patient" },
		"many nodes":        func(s *cluster.State, _ *event.Local) { s.Members = make([]cluster.Member, mostCalm+1) },
		"no quorum":         func(_ *cluster.State, l *event.Local) { l.Quorate = false },
		"a broken link":     func(_ *cluster.State, l *event.Local) { l.Peers[0].Links[0].Up = false },
		"a silence":         func(_ *cluster.State, l *event.Local) { l.Peers[0].Links[0].Age = 300 * time.Millisecond },
	} {
		state := &cluster.State{}
		local := &event.Local{Quorate: true, Peers: []event.PeerView{{Reachable: true, Links: []event.LinkView{{Up: true}}}}}
		change(state, local)
		if got := calm(state, local); got != (name == "nothing") {
			t.Errorf("with %s: calm is %v", name, got)
		}
	}
}
