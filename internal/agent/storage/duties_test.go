package storage

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

func TestASpareNoticesAMissingDiskByItself(t *testing.T) {
	t.Parallel()
	daemon := plugintest.New("here")
	disk := cluster.AgentUse{
		Resource: "disk", Agent: cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "Filesystem"},
		Params: []cluster.NVPair{{Name: "device", Value: "/dev/no-such-disk"}, {Name: "directory", Value: t.TempDir()}, {Name: "fstype", Value: "ext4"}},
	}
	daemon.Configure(cluster.Config{Resources: []cluster.Resource{
		{ID: disk.Resource, Kind: cluster.Primitive, Agent: disk.Agent, Params: []cluster.AttrSet{{Pairs: disk.Params}}},
	}})
	inspector := New(Host{
		Host:       plugin.Host{Node: "here", Daemon: daemon, Log: slog.New(slog.DiscardHandler)},
		Manages:    func(cluster.AgentUse) bool { return false },
		MountUnits: func(context.Context) ([]systemd.MountUnit, error) { return nil, nil },
	})
	t.Cleanup(inspector.Close)
	plugintest.Run(t, inspector)

	plugintest.Await(t, "the daemon is woken", func() bool { return daemon.Woken(plugin.Reports) > 0 && daemon.Woken(plugin.Spares) > 0 })
	if problems := inspector.Prepare(t.Context(), disk); len(problems) != 1 || !strings.Contains(problems[0].Text, "/dev/no-such-disk") {
		t.Errorf("got %+v", problems)
	}
}
