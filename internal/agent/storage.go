package agent

import (
	"linuxha/internal/agent/sites"
	"linuxha/internal/agent/storage"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

// Storage returns the inspector of this node's mounts and data directories.
func (r *Runner) Storage() *storage.Inspector { return r.storage }

func (r *Runner) newInspector() *storage.Inspector {
	state := r.o.State
	if state == nil {
		state = func() *cluster.State { return &cluster.State{} }
	}
	return storage.New(storage.Host{
		Node: r.o.Node, State: state, Footprint: r.systemd.Footprint, Manages: r.manages, Changed: r.o.Found, Log: r.o.Log,
		IsWebServer: func(c systemd.Command) bool { return sites.Recognize(c) != nil },
	})
}
