package vm

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"strings"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/host/cadence"
)

// definitionPause is how often the definitions are read while the configuration stays the same.
const definitionPause = 10 * time.Second

// readDefinitions keeps up with the XML of the guests. A dead network file system delays it for
// each guest, so the daemon does not wait for its end.
func (a *Agent) readDefinitions(ctx context.Context) {
	var revision uint64
	for due := false; ; {
		changed := a.host.Daemon.Changed()
		if state, _ := a.host.Daemon.State(); due || state.Revision != revision {
			revision = state.Revision
			definitions := map[string]cluster.VMDefinition{}
			for _, id := range state.Agreed().VMs() {
				_, params := state.Config.ParamsOf(state.Config.FindResource(id))
				if d := definitionOf(cluster.AgentUse{Resource: id, Agent: cluster.VMAgent, Params: params}); d.UUID != "" {
					d.Autostart = a.endAutostart(ctx, state, id, d)
					definitions[id] = d
				}
			}
			if old := a.definitions.Swap(&definitions); len(definitions) > 0 && (old == nil || !maps.Equal(*old, definitions)) {
				a.host.Daemon.Wake(plugin.Reports) // before the first starts are planned
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
			due = false
		case <-cadence.Next(definitionPause):
			due = true
		}
	}
}

// definitionChanges returns the commands that report the definitions, once they have been read.
func (a *Agent) definitionChanges(_ *cluster.State, m *cluster.Member) []cluster.Command {
	definitions := a.definitions.Load()
	if definitions == nil {
		return nil
	}
	return m.SetVMDefinitions(*definitions)
}

// definitionOf reads the XML of a guest as this node has it. It returns the zero value if there is
// no valid one; Prepare reports why.
func definitionOf(use cluster.AgentUse) cluster.VMDefinition {
	if use.Agent != cluster.VMAgent {
		return cluster.VMDefinition{}
	}
	op, err := plugin.OperationOf(use, "prepare")
	if err != nil {
		return cluster.VMDefinition{}
	}
	text := builtin.ParseVMParams(op.Params).Definition
	d, err := builtin.ParseDomain(text)
	if err != nil {
		return cluster.VMDefinition{}
	}
	sum := sha256.Sum256([]byte(text))
	return cluster.VMDefinition{
		Autostart: hasAutostart(d.Name),
		UUID:      d.UUID, Name: fmt.Sprintf("%.255s", d.Name), CPUs: d.VCPUs,
		MemoryMiB: int(d.MemoryBytes >> 20), Digest: fmt.Sprintf("%x", sum[:4]),
		Images: strings.Join(d.Images(), "\n"),
	}
}
