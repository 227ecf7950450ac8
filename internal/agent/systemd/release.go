package systemd

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// releasePath marks a unit that outlives its resource. It is a file, so that a restart of the
// daemon does not stop the unit.
func releasePath(unit string) string { return filepath.Join("/run/ha/released", unit) }

// Release makes the removal of a unit's resource leave the unit running. Until that removal, which
// may never come, the unit stays disabled, and the cluster starts and stops it as before.
func (a *Agent) Release(ctx context.Context, name string) (active bool, err error) {
	unit := Unit(name)
	state, err := a.settledState(ctx, unit)
	if err != nil {
		return false, err
	}
	if err := os.MkdirAll(filepath.Dir(releasePath(unit)), 0o700); err != nil {
		return false, err
	}
	return isRunning(state), os.WriteFile(releasePath(unit), nil, 0o600)
}

func isRunning(state string) bool { return state == "active" || state == "reloading" }

// Claim keeps systemd from starting a unit at boot, and undoes a Release.
func Claim(ctx context.Context, name string) error {
	os.Remove(releasePath(Unit(name)))
	return systemctl(ctx, "disable", Unit(name))
}

// removalLag is how long after the stop of a removed resource a node may learn of the removal.
const removalLag = 10 * time.Second

// RunUnlessReleased is Run, except that a released unit counts as stopped once its resource is removed.
// If it runs, it is then enabled.
func (a *Agent) RunUnlessReleased(ctx context.Context, op event.Operation, removed func() bool) event.Result {
	unit := Unit(op.Agent.Type)
	if _, err := os.Stat(releasePath(unit)); err != nil {
		return a.Run(ctx, op)
	}
	if op.Action == "stop" {
		lag, cancel := context.WithTimeout(ctx, min(removalLag, op.Timeout/10))
		defer cancel()
		for !removed() && cadence.Sleep(lag, pollPause) {
		}
	}
	code, ends := map[string]int{"stop": cluster.CodeOK, "monitor": cluster.CodeNotRunning}[op.Action]
	if !ends || op.Interval > 0 || !removed() {
		return a.Run(ctx, op)
	}
	if state, _ := a.property(ctx, unit, "ActiveState"); isRunning(state) {
		_ = systemctl(ctx, "enable", unit) // 'ha unprotect' verifies it
	}
	a.watch(op.Name, nil)
	a.removeDropIn(ctx, unit) // a failed reload is no reason to fence the node
	return event.Result{Code: code}
}
