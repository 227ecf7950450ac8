package systemd

import (
	"context"
	"os"
	"path/filepath"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// releasePath marks a unit that outlives its resource. It is a file, so that a restart of the
// daemon does not stop the unit.
func releasePath(unit string) string { return filepath.Join("/run/ha/released", unit) }

// Release makes the removal of a unit's resource leave the unit running, and enables the unit if it
// runs here. Until that removal the cluster starts and stops it as before.
func (a *Agent) Release(ctx context.Context, name string) (active bool, err error) {
	unit := Unit(name)
	state, err := a.settledState(ctx, unit)
	if err != nil {
		return false, err
	}
	if err := os.MkdirAll(filepath.Dir(releasePath(unit)), 0o700); err != nil {
		return false, err
	}
	if err := os.WriteFile(releasePath(unit), nil, 0o600); err != nil || state != "active" && state != "reloading" {
		return false, err
	}
	return true, systemctl(ctx, "enable", unit)
}

// Claim keeps systemd from starting a unit at boot, and undoes a Release.
func Claim(ctx context.Context, name string) error {
	os.Remove(releasePath(Unit(name)))
	return systemctl(ctx, "disable", Unit(name))
}

// RunRemoved is Run for a resource that is no longer configured. A released unit is not the
// cluster's any more, so its resource counts as stopped.
func (a *Agent) RunRemoved(ctx context.Context, op event.Operation) event.Result {
	unit := Unit(op.Agent.Type)
	if _, err := os.Stat(releasePath(unit)); err != nil {
		return a.Run(ctx, op)
	}
	switch {
	case op.Action == "stop":
		a.watch(unit, "")
		a.removeDropIn(ctx, unit) // a failed reload is no reason to fence the node
		return event.Result{}
	case op.Action == "monitor" && op.Interval == 0:
		a.removeDropIn(ctx, unit)
		return event.Result{Code: cluster.CodeNotRunning}
	}
	return a.Run(ctx, op)
}
