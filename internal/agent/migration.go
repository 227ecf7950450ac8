package agent

import (
	"context"
	"fmt"
	"maps"
	"net"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
)

// Receive opens the local end of a migration that arrives over the cluster's port.
func (r *Runner) Receive(ctx context.Context, agent cluster.Agent, resource string) (net.Conn, error) {
	receiver, ok := r.builtins[agent].(plugin.Receiver)
	if !ok {
		return nil, fmt.Errorf("the agent %s does not migrate over the cluster's port", agent)
	}
	return receiver.Receive(ctx, resource)
}

// Conditions returns what the agents report about their resources, by resource.
func (r *Runner) Conditions() map[string]cluster.ResourceCondition {
	all := map[string]cluster.ResourceCondition{}
	for _, a := range r.builtins {
		if reporter, ok := a.(plugin.Reporter); ok {
			maps.Copy(all, reporter.Conditions())
		}
	}
	for _, id := range r.systemd.Upgrading() {
		all[id] = cluster.ResourceCondition{Upgrading: true}
	}
	for name, why := range r.missingAgents.Range {
		all[cluster.ConfiguredID(name.(string))] = cluster.ResourceCondition{AgentMissing: why.(string)}
	}
	return all
}
