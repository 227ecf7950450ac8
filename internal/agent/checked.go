package agent

import (
	"context"
	"slices"
	"sync"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// carryOutChecked is carryOut with the resource's health checks. A start waits for those to pass,
// which for a unit that has died meanwhile would take the whole timeout: by default, minutes.
func (r *Runner) carryOutChecked(ctx context.Context, op event.Operation, record *record) event.Result {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, timeOut := context.WithCancelCause(ctx)
	defer timeOut(nil)
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	return r.o.Checks.Around(ctx, op, func(ctx context.Context) event.Result {
		result := r.carryOutWithFiles(ctx, op, record)
		if op.Action == "start" && r.mayBeUnit(op.Agent) {
			watcher.Go(func() {
				if r.systemd.AwaitExit(watching, op.Agent.Type) {
					r.o.Checks.Exited(op.Name, "exited")
				}
			})
			watcher.Go(func() { r.limitWaitAfterScript(watching, op, timeOut) })
		}
		return result
	})
}

// limitWaitAfterScript keeps a script that has exited with 0, but has started too little, from delaying a
// failover for an hour. A timeout that the administrator has set stays.
func (r *Runner) limitWaitAfterScript(ctx context.Context, op event.Operation, timeOut context.CancelCauseFunc) {
	if !slices.Contains(op.Meta, cluster.UnitTimeout) {
		return
	}
	if op.Timeout = r.systemd.TimeAfterScript(ctx, op.Agent.Type); op.Timeout > 0 {
		r.yieldToFitNode(ctx, op, timeOut)
	}
}
