package container

import (
	"strings"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
)

func TestAMissingPodmanIsReportedForEachNewContainer(t *testing.T) {
	daemon := plugintest.New("here")
	a := agentWithVersion1(t)
	a.daemon, a.podman = daemon, podman{program: "no-such-podman"}
	plugintest.Run(t, a)
	daemon.Configure(cluster.Config{Resources: []cluster.Resource{{
		ID: "shop", Kind: cluster.Primitive, Agent: cluster.ContainerAgent,
		Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "image", Value: "r.example/shop:1"}}}},
	}}})
	plugintest.Await(t, "the spares are inspected", func() bool { return daemon.Woken(plugin.Spares) > 0 })
	report := daemon.Self().Image("shop", "r.example/shop:1")
	if !strings.Contains(report.Problem, "no-such-podman is not installed") {
		t.Errorf("got %+v", report)
	}
}
