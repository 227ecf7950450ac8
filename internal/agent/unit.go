package agent

import (
	"context"
	"slices"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

// Systemd returns the agent of systemd's units.
func (r *Runner) Systemd() *systemd.Agent { return r.systemd }

func (r *Runner) runUnit(ctx context.Context, op event.Operation) event.Result {
	result := closedBy(ctx, r.systemd.Run(ctx, op))
	r.timers.reportAfter(ctx, op)
	return result
}

// upgrading reports whether the package manager has stopped a resource's unit.
func (r *Runner) upgrading(id string) bool { return slices.Contains(r.systemd.Upgrading(), id) }

func (r *Runner) skipReleased(ctx context.Context, op event.Operation) (event.Result, bool) {
	isRemoved := func() bool { return r.o.Daemon != nil && !r.host.Configured(op.Resource) }
	enable := func(unit string) { _ = systemd.Enable(ctx, unit) } // The unit may be static, or missing on this node.
	if result, skipped := r.Projects().SkipReleased(ctx, op, isRemoved, enable); skipped {
		return result, true
	}
	return r.systemd.SkipReleased(ctx, op, isRemoved)
}

// ConfiguresUnit reports whether a resource runs a unit.
func (r *Runner) ConfiguresUnit(unit string) bool {
	state := r.host.State()
	return slices.ContainsFunc(config.Uses(&state.Config), func(u config.Use) bool {
		return u.Agent.MayBeUnit() && systemd.Unit(u.Agent.Type) == unit
	})
}
