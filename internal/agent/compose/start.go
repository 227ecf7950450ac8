package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// start returns when all containers have started, or when no other node would do better.
func (a *Agent) start(ctx context.Context, p *project, op event.Operation, spec builtin.ComposeSpec) error {
	release, err := p.seize(ctx)
	if err != nil {
		return err
	}
	defer release()
	defer p.poke()
	if err = a.create(ctx, p, op, spec); err == nil {
		err = a.awaitStart(ctx, p)
	}
	outcome := running
	if err != nil {
		outcome = stopping
	}
	return errors.Join(err, a.change(p, func(r *run) { r.Phase = outcome }))
}

// create gives the project new containers, which have no restart policy and have not been started.
func (a *Agent) create(ctx context.Context, p *project, op event.Operation, spec builtin.ComposeSpec) error {
	former, err := a.awaitEngine(ctx, spec.Project)
	if err != nil {
		return err
	}
	d, err := a.awaitReading(ctx, p, spec, routineReading)
	if err != nil {
		return err
	}
	p.endUp()
	if err := a.hold(p, op, starting, d.rules()); err != nil {
		return err
	}
	// A container that exists already may use the directories below the mounts.
	if err := errors.Join(a.engine.stop(ctx, former), a.engine.remove(ctx, former)); err != nil {
		return fmt.Errorf("remove its former containers: %w", err)
	}
	if err := a.engine.unlock(ctx, spec.Project); err != nil {
		return fmt.Errorf("unlock it: %w", err)
	}
	record := cluster.ProjectRecordOf(a.host.State(), p.id)
	if err := a.pinImages(ctx, spec.Project, d, record); err != nil {
		return err
	}
	if err := a.linkVolumes(ctx, spec, d, record); err != nil {
		return err
	}
	if isOutdated(d, record) {
		a.announce(p.id, "%s starts %s with files that differ from those with which it last served", a.host.Node, p.id)
	}
	if err := a.composeUp(ctx, p, spec, d, "--no-start"); err != nil {
		return fmt.Errorf("'docker compose up' has failed: %w", err)
	}
	containers, err := a.engine.containers(ctx, spec.Project)
	if err != nil {
		return err
	}
	if err := a.checkData(ctx, containers, record); err != nil {
		return err
	}
	return a.engine.resetPolicies(ctx, containers)
}

// awaitEngine returns the containers of a project. At a boot, the engine may still be starting.
func (a *Agent) awaitEngine(ctx context.Context, name string) ([]container, error) {
	for end := time.Now().Add(grace); ; {
		containers, err := a.engine.containers(ctx, name)
		if err == nil || time.Now().After(end) || !cadence.Sleep(ctx, pollPause) {
			return containers, err
		}
	}
}

// acceptance ends the refusal of a start with other images or data.
func acceptance(id string) string {
	return "; to start it all the same, run 'ha resource cleanup " + id + " --accept-changes' while it is down"
}

// checkData fails if this node's files would give the project other volumes than those that it last had.
func (a *Agent) checkData(ctx context.Context, containers []container, record cluster.ProjectRecord) error {
	if record.Data == nil || record.Accepted {
		return nil
	}
	mounts, err := a.engine.mountsOf(ctx, containers)
	if err != nil {
		return err
	}
	for _, path := range record.Data {
		hasPath := func(m client.ProjectMount) bool { return m.Path == path }
		hasSource := func(c container) bool { // A volume may have become a link since.
			return slices.ContainsFunc(c.Mounts, func(m mount) bool { return m.Source == path })
		}
		if !slices.ContainsFunc(mounts, hasPath) && !slices.ContainsFunc(containers, hasSource) {
			return fmt.Errorf("the project on this node does not use the data in %s, with which it last served%s", path, acceptance(record.Resource))
		}
	}
	return nil
}

// awaitStart supervises the containers as ever, because they may fail until a database has started.
// 'up --wait' would not, and fails on a job that runs once.
func (a *Agent) awaitStart(ctx context.Context, p *project) error {
	p.withRun(func(r *run) { r.supervision.settledAt = time.Now().Add(settling) })
	if err := a.beginUp(p); err != nil {
		return err
	}
	waitsFor := "its containers have not started"
	for {
		a.supervise(ctx, p)
		var isDone bool
		var err error
		p.withRun(func(r *run) {
			isDone, err = a.judgeStart(r)
			waitsFor = cmp.Or(firstFault(r.members), waitsFor)
		})
		if isDone || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return errors.New(waitsFor)
		case <-p.wake:
		case <-time.After(busyPause):
		}
	}
}

// judgeStart reports whether a start has come to its end. The caller holds the lock.
func (a *Agent) judgeStart(r *run) (isDone bool, err error) {
	if r.failure != "" {
		return false, errors.New(r.failure)
	}
	if r.up.isRunning() || r.IsAsking || r.condition.Unwatched != "" {
		return false, nil
	}
	s, record := r.supervision, cluster.ProjectRecordOf(a.host.State(), r.Operation.Resource)
	isDone = slices.ContainsFunc(r.members, s.hasStarted)
	for _, m := range r.members {
		f := s.failures[m.Name]
		isKnownToFail := slices.Contains(record.Moved, m.service)
		switch {
		case s.hasStarted(m) || s.isBlocked(m, r.members):
		case m.State.Error != "" && !isKnownToFail && a.moveCanHelp(r, m.service): // as for a port that is in use
			return false, errors.New(m.fault())
		case f == nil || !isKnownToFail && !s.isExhausted(*f):
			isDone = false
		}
	}
	return isDone, nil
}
