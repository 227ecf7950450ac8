package postgres

import (
	"maps"
	"slices"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestTheReportsOfPeersCountOnlyWithQuorum(t *testing.T) {
	daemon := plugintest.New("a", "b", "c")
	daemon.Change(func(_ *cluster.State, local *event.Local) {
		local.Replicas = []event.Replica{{Node: "a", Resource: "db"}, {Node: "b", Resource: "db"}, {Node: "c", Resource: "other"}}
	})
	in := &instance{name: "db", agent: &Agent{host: plugin.Host{Node: "a", Daemon: daemon}}}
	if got := slices.Sorted(maps.Keys(in.peers())); !slices.Equal(got, []string{"b"}) {
		t.Errorf("with quorum: got %q", got)
	}
	daemon.SetQuorate(false)
	if got := in.peers(); len(got) > 0 {
		t.Errorf("without quorum: got %v", got)
	}
}
