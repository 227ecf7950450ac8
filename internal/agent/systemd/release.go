package systemd

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// releasePath marks a unit that outlives its resource. It is a file, so that a restart of the
// daemon does not stop the unit. It lists the mount resources that leave the cluster with the unit.
func releasePath(unit string) string { return filepath.Join("/run/ha/released", unit) }

// Release makes the removal of a unit's resource leave the unit running. Until that removal, which
// may never come, the unit stays disabled, and the cluster starts and stops it as before.
func (a *Agent) Release(ctx context.Context, name string, mounts []string) (active bool, err error) {
	unit := Unit(name)
	state, err := a.settledState(ctx, unit)
	if err != nil {
		return false, err
	}
	if err := os.MkdirAll(filepath.Dir(releasePath(unit)), 0o700); err != nil {
		return false, err
	}
	return isRunning(state), os.WriteFile(releasePath(unit), []byte(strings.Join(mounts, "\n")), 0o600)
}

func isRunning(state string) bool { return state == "active" || state == "reloading" }

// Claim keeps systemd from starting a unit at boot, and undoes a Release.
func Claim(ctx context.Context, name string) error {
	reclaim(Unit(name))
	return systemctl(ctx, "disable", Unit(name))
}

// reclaim undoes a Release.
func reclaim(unit string) { os.Remove(releasePath(unit)) }

// removalLag is how long after the stop of a removed resource a node may learn of the removal.
const removalLag = 10 * time.Second

// SkipReleased answers the stop or probe of a released unit or mount whose resource is removed: it
// counts as stopped, and is left as it is.
func (a *Agent) SkipReleased(ctx context.Context, op event.Operation, removed func() bool) (result event.Result, skipped bool) {
	code, ends := map[string]int{"stop": cluster.CodeOK, "monitor": cluster.CodeNotRunning}[op.Action]
	if !ends || op.Interval > 0 || !a.isReleased(ctx, op) {
		return result, false
	}
	if op.Action == "stop" {
		lag, cancel := context.WithTimeout(ctx, min(removalLag, op.Timeout/10))
		defer cancel()
		for !removed() && cadence.Sleep(lag, pollPause) {
		}
	}
	if !removed() {
		return result, false
	}
	if op.Agent.MayBeUnit() {
		a.handBack(ctx, op)
	}
	return event.Result{Code: code}, true
}

// isReleased is true for a mount only while its unit runs, because the mark lasts until the next boot.
func (a *Agent) isReleased(ctx context.Context, op event.Operation) bool {
	if op.Agent.MayBeUnit() {
		return checkExists(releasePath(Unit(op.Agent.Type))) == nil
	}
	if !cluster.IsMountAgent(op.Agent) {
		return false
	}
	units, _ := os.ReadDir(releasePath("")) // the first release creates it
	return slices.ContainsFunc(units, func(unit os.DirEntry) bool {
		return slices.Contains(releasedMounts(unit.Name()), op.Resource) && a.mayRun(ctx, unit.Name())
	})
}

func releasedMounts(unit string) []string {
	list, _ := os.ReadFile(releasePath(unit))
	return strings.Fields(string(list))
}

// mayRun is also true for a unit that restarts, or whose state is unknown.
func (a *Agent) mayRun(ctx context.Context, unit string) bool {
	state, _ := a.property(ctx, unit, "ActiveState")
	return state != "inactive" && state != "failed"
}

// handBack enables a running unit, unless a boot would start it on the files below its mount points.
func (a *Agent) handBack(ctx context.Context, op event.Operation) {
	unit := Unit(op.Agent.Type)
	state, _ := a.property(ctx, unit, "ActiveState")
	if isRunning(state) && len(releasedMounts(unit)) == 0 {
		_ = systemctl(ctx, "enable", unit) // 'ha unprotect' verifies it
	}
	a.watch(op.Name, nil)
	a.removeDropIn(ctx, unit) // a failed reload is no reason to fence the node
}
