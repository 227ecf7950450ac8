package storage

import (
	"context"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/host/cadence"
)

// Duties implements plugin.Feature. Inspections run in workers that may be abandoned, so the task never hangs.
func (i *Inspector) Duties() plugin.Duties {
	return plugin.Duties{Tasks: []plugin.Task{i.keepInspecting}, Collect: i.Reports, Answer: i.answerHost}
}

func (i *Inspector) answerHost(ctx context.Context, q client.HostQuestion, view *client.HostView) (answered bool, err error) {
	if q.Disk == nil {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, plugin.QuestionTime)
	defer cancel()
	view.Disk, err = i.Answer(ctx, *q.Disk)
	return true, err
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
