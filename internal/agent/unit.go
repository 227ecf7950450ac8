package agent

import (
	"context"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/core/event"
)

// InspectUnit reads the state of a systemd unit.
func (r *Runner) InspectUnit(ctx context.Context, name string) (systemd.State, error) {
	return r.systemd.Inspect(ctx, name)
}

// ReleaseUnit makes the removal of a unit's resource leave the unit running.
func (r *Runner) ReleaseUnit(ctx context.Context, name string) (active bool, err error) {
	return r.systemd.Release(ctx, name)
}

func (r *Runner) runUnit(ctx context.Context, op event.Operation) event.Result {
	return r.systemd.RunUnlessReleased(ctx, op, func() bool { return r.o.Configured != nil && !r.o.Configured(op.Resource) })
}
