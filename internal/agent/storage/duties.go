package storage

import (
	"context"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/host/cadence"
)

// Duties implements plugin.Feature. Inspections run in workers that may be abandoned, so the task never hangs.
func (i *Inspector) Duties() plugin.Duties {
	return plugin.Duties{Tasks: []plugin.Task{i.keepInspecting}, Collect: i.Reports}
}

// keepInspecting keeps the inspections of this node's mounts and data directories current.
func (i *Inspector) keepInspecting(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-cadence.Next(plugin.ReportPause):
		}
		if i.Refresh(ctx) {
			i.host.Daemon.Wake(plugin.Reports)
			i.host.Daemon.Wake(plugin.Spares)
		}
	}
}
