package agent

import (
	"context"
	"sync"

	"linuxha/internal/core/event"
)

// carryOutChecked is carryOut with the resource's health checks. A start waits for those to pass,
// which for a unit that has died meanwhile would take the whole timeout: by default, minutes.
func (r *Runner) carryOutChecked(ctx context.Context, op event.Operation, record *record) event.Result {
	var watcher sync.WaitGroup
	defer watcher.Wait()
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
		}
		return result
	})
}
