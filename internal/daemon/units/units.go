// Package units hands systemd units over to the cluster and back. It answers the questions of 'ha protect'
// and 'ha unprotect' about a unit, and keeps the drop-ins that let only the cluster start an exclusive one.
package units

import (
	"context"
	"log/slog"
	"sync/atomic"

	"linuxha/client"
	"linuxha/internal/agent"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/storage"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

// Options are what the feature needs of the daemon.
type Options struct {
	Daemon plugin.Node
	Node   string
	Runner *agent.Runner
	Log    *slog.Logger
	// OwnsHost is false for a daemon below another root directory: the host's units belong to its own daemon.
	OwnsHost bool

	AskHost storage.AskHost
	// Announce records an event of this node.
	Announce func(context.Context, cluster.Event) error
	// Handover returns how far 'ha migrate' has come on this host.
	Handover func() (client.HandoverRecord, error)
}

// Units is the feature, for one run of a core.
type Units struct {
	o          Options
	guard      func(context.Context, []systemd.Use) error // tests replace it, to leave the host's units alone
	guardError atomic.Value                               // a string
}

// New starts nothing.
func New(o Options) *Units { return &Units{o: o, guard: o.Runner.Systemd().Guard} }

// Duties implements plugin.Feature. A shutdown waits for the task, which may then remove the drop-ins.
func (u *Units) Duties() plugin.Duties {
	duties := plugin.Duties{Answer: u.answerHost}
	if u.o.OwnsHost {
		duties.Tasks = []plugin.Task{u.guardUnits}
	}
	return duties
}

// GuardError returns why the drop-ins could not be written the last time, or "".
func (u *Units) GuardError() string {
	why, _ := u.guardError.Load().(string)
	return why
}
