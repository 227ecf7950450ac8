package agent

import (
	"context"
	"slices"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/core/event"
)

// Systemd returns the agent of systemd's units.
func (r *Runner) Systemd() *systemd.Agent { return r.systemd }

// InspectUnit reads the state of a systemd unit.
func (r *Runner) InspectUnit(ctx context.Context, name string) (systemd.State, error) {
	return r.systemd.Inspect(ctx, name)
}

// ReleaseUnit makes the removal of a unit's resource leave the unit running, on these mount resources.
func (r *Runner) ReleaseUnit(ctx context.Context, name string, mounts []string) (active bool, err error) {
	return r.systemd.Release(ctx, name, mounts)
}

// GuardUnits keeps anything but the cluster from starting the exclusive ones of these units.
func (r *Runner) GuardUnits(ctx context.Context, uses []systemd.Use) error {
	return r.systemd.Guard(ctx, uses)
}

// upgrading reports whether the package manager has stopped a resource's unit.
func (r *Runner) upgrading(id string) bool { return slices.Contains(r.systemd.Upgrading(), id) }

// DisturbedByUpgrade reports whether that is so, or has only just ended.
func (r *Runner) DisturbedByUpgrade(id string) bool { return r.systemd.DisturbedByUpgrade(id) }

func (r *Runner) skipReleased(ctx context.Context, op event.Operation) (event.Result, bool) {
	return r.systemd.SkipReleased(ctx, op, func() bool { return r.o.Daemon != nil && !r.host.Configured(op.Resource) })
}
