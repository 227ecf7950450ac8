package systemd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// A timer with Persistent=true starts its job at once if that was due since its last run. systemd takes the
// last run from a file on the host, so without this code a job would run again after each move.

// stampPath is the file whose time of modification is a timer's last run.
func stampPath(timer string) string { return "/var/lib/systemd/timers/stamp-" + timer }

func isTimer(unit string) bool { return isUnitName(unit) && filepath.Ext(unit) == ".timer" }

// noteTimers remembers the timers of a resource. It forgets none, because systemd no longer lists a
// stopped timer as the trigger of its service.
func (a *Agent) noteTimers(resource string, s service) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range s {
		for _, unit := range append(names(m.properties, "TriggeredBy"), m.text("Id")) {
			if known := a.timers[resource]; isTimer(unit) && !slices.Contains(known, unit) {
				a.timers[resource] = append(known, unit)
			}
		}
	}
}

// HasTimers reports whether an operation has found a timer among the units of a resource.
func (a *Agent) HasTimers(resource string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.timers[resource] != nil
}

// TimerRuns returns the last runs that this host knows of, for the resources that have a persistent timer.
func (a *Agent) TimerRuns() map[string]cluster.TimerRuns {
	a.mu.Lock()
	timers := maps.Clone(a.timers)
	a.mu.Unlock()
	all := map[string]cluster.TimerRuns{}
	for resource, units := range timers {
		runs := cluster.TimerRuns{}
		for _, timer := range units {
			if stamp, err := os.Stat(stampPath(timer)); err == nil {
				runs[timer] = stamp.ModTime().UTC()
			}
		}
		if len(runs) > 0 {
			all[resource] = runs
		}
	}
	return all
}

// restoreTimerRuns tells systemd of the runs on other hosts. It must precede the start of the timers.
func (a *Agent) restoreTimerRuns(resource string) error {
	if a.o.LastTimerRuns == nil {
		return nil
	}
	for timer, ran := range a.o.LastTimerRuns(resource) {
		if !isTimer(timer) {
			continue
		}
		if err := advanceStamp(stampPath(timer), ran); err != nil {
			return fmt.Errorf("record the last run of %s: %w", timer, err)
		}
	}
	return nil
}

// advanceStamp sets a stamp to the later of its own time and ran, but never to the future, because
// systemd would ignore such a stamp.
func advanceStamp(path string, ran time.Time) error {
	stamp, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = writeRunFile(path, "")
	} else if err == nil && stamp.ModTime().After(ran) {
		ran = stamp.ModTime()
	}
	if err != nil {
		return err
	}
	if now := time.Now(); ran.After(now) {
		ran = now
	}
	return os.Chtimes(path, ran, ran)
}

// withdrawnRun is the stamp of a timer whose last run was interrupted. It lies before any real run, so the
// next start finds the job overdue. systemd would take the year 1970 for no stamp.
var withdrawnRun = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// timersInRun returns the persistent timers whose job the stop of a family is about to end.
func (a *Agent) timersInRun(ctx context.Context, family []member) (timers []member) {
	for _, m := range family {
		isPersistentTimer := isTimer(m.name) && m.properties["Persistent"] == true
		endsItsJob := slices.Contains(namesOf(family), m.text("Unit"))
		if isPersistentTimer && endsItsJob && a.isInRun(ctx, m) {
			timers = append(timers, m)
		}
	}
	return timers
}

// withdrawRuns takes back the stamps of those timers after the stop, unless their job has completed
// meanwhile. A failure only loses the run, which must not fail the stop and fence the host.
func (a *Agent) withdrawRuns(ctx context.Context, timers []member) {
	for _, m := range timers {
		job, _ := a.properties(ctx, m.text("Unit"))
		hasCompleted := job["Type"] == "oneshot" && job["ActiveState"] == "inactive" // SIGTERM fails only this type.
		if !hasCompleted {
			_ = os.Chtimes(stampPath(m.name), withdrawnRun, withdrawnRun)
		}
	}
}

// isInRun reports whether a timer has started its job, and that has not ended. A job that was started by
// hand leaves the timer waiting, and one with RemainAfterExit keeps it running after its end.
func (a *Agent) isInRun(ctx context.Context, timer member) bool {
	units, _ := a.load(ctx, []string{timer.name, timer.text("Unit")}) // The stop meets the same error.
	return len(units) == 2 && units[0].text("SubState") == "running" && units[1].text("SubState") != "exited"
}
