package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/fitness"
)

// This file has the rounds on the node that runs a project.

// repairTime bounds the requests that start or restart containers.
const repairTime = time.Minute

// serve runs one round, and returns the pause before the next.
func (a *Agent) serve(ctx context.Context, p *project) time.Duration {
	containers, err := a.supervise(ctx, p)
	if err != nil {
		return silentPause
	}
	pause := routinePause
	if a.updateRecord(ctx, p, containers, proving) {
		pause = time.Second
	}
	p.withRun(func(r *run) {
		if r.isMending() || firstFault(r.members) != "" {
			pause = r.supervision.pause(time.Now())
		}
		a.publish(r, nil)
	})
	return pause
}

// supervise looks at the containers, and repairs them. The caller holds the turn.
func (a *Agent) supervise(ctx context.Context, p *project) ([]container, error) {
	var name string
	var wasUpping bool
	p.withRun(func(r *run) { name, wasUpping = r.spec.Project, r.up.isRunning() })
	containers, err := a.engine.containers(ctx, name)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		p.withRun(func(r *run) { a.noteSilence(r, err) })
		return nil, err
	}
	p.hideInErrors(containers)
	var due plan
	recording := a.change(p, func(r *run) {
		r.Seen, r.lostAt = sight(containers), time.Time{}
		r.members = r.supervision.assess(containers)
		due = a.decide(r, wasUpping)
		r.IsAsking = wasUpping || due.start != nil || due.restart != nil
		a.publish(r, nil)
	})
	failure := errors.Join(recording, a.engine.resetPolicies(ctx, containers))
	if a.moves(ctx, p, due.failed) {
		return containers, nil
	}
	if failure = errors.Join(failure, a.repair(ctx, p, containers, due)); failure != nil && ctx.Err() == nil {
		a.host.Log.Warn("cannot repair a project", "resource", p.id, "error", p.hider(environmentOf(anyName, containers...)).Replace(failure.Error()))
	}
	return containers, nil
}

// decide returns no repairs while this node may not start the project. The caller holds the lock.
func (a *Agent) decide(r *run, isUpping bool) plan {
	now := time.Now()
	// A container that restarts do not repair must not excuse the failed checks of the others for ever.
	if firstFault(r.members) != "" && r.supervision.failing(now) == "" {
		r.troubledAt = now
	}
	isGranted := r.Phase == starting || a.host.Granted != nil && a.host.Granted(r.Operation)
	if !isGranted || r.failure != "" {
		r.supervision.forget(r.members, now)
		return plan{}
	}
	return r.supervision.decide(r.members, isUpping, now)
}

// moves reports new failures, and fails the project if restarts do not help and another node may.
func (a *Agent) moves(ctx context.Context, p *project, failed []failures) bool {
	for _, f := range failed {
		var isWorthAMove, isStarting bool
		p.withRun(func(r *run) {
			isWorthAMove, isStarting = r.supervision.isExhausted(f) && a.moveCanHelp(r, f.service), r.Phase == starting
		})
		if isWorthAMove && a.recordMove(ctx, p.id, f.service) {
			p.withRun(func(r *run) { a.fail(r, fmt.Sprintf("%s, and has failed %d times", f.why, f.count)) })
			return true
		}
		if f.count <= mostFailures && !isStarting {
			a.announce(p.id, "%s on %s: %s (failure %d)", p.id, a.host.Node, f.why, f.count)
		}
	}
	return false
}

// moveCanHelp reports whether another node is fit, and the same service has not moved the project already.
// Otherwise a container that fails everywhere would take the others down again and again.
func (a *Agent) moveCanHelp(r *run, service string) bool {
	state, id := a.host.State(), r.Operation.Resource
	if slices.Contains(cluster.ProjectRecordOf(state, id).Moved, service) || fitness.In(state).IsLastResort(id, a.host.Node) {
		return false
	}
	// A failed start withdraws the request that has made the project leave another node.
	return r.Phase == starting || slices.ContainsFunc(state.Members, func(m cluster.Member) bool {
		isSpare := m.Name != a.host.Node && m.State == cluster.NodeOnline && !state.IsWitness(&m)
		return isSpare && !state.Vacates(m.Name, id)
	})
}

// fail has the cluster recover the project. The caller holds the lock.
func (a *Agent) fail(r *run, why string) {
	if r.failure == "" {
		r.failure = why
		go a.host.MonitorNow(event.ResourceNotice{Name: r.Operation.Name, Reason: why})
	}
}

func (a *Agent) repair(ctx context.Context, p *project, containers []container, due plan) error {
	ctx, cancel := context.WithTimeout(ctx, repairTime)
	defer cancel()
	failure := each(due.restart, func(c container) error { return a.engine.tell(ctx, c, "restart", nil) })
	failure = errors.Join(failure, a.engine.resume(ctx, containers, due.start))
	if due.up {
		failure = errors.Join(failure, a.restoreNames(ctx, p.id), a.beginUp(p))
	}
	if due.start != nil || due.restart != nil {
		p.poke()
	}
	return failure
}

// noteSilence keeps a project whose containers all run, because its clients may not need the engine. If they do,
// as for the names of services, the health checks move it. The caller holds the lock.
func (a *Agent) noteSilence(r *run, cause error) {
	now, alive := time.Now(), r.Seen.alive()
	isWhole := alive > 0 && alive == len(r.Seen.ran()) && r.Phase == running
	if !isWhole {
		r.lostAt, r.troubledAt = cmp.Or(r.lostAt, now), now
	}
	isOverdue := !isWhole && now.Sub(r.lostAt) >= grace
	if isOverdue && (alive == 0 || r.Phase == starting || a.moveCanHelp(r, "")) {
		a.fail(r, cause.Error()+", and a container of the project has ended")
	}
	a.publish(r, cause)
}

// publish brings the condition up to date. silence is why the engine has not answered. The caller holds the lock.
func (a *Agent) publish(r *run, silence error) {
	s := r.supervision
	c := cluster.ResourceCondition{Project: &cluster.ProjectCondition{
		Containers: s.show(r.members),
		Failing:    s.failing(time.Now()),
		FailedJob:  abandonedJob(r.members),
		Obstacle:   r.obstacle,
	}}
	if r.isMending() && c.Project.Failing == "" {
		c.Project.Mending = cmp.Or(firstFault(r.members), "its containers are being restarted")
	}
	if silence != nil {
		c.Unwatched = silence.Error()
		for i := range c.Project.Containers {
			c.Project.Containers[i].State, c.Project.Containers[i].Health = "unknown", ""
		}
	}
	if !reflect.DeepEqual(c, r.condition) {
		r.condition = c
		a.host.NoteFinding()
	}
}

// IsMending reports whether a container of a project does not work, or has only just been started. A failed
// health check then has a cause that the agent or the administrator is dealing with.
func (a *Agent) IsMending(id string) (isMending bool) {
	a.withRunOf(id, func(r *run) { isMending = r.isMending() })
	return isMending
}

// LastRestart returns when a container of a project was last started.
func (a *Agent) LastRestart(id string) (last time.Time) {
	a.withRunOf(id, func(r *run) {
		for _, m := range r.members {
			last = cluster.Later(last, m.State.StartedAt)
		}
	})
	return last
}

func (r *run) isMending() bool {
	return time.Since(r.troubledAt) < grace || time.Now().Before(r.supervision.quietAt)
}
