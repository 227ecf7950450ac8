package daemon

import (
	"context"
	"errors"
	"strings"

	"linuxha/client"
	"linuxha/internal/agent/container"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/postgres"
	"linuxha/internal/agent/reboot"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/files"
	"linuxha/internal/daemon/units"
	"linuxha/internal/daemon/workflow"
	"linuxha/internal/driver/stream"
)

// This file lists the features and connects them to each other. No other file of the package imports one.

// daemonFeatures outlive a core.
type daemonFeatures struct {
	files *files.Feature
}

// coreFeatures end with a core. So do the built-in agents, which agent/registry.go lists.
type coreFeatures struct {
	units     *units.Units
	workflows *workflow.Workflows
}

// featureProtocols are those of the features' servers. The listener offers them from the start and
// between two cores, because a peer takes a missing protocol for an older version.
var featureProtocols = []string{stream.ProtocolMigrate, stream.ProtocolFiles}

// openFeatures returns those that run with this life's core, in the order of their reports.
func (l *life) openFeatures() []plugin.Feature {
	d := l.d
	l.units = units.New(units.Options{
		Daemon: l.node(), Node: d.settings.Node, Runner: l.runner, Log: d.log, OwnsHost: d.root.path() == "/",
		AskHost: d.AskHost, Announce: d.announce, Handover: handoverNode{d}.Load,
	})
	l.workflows = &workflow.Workflows{
		Daemon: l.node(), Forecasts: d, Serving: l, Node: d.settings.Node, Host: reboot.Host{Root: d.root.path(), Boot: d.boot}, Log: d.log,
		EndStandby: func(ctx context.Context, by string) { d.request(ctx, event.Request{EndStandby: true, By: by}) },
	}
	return append([]plugin.Feature{d.files, l.units, l.workflows}, l.runner.Features()...)
}

func (l *life) containers() *container.Agent {
	return l.runner.Builtin(cluster.ContainerAgent).(*container.Agent)
}

func (d *Daemon) reloadDatabase(ctx context.Context, by, resource string) (*client.Reloaded, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	l := d.life.Load()
	if l == nil {
		return nil, errors.New("the daemon is restarting; try again")
	}
	return l.runner.Builtin(cluster.PostgresAgent).(*postgres.Agent).ReloadOnRequest(ctx, by, resource, d.announce)
}

func (r Root) fileSets() string { return r.path("var/lib/ha/files") }

func (r Root) forgetFileVersions() error { return files.ForgetVersions(r.fileSets()) }

func (d *Daemon) openFiles() {
	d.files = files.NewFeature(files.Host{
		Daemon: d, Node: d.settings.Node, Root: strings.TrimSuffix(d.root.path(), "/"), Dir: d.root.fileSets(), Log: d.log,
		View: d.View, Announce: d.announce, MisleadingChecks: d.forecaster.MisleadingChecks,
		Runtime: func() *files.Runtime {
			l := d.life.Load()
			if l == nil {
				return nil
			}
			return &files.Runtime{Systemd: l.runner.Systemd(), ReloadUnit: l.runner.ReloadUnit, Checks: l.checks, Validator: l}
		},
	})
}

// Files carries out 'ha files'.
func (d *Daemon) Files(ctx context.Context, by string, r client.FilesRequest, tell func(client.FilesUpdate)) error {
	return d.files.CarryOut(ctx, by, r, tell)
}
