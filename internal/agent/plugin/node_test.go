package plugin

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestWhenANodeMayReport(t *testing.T) {
	tests := []struct {
		name   string
		change func(*cluster.Member, *event.Local)
		want   bool
	}{
		{"online", func(*cluster.Member, *event.Local) {}, true},
		{"leaving", func(m *cluster.Member, _ *event.Local) { m.State = cluster.NodeLeaving }, true},
		{"no quorum", func(_ *cluster.Member, l *event.Local) { l.Quorate = false }, false},
		{"full disks", func(_ *cluster.Member, l *event.Local) { l.Unwritable = true }, false},
		{"restarted", func(_ *cluster.Member, l *event.Local) { l.Incarnation.Counter++ }, false},
		{"resources not yet found", func(m *cluster.Member, _ *event.Local) { m.Reported = false }, false},
		{"removed", func(m *cluster.Member, _ *event.Local) { m.Name = "b" }, false},
	}
	for _, test := range tests {
		state := &cluster.State{Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline, Reported: true}}}
		local := &event.Local{Node: "a", Quorate: true}
		test.change(&state.Members[0], local)
		if got := ReportingMember(state, local) != nil; got != test.want {
			t.Errorf("%s: may report %t, want %t", test.name, got, test.want)
		}
	}
}
