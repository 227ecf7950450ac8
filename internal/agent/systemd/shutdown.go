package systemd

import (
	"context"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/internal/host/cadence"
)

// unblockStop lets a unit stop out of turn if its stop waits for the end of the daemon,
// which waits for the unit. At a shutdown that happens to mounts, sockets and whatever
// else systemd orders before ordinary services. It watches until ctx ends.
func (a *Agent) unblockStop(ctx context.Context, unit string) {
	for {
		if !cadence.Sleep(ctx, 250*time.Millisecond) {
			return
		}
		if jobs, err := a.jobs(ctx); err == nil && onlyDaemonStops(jobs, unit) {
			// It becomes one with the job that waits. If it fails, the next round tries again.
			_, _ = call(ctx, a, func(conn *dbus.Conn) (int, error) { return conn.StopUnitContext(ctx, unit, "ignore-dependencies", nil) })
		}
	}
}

// onlyDaemonStops tells whether the stop of a unit waits while systemd works on nothing
// but the stop of the daemon. All else that could stop before the unit has stopped then.
func onlyDaemonStops(jobs []dbus.JobStatus, unit string) bool {
	waits, daemon := false, false
	for _, j := range jobs {
		switch {
		case j.Status != "running":
			waits = waits || j.Unit == unit && j.JobType == "stop"
		case j.Unit == "ha.service" && j.JobType == "stop":
			daemon = true
		default:
			return false
		}
	}
	return waits && daemon
}
