package compose

import (
	"context"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// monitor answers from the supervision, which has repaired what it can. Only a probe asks the engine.
func (a *Agent) monitor(ctx context.Context, p *project, op event.Operation, spec builtin.ComposeSpec) event.Result {
	var result event.Result
	var isSupervised bool
	p.withRun(func(r *run) {
		isSupervised = r.Phase == running
		hasEnded := r.condition.Project != nil && len(r.Seen.ran()) == 0
		if r.failure != "" {
			result = event.Result{Code: cluster.CodeError, Reason: r.failure}
		} else if hasEnded && a.isLeftAlone(a.host.State(), p.id) {
			result = notRunning
		}
	})
	if isSupervised && op.Interval > 0 {
		return result
	}
	release, err := p.seize(ctx)
	if err != nil {
		return resultOf(ctx, err)
	}
	defer release()
	defer p.poke()
	return a.probe(ctx, p, op, spec, isSupervised)
}

var notRunning = event.Result{Code: cluster.CodeNotRunning, Reason: "no container of the project runs"}

// probe adopts a project that runs here, unless it is a second copy.
func (a *Agent) probe(ctx context.Context, p *project, op event.Operation, spec builtin.ComposeSpec, isSupervised bool) event.Result {
	containers, err := a.engine.containers(ctx, spec.Project)
	if err != nil {
		var isClean bool
		isHeld := p.withRun(func(*run) {})
		p.locked(func() { isClean = p.isClean })
		switch {
		case isSupervised: // The supervision watches its processes.
			return event.Result{}
		case !isHeld && (isClean || hasNoContainers()):
			return notRunning
		}
		if containers, err = a.awaitEngine(ctx, spec.Project); err != nil {
			return resultOf(ctx, fmt.Errorf("%w, so the project may run", err))
		}
	}
	if err := a.engine.resetPolicies(ctx, containers); err != nil {
		return resultOf(ctx, err)
	}
	switch {
	case isSupervised && slices.ContainsFunc(containers, isRunning):
		return event.Result{}
	case !slices.ContainsFunc(containers, isRunning):
		p.endUp()
		a.drop(p)
		return notRunning
	case a.runsOnlyElsewhere(p.id):
		// The cluster would stop both copies.
		if err := a.removeStrays(ctx, p, containers); err != nil {
			return resultOf(ctx, err)
		}
		a.drop(p)
		return notRunning
	}
	return resultOf(ctx, a.adopt(ctx, p, op, spec, containers))
}

// runsOnlyElsewhere reports whether the cluster has started a project on another node, and manages it.
func (a *Agent) runsOnlyElsewhere(id string) bool {
	state := a.host.State()
	isGranted := func(g cluster.Grant) bool { return g.Resource == id && g.HeldBy(a.host.Node) }
	if a.isLeftAlone(state, id) || slices.ContainsFunc(state.Grants, isGranted) {
		return false
	}
	return slices.ContainsFunc(state.Members, func(m cluster.Member) bool {
		return m.Name != a.host.Node && cluster.InstanceOn(state, &m, id).Phase == cluster.InstanceStarted
	})
}

// adopt begins the supervision of containers that the agent has not started.
func (a *Agent) adopt(ctx context.Context, p *project, op event.Operation, spec builtin.ComposeSpec, containers []container) error {
	rules := map[string]rule{}
	if d, err := a.read(ctx, p, spec, 0); err == nil {
		rules = d.rules()
	} else { // An invalid file is no reason to stop a project. The rounds report it.
		for _, c := range containers {
			rules[c.service()] = rule{MayFinish: !isRunning(c), After: c.dependencies()}
		}
	}
	if err := a.hold(p, op, running, rules); err != nil {
		return err
	}
	if err := a.checkLinks(ctx, spec, containers); err != nil {
		p.withRun(func(r *run) { r.Phase = stopping })
		return err
	}
	return nil
}
