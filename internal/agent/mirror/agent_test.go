package mirror

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core/event"
)

func openAgent(t *testing.T, node *plugintest.Node) *Agent {
	opened, err := Open(plugin.Host{Node: "alpha", Run: t.TempDir(), Daemon: node, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(opened.Close)
	return opened.(*Agent)
}

func TestACopyThatTheRecordLacksHasNothingToStop(t *testing.T) {
	a := openAgent(t, plugintest.New("alpha", "beta"))
	// The lock stands for a DRBD command that does not end.
	lock, err := newDRBD(a.host, "data").lock()
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if _, err := a.instance("data"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	for action, want := range map[string]int{"monitor": cluster.CodeNotRunning, "stop": cluster.CodeOK} {
		if got := a.Run(ctx, event.Operation{Resource: "data", Action: action}); got.Code != want {
			t.Errorf("%s: got %+v", action, got)
		}
	}
}

func TestACopyThatMayBeAttachedNeedsItsStop(t *testing.T) {
	for name, arrange := range map[string]func(*plugintest.Node, *Agent) error{
		"the record lists it": func(node *plugintest.Node, _ *Agent) error {
			node.Change(func(s *cluster.State, _ *event.Local) {
				s.Volumes = []volume.Record{{Resource: "data", Serial: 1, Copies: [2]volume.Copy{{Node: "alpha"}, {Node: "beta"}}}}
			})
			return nil
		},
		"the state is older than the daemon": func(node *plugintest.Node, _ *Agent) error {
			node.Change(func(_ *cluster.State, local *event.Local) { local.Incarnation.Counter++ })
			return nil
		},
		"it was attached in this boot": func(_ *plugintest.Node, a *Agent) error {
			return newDRBD(a.host, "data").write(attachedSuffix, "0123 /dev/sdb")
		},
	} {
		node := plugintest.New("alpha", "beta")
		a := openAgent(t, node)
		if err := arrange(node, a); err != nil {
			t.Fatal(err)
		}
		if a.lacksCopy("data") {
			t.Errorf("%s, but it counts as stopped", name)
		}
	}
}
