package systemd

import (
	"cmp"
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
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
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

// awaitJobOfTimer lets a run end by itself in a planned stop, because the next node will not repeat it.
// It waits for at most the job's TimeoutStopSec, and leaves half of the time for the stop itself.
func (a *Agent) awaitJobOfTimer(ctx context.Context, op event.Operation, job member) {
	timeout := timeoutsOf(job.properties)["stop"]
	limit := cmp.Or(timeout.Step, timeout.Default)
	if deadline, bounded := ctx.Deadline(); bounded {
		limit = min(limit, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for a.o.IsPlannedStop != nil && a.o.IsPlannedStop(op) {
		properties, err := a.properties(ctx, job.name)
		job.properties = properties
		hasEnded := job.stopped() && !job.changing() || job.text("SubState") == "exited"
		if err != nil || hasEnded || !cadence.Sleep(ctx, pollPause) {
			return
		}
	}
}

// isJobOfTimer reports whether a timer among the units of a service starts m.
func (s service) isJobOfTimer(m member) bool {
	return slices.ContainsFunc(s, func(timer member) bool {
		return isTimer(timer.name) && slices.Contains(names(timer.properties, "Triggers"), m.name)
	})
}
