package agent

import (
	"context"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// An unmount has to write out the page cache, which can take minutes. This file keeps that time from
// becoming a failed stop, and a part of it from becoming downtime.

const (
	// syncTime is how long a move waits for a sync. It is shorter than the time that the leader allows
	// for an answer beyond the operation's timeout.
	syncTime = 30 * time.Second
	// progressPause is the time between two looks at the quorum and at the progress.
	progressPause = time.Second
)

// isPlanned reports whether a leader has ordered a stop, and that stop may take the time to save data.
func (r *Runner) isPlanned(op event.Operation) bool {
	return r.o.Daemon != nil && op.TransitionKey != "" && !op.Abrupt
}

func (r *Runner) hasQuorum() bool {
	_, local := r.o.Daemon.State()
	return local.Quorate
}

// isRecovery reports whether a mount stops only because it, or a resource on it, has failed here. A
// failover must not wait for a disk that is about to die.
func (r *Runner) isRecovery(mount string) bool {
	state := r.host.State()
	self := state.Member(r.o.Node)
	ids := append(state.Config.Dependents()(mount), mount)
	isAffected := func(failing string) bool { return slices.Contains(ids, cluster.ConfiguredID(failing)) }
	isVacated := func(id string) bool { return state.Vacates(r.o.Node, id) }
	return self != nil && slices.ContainsFunc(cluster.FailingOn(self), isAffected) && !slices.ContainsFunc(ids, isVacated)
}

// performWhileWriting is perform for an unmount, whose timeout begins again whenever it has made
// progress. Without quorum it does not, because other nodes may be waiting for the disk.
func (r *Runner) performWhileWriting(ctx context.Context, op event.Operation, rec *record) event.Result {
	ctx, cancel := context.WithCancelCause(ctx)
	watched := make(chan struct{})
	go func(extended record) {
		defer close(watched)
		hasProgressed := r.storage.WatchUnmount(op.Resource, op.Timeout)
		for cadence.Sleep(ctx, min(progressPause, extended.Deadline-bootClock())) {
			if hasProgressed() && r.hasQuorum() {
				r.setDeadline(&extended, bootClock()+op.Timeout)
			} else if bootClock() >= extended.Deadline {
				cancel(errTimeout)
			}
		}
	}(*rec)
	result := r.perform(ctx, op, rec)
	cancel(nil)
	<-watched // A later deadline would bring the record of the completed operation back.
	return result
}

// mountsLeavingWith returns the mounts below a resource, if op stops that resource because an
// administrator moves it off this node.
func (r *Runner) mountsLeavingWith(op event.Operation) (mounts []string) {
	if op.Action != "stop" || !r.isPlanned(op) || cluster.IsMountAgent(op.Agent) {
		return nil
	}
	state := r.host.State()
	isMoved := func(id string) bool {
		service := state.Agreed().ServiceOf(id)
		return service != nil && !service.Stopped && state.Vacates(r.o.Node, id)
	}
	var dependents func(string) []string
	for _, mount := range r.storage.MountedDisks() {
		if !isMoved(op.Resource) && !isMoved(mount) {
			continue
		}
		if dependents == nil { // The graph of a large configuration is costly.
			dependents = state.Config.Dependents()
		}
		if slices.Contains(dependents(mount), op.Resource) {
			mounts = append(mounts, mount)
		}
	}
	return mounts
}

// afterSync returns a performer that first syncs file systems, while their service still runs. The
// operation's own time, of at most limit, begins after that.
func (r *Runner) afterSync(mounts []string, limit time.Duration, perform performer) performer {
	return func(ctx context.Context, op event.Operation, rec *record) event.Result {
		r.setDeadline(rec, rec.Deadline+syncTime)
		r.preparations.run(op.Name, func() { r.awaitSync(ctx, mounts) })
		rec.Begun = bootClock()
		r.setDeadline(rec, rec.Begun+op.Timeout)
		ctx, cancel := context.WithTimeoutCause(ctx, limit, errTimeout)
		defer cancel()
		return perform(ctx, op, rec)
	}
}

// awaitSync ends with the quorum too, because the node then has to stop its services at once.
func (r *Runner) awaitSync(ctx context.Context, mounts []string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		for cadence.Sleep(ctx, progressPause) {
			if !r.hasQuorum() {
				cancel()
			}
		}
	}()
	r.storage.Sync(ctx, mounts, syncTime)
}
