package cli

import (
	"context"
	"strings"
	"time"

	"linuxha/internal/cluster"
)

// watchdogRecoveries returns the recoveries that have only waited for a node's watchdog. No fencing
// is recorded for those, so they come from the event log and have no ID.
func watchdogRecoveries(ctx context.Context) (found []cluster.Fencing, err error) {
	lost := map[string]time.Time{}
	err = connect().Events(ctx, 0, false, func(e *cluster.Event) error {
		switch {
		case e.Kind != "node":
		case e.Stage == "lost":
			lost[e.Node] = e.Time
		case strings.Contains(e.Text, cluster.WatchdogWaited):
			f := cluster.Fencing{
				Target: cluster.Incarnation{Node: e.Node}, Action: cluster.FenceReboot, Result: cluster.FencingOK, Watchdog: true,
				Begun: e.Time, Ended: e.Time, Reason: e.Text[strings.Index(e.Text, cluster.WatchdogWaited):],
			}
			if since, known := lost[e.Node]; known {
				f.Begun = since
			}
			found = append(found, f)
		}
		return nil
	})
	return found, err
}
