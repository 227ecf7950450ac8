package serving

import (
	"log/slog"
	"testing"
	"time"

	"linuxha/internal/agent"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/spare"
)

// open starts no task, because those would probe the host's network.
func open(t *testing.T, daemon *plugintest.Node) *Serving {
	name, dir, log := daemon.Self().Name, t.TempDir(), slog.New(slog.DiscardHandler)
	sv, err := Open(t.Context(), Options{
		Daemon: daemon, Node: name, Boot: plugintest.Boot, RunDir: dir, Log: log,
		Spares: func() *spare.Findings { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sv.Close)
	runner, err := agent.New(agent.Options{Node: name, Run: dir, Log: log, Results: sv.Ended, Fenced: func(event.FenceCalled) {}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(runner.Close)
	sv.Connect(runner, nil)
	return sv
}

func TestAFailedValidateIsShownAndReported(t *testing.T) {
	daemon := plugintest.New("a")
	daemon.Configure(cluster.Config{Resources: []cluster.Resource{{
		ID: "web", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: "web"},
		Validate: "/bin/false",
	}}})
	sv := open(t, daemon)
	plugintest.Await(t, "the result is in the state", func() bool {
		daemon.Publish(t, sv)
		return daemon.Self().Validation("web").State != ""
	})
	if got := daemon.Self().Validation("web"); got.State != cluster.ValidationFailed {
		t.Errorf("got %+v", got)
	}
	plugintest.Await(t, "the status is woken", func() bool { return daemon.Woken(plugin.StatusAndReports) > 0 })
}

func TestOnlyNodesThatCouldTakeOverAreAsked(t *testing.T) {
	daemon := plugintest.New("a", "online", "lost", "witness")
	daemon.Change(func(state *cluster.State, _ *event.Local) {
		state.Member("lost").State = cluster.NodeLost
		state.Member("witness").Witness = true
	})
	servers := open(t, plugintest.New("online", "a")).Duties().Servers
	daemon.Peers = map[string]map[string]plugin.Server{"online": servers, "lost": servers, "witness": servers}

	answers := open(t, daemon).askPeers(t.Context(), time.Minute, reachQuestion{Gateways: []string{"vip"}})
	if len(answers) != 1 || len(answers[0].Gateways) > 0 {
		t.Errorf("got %+v, want one answer that vouches for no gateway", answers)
	}
}
