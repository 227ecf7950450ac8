package compose

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// killTime is the part of a stop's timeout that the containers' grace periods cannot use.
const killTime = 30 * time.Second

// stop finds the containers by their label, and reads no file of the project.
func (a *Agent) stop(ctx context.Context, p *project, op event.Operation, spec builtin.ComposeSpec) error {
	release, err := p.seize(ctx)
	if err != nil {
		return err
	}
	defer release()
	var wasRunning bool
	_ = a.change(p, func(r *run) { // A stop must work without its record.
		spec, wasRunning, r.Phase = r.spec, r.Phase == running, stopping
	})
	if spec.Project == "" { // Nothing can have been started.
		return nil
	}
	p.endUp()
	if err := a.takeDown(ctx, p, spec.Project, max(op.Timeout-killTime, op.Timeout/2), wasRunning); err != nil {
		a.host.Log.Warn("cannot stop a project through Docker", "resource", p.id, "error", err)
		if err := a.endWithoutEngine(ctx, p, err); err != nil {
			return err
		}
	}
	a.drop(p)
	return nil
}

// takeDown returns nil once the engine has said that no container of the project runs.
func (a *Agent) takeDown(ctx context.Context, p *project, name string, graceful time.Duration, wasRunning bool) error {
	containers, err := a.engine.containers(ctx, name)
	if err != nil {
		return err
	}
	p.locked(func() { p.isClean = false })
	_ = a.change(p, func(r *run) { r.Seen = sight(containers) })
	if wasRunning {
		a.updateRecord(ctx, p, containers, 0) // An update that has only just ended must follow the project too.
	}
	ctx, cancel := a.whileEngineAnswers(ctx)
	defer cancel()
	limited, endGrace := context.WithTimeout(ctx, graceful)
	defer endGrace()
	// The removal kills what these two have left.
	_ = a.engine.resetPolicies(limited, containers)
	_ = a.engine.stop(limited, containers)
	a.saveLog(ctx, p, containers)
	for {
		failure := a.engine.remove(ctx, containers)
		if containers, err = a.engine.containers(ctx, name); err != nil {
			return err
		}
		switch mayRun := slices.ContainsFunc(containers, isRunning) || slices.ContainsFunc(containers, container.hasPolicy); {
		case len(containers) == 0, failure != nil && !mayRun: // The rounds of a spare remove the rest.
			return nil
		case failure != nil:
			return failure
		}
	}
}

// whileEngineAnswers returns a context for requests that may take long. It ends if the engine hangs.
func (a *Agent) whileEngineAnswers(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for missed := 0; missed < 2 && cadence.Sleep(ctx, time.Second); missed++ {
			if a.engine.get(ctx, "/version", new(struct{})) == nil {
				missed = -1
			}
		}
	}()
	return ctx, cancel
}

// endWithoutEngine ends the processes of the containers. It fails unless those are known to be all, and to stay dead.
func (a *Agent) endWithoutEngine(ctx context.Context, p *project, cause error) error {
	var seen sighting
	var isAsking, isClean bool
	isHeld := p.withRun(func(r *run) { seen, isAsking = r.Seen, r.IsAsking })
	p.locked(func() { isClean = p.isClean })
	if err := seen.end(ctx); err != nil {
		return fmt.Errorf("%w, and %w", cause, err)
	}
	// A stopped engine has forgotten the requests that a silent one may still carry out.
	startsNothing := !isHeld || errors.Is(cause, errStopped)
	if isClean || seen.IsComplete && !isAsking || startsNothing && hasNoContainers() {
		return nil
	}
	return fmt.Errorf("%w, so containers of the project may still run", cause)
}
