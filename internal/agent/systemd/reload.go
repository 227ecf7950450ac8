package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/webserver"
)

const (
	workerWait = 10 * time.Second
	workerPoll = 200 * time.Millisecond
	// reloadExitTime is how long after a reload an exit is put down to it. A server may first drain its connections.
	reloadExitTime = 15 * time.Second
)

var errStoppedCleanly = errors.New("has stopped during the reload")

// ReloadIfActive has a unit read its files again, unless it is down or has no reload.
// needsGrant applies to its start, should it exit at the reload.
func (a *Agent) ReloadIfActive(ctx context.Context, name string, needsGrant bool) (reloaded bool, err error) {
	unit := Unit(name)
	properties, err := a.properties(ctx, unit)
	if state, _ := properties["ActiveState"].(string); err != nil || down(state) || properties["CanReload"] != true {
		return false, err
	}
	before, began := workers(properties), time.Now()
	a.mu.Lock()
	a.reloads[unit] = ownReload{began, needsGrant}
	a.mu.Unlock()
	err = a.loadJob(ctx, "reload", unit, queueReload)
	if err == nil && len(before) > 0 {
		// The job has parsed the configuration too, so its duration allows for a large one.
		err = a.awaitNewWorker(ctx, unit, before, workerWait+3*time.Since(began))
	}
	// A recovery may stop it at any time. Its next start loads the files, and the checks judge that.
	wasStopped := errors.Is(err, errStoppedCleanly) || checkExists(markerPath(unit)) != nil
	if err != nil && wasStopped && a.isResource(member{unit, properties}) {
		return false, nil
	}
	return err == nil, err
}

// ReloadOrRestart is ReloadIfActive for a unit that the cluster does not start. It restarts one that has
// no reload or has failed, as it may have with the previous files.
func (a *Agent) ReloadOrRestart(ctx context.Context, name string, evenIfStopped bool) (reloaded, restarted bool, err error) {
	m := member{name: Unit(name)}
	m.properties, err = a.properties(ctx, m.name)
	switch {
	case err != nil:
		return false, false, err
	case m.state() == "inactive" && !evenIfStopped:
		return false, false, nil
	case m.runs() && m.properties["CanReload"] == true:
		reloaded, err = a.ReloadIfActive(ctx, name, false)
		return reloaded, false, err
	}
	a.resetFailed(ctx, m.name)
	err = a.loadJob(ctx, "restart", m.name, queueRestart)
	return false, err == nil, err
}

// loadJob runs a job that makes a unit load its files.
func (a *Agent) loadJob(ctx context.Context, verb, unit string, queue queueFunc) error {
	if result := a.job(ctx, verb, unit, queue); result.Code != cluster.CodeOK {
		return fmt.Errorf("%s; see 'journalctl -u %s' there", result.Reason, unit)
	}
	return nil
}

// ownReload is a reload that the cluster has asked for.
type ownReload struct {
	began      time.Time
	needsGrant bool
}

// completeReload starts a service that has exited at the cluster's own reload, once. Some units, such as
// lighttpd's with a key that only root can read, rely on the Restart= that the drop-in overrides.
func (a *Agent) completeReload(ctx context.Context, op event.Operation, s service) (tried bool) {
	unit := s[0].name
	a.mu.Lock()
	r, lifted := a.reloads[unit], a.lifted[unit]
	delete(a.reloads, unit)
	a.mu.Unlock()
	exitedAtReload := s[0].text("Result") == "exit-code" && time.Since(r.began) < reloadExitTime
	isManaged := op.Interval > 0 && isHeld(unit) && !lifted && !slices.Contains(op.Meta, unmanaged)
	if !exitedAtReload || !isManaged {
		return false
	}
	mayStart := !r.needsGrant || a.o.Granted != nil && a.o.Granted(op)
	if !mayStart || a.prepareStart(ctx, s) != nil {
		return false
	}
	a.job(ctx, "start", unit, (*dbus.Conn).StartUnitContext) // the unit's state shows the result
	return true
}

// queueRestart never replaces a stop.
func queueRestart(conn *dbus.Conn, ctx context.Context, unit, _ string, done chan<- string) (int, error) {
	return conn.RestartUnitContext(ctx, unit, "fail", done)
}

// queueReload never replaces another job, which may be the cluster's own stop.
func queueReload(conn *dbus.Conn, ctx context.Context, unit, _ string, done chan<- string) (int, error) {
	return conn.ReloadUnitContext(ctx, unit, "fail", done)
}

// workers returns those of a unit that runs a server which starts new workers at each reload.
func workers(properties map[string]any) []int {
	pid, _ := properties["MainPID"].(uint32)
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))                 // it may have ended
	isH2O := strings.Contains(commandLine(int(pid)), "/h2o/start_server\x00") // its master is a Perl script
	if !isH2O && !webserver.Named(strings.TrimSpace(string(name))).ForksOnReload {
		return nil
	}
	return slices.DeleteFunc(spawn.Children(int(pid)), func(child int) bool { return commandLine(child) == "" })
}

// commandLine is empty for a process that has exited, even if its parent has not yet noticed.
func commandLine(pid int) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return string(text)
}

// awaitNewWorker waits until it has seen a new worker twice, since one that fails exits at once.
func (a *Agent) awaitNewWorker(ctx context.Context, unit string, before []int, limit time.Duration) error {
	seen := map[int]bool{}
	for range limit / workerPoll {
		properties, err := a.properties(ctx, unit)
		if err != nil {
			return err
		}
		if state, _ := properties["ActiveState"].(string); down(state) {
			if properties["Result"] == "success" {
				return fmt.Errorf("%s %w", unit, errStoppedCleanly)
			}
			return fmt.Errorf("%s has stopped during the reload; see 'ha events' and its error log there", unit)
		}
		for _, pid := range workers(properties) {
			if seen[pid] {
				return nil
			}
			seen[pid] = !slices.Contains(before, pid)
		}
		time.Sleep(workerPoll)
	}
	return fmt.Errorf("%s has rejected the reload: it has started no new worker; see its error log there (is a new port in use, or does a new address need ip_nonlocal_bind?)", unit)
}
