package agent

import (
	"context"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// ReloadUnit reloads the systemd unit that an agent stands for, if there is one and it is active.
func (r *Runner) ReloadUnit(ctx context.Context, agent cluster.Agent, needsGrant bool) (reloaded bool, err error) {
	if !r.mayBeUnit(agent) {
		return false, nil
	}
	return r.systemd.ReloadIfActive(ctx, agent.Type, needsGrant)
}

// carryOutWithFiles is carryOut that lets no start see a part of a push, or the wrong storage.
func (r *Runner) carryOutWithFiles(ctx context.Context, op event.Operation, record *record) event.Result {
	if op.Action == "start" && r.o.HoldFiles != nil {
		release, err := r.o.HoldFiles(ctx, op.Resource)
		if err != nil {
			return event.Result{Code: cluster.CodeError, Reason: err.Error()}
		}
		defer release()
	}
	if result, skipped := r.skipReleased(ctx, op); skipped { // the guard of a stop would unmount its disk
		return result
	}
	return r.storage.Around(ctx, op, func() event.Result { return r.carryOut(ctx, op, record) })
}
