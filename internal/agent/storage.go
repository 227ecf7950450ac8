package agent

import (
	"context"

	"linuxha/internal/agent/container"
	"linuxha/internal/agent/sites"
	"linuxha/internal/agent/storage"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

// Storage returns the inspector of this node's mounts and data directories.
func (r *Runner) Storage() *storage.Inspector { return r.storage }

func (r *Runner) newInspector() *storage.Inspector {
	return storage.New(storage.Host{
		Host: r.host, Footprint: r.systemd.Footprint, Outside: r.systemd.Outside, MountUnits: r.systemd.MountUnits, Manages: r.manages,
		Baselines:   r.o.MountBaselines,
		IsWebServer: func(c systemd.Command) bool { return sites.Recognize(c) != nil },
		ImageVolumes: func(ctx context.Context, use cluster.AgentUse) []string {
			return r.Builtin(cluster.ContainerAgent).(*container.Agent).ImageVolumes(ctx, use)
		},
	})
}
