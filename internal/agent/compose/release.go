package compose

import (
	"context"
	"errors"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// This file hands a project back to Docker, for 'ha unprotect'.

// Release makes the removal of a resource leave its project running, and some mount resources mounted. Until
// that removal, which may never come, the cluster manages it as before.
func (a *Agent) Release(id string, mounts []string) (isActive bool, err error) {
	err = a.change(a.project(id), func(r *run) {
		isActive, r.IsReleased, r.Mounts = r.Phase == running, true, mounts
	})
	return isActive, err
}

// Claim undoes Release.
func (a *Agent) Claim(id string) error {
	return a.change(a.project(id), func(r *run) { r.IsReleased, r.Mounts = false, nil })
}

// removalLag is how long after the stop of a removed resource a node may learn of the removal.
const removalLag = 10 * time.Second

// SkipReleased answers the stop or probe of a released project or mount whose resource is removed: it counts
// as stopped, and is left as it is. enable gets the units that may start the project at boot again.
func (a *Agent) SkipReleased(ctx context.Context, op event.Operation, removed func() bool, enable func(unit string)) (result event.Result, skipped bool) {
	code, ends := map[string]int{"stop": cluster.CodeOK, "monitor": cluster.CodeNotRunning}[op.Action]
	if !ends || op.Interval > 0 || !a.isReleased(op) {
		return result, false
	}
	if op.Action == "stop" {
		lag, cancel := context.WithTimeout(ctx, min(removalLag, op.Timeout/10))
		defer cancel()
		_ = cadence.Poll(lag, func() (bool, error) { return removed(), nil })
	}
	if !removed() {
		return result, false
	}
	if op.Agent == cluster.ComposeAgent {
		if err := a.handBack(ctx, a.project(op.Resource), enable); err != nil { // 'ha unprotect' finds what is missing.
			a.host.Log.Warn("cannot hand a project back to Docker", "resource", op.Resource, "error", err)
		}
	}
	return event.Result{Code: code}, true
}

// isReleased is true for a mount only while its project runs, because the mark lasts until the next boot.
func (a *Agent) isReleased(op event.Operation) (isReleased bool) {
	if op.Agent != cluster.ComposeAgent && !cluster.IsMountAgent(op.Agent) {
		return false
	}
	for _, p := range a.allProjects() {
		p.withRun(func(r *run) {
			keepsMount := slices.Contains(r.Mounts, op.Resource) && r.Seen.alive() > 0
			concernsRun := p.id == op.Resource || keepsMount
			if r.IsReleased && concernsRun {
				isReleased = true
			}
		})
	}
	return isReleased
}

// handBack restores what starts the project at boot, unless that would start it below its mount points.
func (a *Agent) handBack(ctx context.Context, p *project, enable func(unit string)) error {
	release, err := p.seize(ctx)
	if err != nil {
		return err
	}
	defer release()
	var spec builtin.ComposeSpec
	var startsAtBoot bool
	failure := a.change(p, func(r *run) {
		spec, startsAtBoot = r.spec, r.Phase == running && len(r.Mounts) == 0
		r.Phase, r.condition = handed, cluster.ResourceCondition{}
	})
	if !startsAtBoot {
		return failure
	}
	for _, unit := range spec.Units {
		enable(unit)
	}
	for name := range spec.Volumes {
		v, err := a.engine.volume(ctx, name)
		if err == nil {
			err = returnVolume(v)
		}
		failure = errors.Join(failure, err)
	}
	return errors.Join(failure, a.restorePolicies(ctx, spec))
}

func (a *Agent) restorePolicies(ctx context.Context, spec builtin.ComposeSpec) error {
	d, err := a.engine.define(ctx, spec)
	if err != nil {
		return err
	}
	containers, err := a.engine.containers(ctx, spec.Project)
	if err != nil {
		return err
	}
	return each(slices.DeleteFunc(containers, container.isOneOff), func(c container) error {
		return a.engine.setPolicy(ctx, c, d.Services[c.service()].policy())
	})
}
