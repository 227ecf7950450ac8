package vm

import (
	"strings"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
)

func TestTheTargetRefusesAMigrationWithoutAGrant(t *testing.T) {
	t.Parallel()
	source := newFixture(t)
	host := source.agent.host
	host.Node, host.Run, host.Daemon = "there", t.TempDir(), plugintest.New("there", "here")
	target, err := open(host, t.TempDir())
	source.must(err)
	defer target.Close()
	source.daemon.Peers = map[string]map[string]plugin.Server{"there": target.Duties().Servers}

	_, err = source.agent.relay.Dial(t.Context(), "mail", "there")
	if err == nil || !strings.Contains(err.Error(), "there knows of no migration of mail from here") {
		t.Errorf("got %v", err)
	}
}
