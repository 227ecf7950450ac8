package systemd

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"
	"golang.org/x/sys/unix"

	"linuxha/internal/core/event"
)

// A package's scripts stop its service, replace its files and may convert its data. A start in between
// could damage those, so the monitor reports no failure meanwhile. Many scripts do not start a disabled
// unit again, so the monitor also does that.

const (
	upgradeLimit = 5 * time.Minute
	upgradePoll  = time.Second
	// upgradeGrace is how long the checks may go on failing after the unit is back.
	upgradeGrace = 30 * time.Second
)

// packageLocks are those of apt, dpkg and rpm.
var packageLocks = []string{"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock", "/var/lib/rpm/.rpm.lock", "/usr/lib/sysimage/rpm/.rpm.lock"}

// isLocked tests for a write lock without taking one, which could fail the package manager.
func isLocked(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	lock := unix.Flock_t{Type: unix.F_RDLCK}
	return unix.FcntlFlock(file.Fd(), unix.F_OFD_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

// upgradePath is a file from the moment of the stop. The same upgrade may restart the daemon.
func upgradePath(unit string) string { return filepath.Join("/run/ha/upgrades", unit) }

// upgrade is the time for which the package manager has stopped a resource.
type upgrade struct {
	unit    string
	ends    time.Time // at the latest
	resumed bool      // the monitor has queued its start
	poll    *time.Timer
}

// Upgrading returns the resources that are down for a package upgrade.
func (a *Agent) Upgrading() (resources []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for resource, u := range a.upgrades {
		if time.Now().Before(u.ends) && !a.lifted[u.unit] {
			resources = append(resources, resource)
		}
	}
	return resources
}

// DisturbedByUpgrade reports whether a resource is Upgrading, or has only just been.
func (a *Agent) DisturbedByUpgrade(resource string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Since(a.upgrades[resource].ends) < upgradeGrace
}

// awaitsUpgrade reports whether a service that does not run is to be left alone.
func (a *Agent) awaitsUpgrade(ctx context.Context, op event.Operation, s service) bool {
	unit := s[0].name
	if !isHeld(unit) || slices.Contains(op.Meta, unmanaged) || slices.ContainsFunc(s.missing(), a.crashed) {
		return false
	}
	a.mu.Lock()
	u, lifted := a.upgrades[op.Resource], a.lifted[unit]
	a.mu.Unlock()
	locked := slices.ContainsFunc(packageLocks, isLocked)
	began, known := upgradeBegin(unit, locked && op.Interval > 0) // a probe may follow a move by hand
	if lifted || !known || time.Since(began).Abs() >= upgradeLimit {
		return false
	}
	if time.Now().After(u.ends) { // that was an earlier one
		u = upgrade{unit: unit}
	}
	if !locked && !s.changing() {
		mayResume := op.Interval > 0 && !u.resumed && a.o.Granted != nil && a.o.Granted(op)
		if !mayResume || a.resume(ctx, s) != nil {
			return false
		}
		u.resumed = true
	}
	if u.poll != nil {
		u.poll.Stop()
	}
	u.ends = began.Add(upgradeLimit)
	u.poll = time.AfterFunc(upgradePoll, func() {
		a.o.Notices(event.ResourceNotice{Name: op.Name, Reason: "its package is being upgraded"})
	})
	a.mu.Lock()
	a.upgrades[op.Resource] = u
	a.mu.Unlock()
	a.o.Changed()
	return true
}

// upgradeBegin returns when the package manager stopped a unit. With mayBegin, that is now at the latest.
func upgradeBegin(unit string, mayBegin bool) (began time.Time, known bool) {
	if info, err := os.Stat(upgradePath(unit)); err == nil {
		return info.ModTime(), true
	}
	return time.Now(), mayBegin && writeRunFile(upgradePath(unit), "") == nil
}

// crashed reports whether a unit has gone down without a job.
func (a *Agent) crashed(m member) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if byJob, seen := a.endedByJob[m.name]; seen {
		return !byJob
	}
	// If the signal is only late, it causes another monitor.
	return m.state() == "failed" && checkExists(upgradePath(m.name)) != nil
}

// resume queues the start of a service. That may take longer than a monitor is allowed to.
func (a *Agent) resume(ctx context.Context, s service) error {
	if err := a.prepareStart(ctx, s); err != nil {
		return err
	}
	_, err := call(ctx, a, func(conn *dbus.Conn) (int, error) { return conn.StartUnitContext(ctx, s[0].name, "fail", nil) })
	return err
}

// endUpgrade notes that a resource runs again, or is being stopped by the cluster.
func (a *Agent) endUpgrade(resource, unit string) {
	os.Remove(upgradePath(unit))
	a.mu.Lock()
	underWay := time.Now().Before(a.upgrades[resource].ends)
	if underWay {
		a.upgrades[resource] = upgrade{ends: time.Now()}
	}
	a.mu.Unlock()
	if underWay {
		a.o.Changed()
	}
}
