package agent

import (
	"context"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// preparer is what built-in agents and systemd have in common outside of operations.
type preparer interface {
	Prepare(context.Context, event.Operation) []cluster.AgentProblem
}

// preparerOf returns nil for an agent that is a program: running those is not known to be harmless.
func (r *Runner) preparerOf(agent cluster.Agent) preparer {
	if r.mayBeUnit(agent) {
		return r.systemd
	}
	return r.builtins[agent]
}

// Prepare reports what would keep a resource from starting here.
func (r *Runner) Prepare(ctx context.Context, use cluster.AgentUse) []cluster.AgentProblem {
	return append(r.prepareAgent(ctx, use), r.storage.Prepare(ctx, use)...)
}

// prepareAgent reports what would keep a built-in agent, a systemd unit or an OCF agent with a harmless
// validation from starting a resource here.
func (r *Runner) prepareAgent(ctx context.Context, use cluster.AgentUse) []cluster.AgentProblem {
	if v, harmless := validations[use.Agent]; harmless {
		return r.validate(ctx, use, v)
	}
	agent := r.preparerOf(use.Agent)
	if agent == nil {
		return nil
	}
	op, err := plugin.OperationOf(use, "prepare")
	if err != nil {
		return []cluster.AgentProblem{{Resource: use.Resource, Text: err.Error()}}
	}
	if use.Adopt {
		op.Action = plugin.PrepareAdoption
	}
	problems := agent.Prepare(ctx, op)
	for i := range problems {
		problems[i].Resource = use.Resource
	}
	return problems
}

// Stray returns the command that stops a resource if it is active here although the cluster has
// neither started nor found it, and otherwise "".
func (r *Runner) Stray(ctx context.Context, use cluster.AgentUse) (stop string, err error) {
	finder, ok := r.preparerOf(use.Agent).(plugin.Finder)
	if !ok || r.manages(use) {
		return "", nil
	}
	op, err := plugin.OperationOf(use, "monitor")
	if err != nil {
		return "", err
	}
	if stop, err = finder.Find(ctx, op); stop != "" && r.manages(use) { // a start has begun meanwhile
		return "", nil
	}
	return stop, err
}

// manages reports whether a resource is recorded as active here, or its unit for another resource.
func (r *Runner) manages(use cluster.AgentUse) bool {
	for _, name := range r.active.Names() {
		rec, known := r.active.Get(name)
		if !known {
			continue
		}
		agent := rec.Operation.Agent
		if cluster.ConfiguredID(name) == use.Resource || agent.MayBeUnit() && use.Agent.MayBeUnit() && systemd.Unit(agent.Type) == systemd.Unit(use.Agent.Type) {
			return true
		}
	}
	return false
}
