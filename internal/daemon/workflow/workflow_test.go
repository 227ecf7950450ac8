package workflow

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/agent/reboot"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
)

// Without quorum no step advances, so this test cannot reach the host.
func TestADrainEndsWhenQuorumStaysLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		daemon := plugintest.New("a", "b")
		daemon.Configure(cluster.Config{Resources: []cluster.Resource{{
			ID: "site", Kind: cluster.Clone, Meta: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: settings.Stateless.Name, Value: "true"}}}},
			Children: []cluster.Resource{{ID: "web", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: "web"}}},
		}}})
		daemon.Change(func(state *cluster.State, local *event.Local) {
			state.Reboot = &cluster.Reboot{Node: "a", Step: cluster.RebootRechecking, Serial: 1, Drained: true, Boot: plugintest.Boot}
			local.Quorate = false
		})
		var ended atomic.Bool
		plugintest.Run(t, &Workflows{
			Daemon: daemon, Node: "a", Host: reboot.Host{Root: t.TempDir(), Boot: plugintest.Boot},
			EndStandby: func(context.Context, string) { ended.Store(true) },
		})

		time.Sleep(event.UsualRestart)
		if ended.Load() {
			t.Fatal("the drain has ended within the time that another node's daemon takes to restart")
		}
		time.Sleep(2 * rebootPause)
		if !ended.Load() {
			t.Fatal("the drain has not ended")
		}
	})
}
