package agent

import (
	"context"
	"fmt"

	"linuxha/internal/agent/compose"
	"linuxha/internal/agent/container"
	"linuxha/internal/agent/ip"
	"linuxha/internal/agent/mirror"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/postgres"
	"linuxha/internal/agent/process"
	"linuxha/internal/agent/vm"
	"linuxha/internal/agent/web"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// registration connects a built-in agent's description to its implementation.
type registration struct {
	*builtin.Description
	open func(plugin.Host) (plugin.Agent, error)
}

// registry lists the built-in agents. An agent comes after those that it builds on.
func (r *Runner) registry() []registration {
	return []registration{
		{builtin.IP, ip.Open},
		{builtin.Process, process.Open},
		{builtin.Web, web.Open},
		{builtin.Container, container.Open},
		{builtin.Compose, compose.Open},
		{builtin.Postgres, postgres.Open},
		{builtin.VM, vm.Open},
		{builtin.Volume, mirror.Open},
		{builtin.Mount, r.storage.OpenAgent},
	}
}

func (r *Runner) newHost() plugin.Host {
	host := plugin.Host{
		Node: r.o.Node, Run: r.o.Run, Boot: r.o.Boot, Program: r.o.Program, Links: r.o.Links, Lost: r.lost,
		Daemon:       r.o.Daemon,
		Agent:        func(name cluster.Agent) plugin.Agent { return r.builtins[name] },
		UnitFamily:   func(ctx context.Context, unit string) ([]string, error) { return r.systemd.Family(ctx, unit) },
		Health:       r.o.Health,
		Compare:      r.o.Compare,
		Restarting:   r.o.Restarting,
		GatewayLost:  r.o.GatewayLost,
		Secrets:      r.o.Secrets,
		Granted:      r.o.Granted,
		Announced:    r.noteAnnounced,
		WhileServing: r.preparations.run,
		Log:          r.o.Log,
	}
	if r.o.Checks != nil {
		host.Exited = r.o.Checks.Exited
	}
	return host
}

func (r *Runner) openBuiltins() error {
	r.builtins = map[cluster.Agent]plugin.Agent{}
	active := r.Recorded().Active
	for i, op := range active {
		if params, err := plugin.ResolveParams(op); err == nil && op.Agent.IsBuiltin() { // otherwise the agent sees which file is unread
			active[i].Params = params
		}
	}
	host := r.host
	host.Active = active
	for _, entry := range r.registry() {
		a, err := entry.open(host)
		if err != nil {
			return fmt.Errorf("%s: %w", entry.Agent, err)
		}
		r.builtins[entry.Agent] = a
	}
	return nil
}

// Builtin returns a built-in agent, or nil.
func (r *Runner) Builtin(name cluster.Agent) plugin.Agent { return r.builtins[name] }

// Features returns the parts of the runner that have work outside of operations.
func (r *Runner) Features() []plugin.Feature {
	features := []plugin.Feature{&conditionReporter{runner: r}, r.timers}
	for _, entry := range r.registry() {
		if feature, ok := r.builtins[entry.Agent].(plugin.Feature); ok {
			features = append(features, feature)
		}
	}
	return append(features, r.storage)
}

// Addresses returns ha:ip, which alone knows this host's addresses from the cluster's.
func (r *Runner) Addresses() *ip.Agent { return r.builtins[builtin.IP.Agent].(*ip.Agent) }

// Volumes returns the agent of mirrored volumes.
func (r *Runner) Volumes() *mirror.Agent { return r.builtins[builtin.Volume.Agent].(*mirror.Agent) }

// Projects returns the agent of Compose projects.
func (r *Runner) Projects() *compose.Agent { return r.builtins[builtin.Compose.Agent].(*compose.Agent) }
