package plugin

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestAProbeDoesNotWaitForAHungDefinition(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "mail.xml")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	defer os.WriteFile(path, nil, 0) // releases the reader
	params, err := ResolveParams(event.Operation{Agent: cluster.VMAgent, Action: "monitor", Params: []cluster.NVPair{{Name: cluster.DefinitionParam, File: path}}})
	if err != nil || len(params) > 0 {
		t.Errorf("got %v, %v", params, err)
	}
}

func TestOnlyAContainerStartsWithoutItsStartFile(t *testing.T) {
	for agent, name := range map[cluster.Agent]string{cluster.ContainerAgent: "registry_password", cluster.VMAgent: cluster.DefinitionParam} {
		_, err := ResolveParams(event.Operation{Agent: agent, Action: "start", Params: []cluster.NVPair{{Name: name, File: filepath.Join(t.TempDir(), "none")}}})
		if (err == nil) != (agent == cluster.ContainerAgent) {
			t.Errorf("%s: %v", agent, err)
		}
	}
}
