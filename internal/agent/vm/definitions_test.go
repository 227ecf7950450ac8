package vm

import (
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
)

func TestTheDefinitionOfANewGuestIsReported(t *testing.T) {
	f := newFixture(t)
	plugintest.Run(t, f.agent)
	f.daemon.Configure(cluster.Config{Resources: []cluster.Resource{{
		ID: "mail", Kind: cluster.Primitive, Agent: cluster.VMAgent,
		Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: cluster.DefinitionParam, Value: f.definition()}}}},
	}}})
	plugintest.Await(t, "the collectors are woken", func() bool { return f.daemon.Woken(plugin.Reports) > 0 })
	f.daemon.Publish(t, f.agent)
	if got := f.daemon.Self().VMDefinition("mail"); got.UUID != f.uuid || got.Name != "g" {
		t.Errorf("got %+v", got)
	}
}
