package daemon

import (
	"context"
	"strings"

	"linuxha/client"
	"linuxha/internal/agent/container"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/reboot"
	"linuxha/internal/api/healthport"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/drbd"
	"linuxha/internal/daemon/files"
	"linuxha/internal/daemon/serving"
	"linuxha/internal/daemon/units"
	"linuxha/internal/daemon/workflow"
	"linuxha/internal/driver/stream"
)

// This file lists the features and connects them to each other. No other file of the package imports one.

// daemonFeatures outlive a core.
type daemonFeatures struct {
	files         *files.Feature
	healthPorts   *serving.HealthPorts
	healthSockets healthport.Sockets // for the successor
}

// coreFeatures end with a core. So do the built-in agents, which agent/registry.go lists.
type coreFeatures struct {
	serving *serving.Serving
	units   *units.Units
}

// featureProtocols are those of the features' servers. The listener offers them from the start and
// between two cores, because a peer takes a missing protocol for an older version.
var featureProtocols = []string{stream.ProtocolMigrate, stream.ProtocolFiles, stream.ProtocolReach, stream.ProtocolClients, stream.ProtocolVolume}

// openServing precedes the runner, whose agents depend on it. ctx ends with this run of the core.
func (l *coreRun) openServing(ctx context.Context) (err error) {
	d := l.d
	l.serving, err = serving.Open(ctx, serving.Options{
		Daemon: l.node(), Cluster: d, Node: d.settings.Node, Boot: d.boot, RunDir: d.root.run(), Links: d.linkAddresses(), Log: d.log,
		View: d.View, Spares: l.spare.Load, InOrder: l.do, Journal: d.root.path("var/lib/ha/statements.json"),
	})
	return err
}

// openFeatures returns those that run with the core of this run, in the order of their reports.
func (l *coreRun) openFeatures() []plugin.Feature {
	d := l.d
	l.units = units.New(units.Options{
		Daemon: l.node(), Node: d.settings.Node, Runner: l.runner, Log: d.log, OwnsHost: d.root.path() == "/",
		AskHost: d.AskHost, Announce: d.announce, Handover: handoverNode{d}.Load,
	})
	workflows := &workflow.Workflows{
		Daemon: l.node(), Forecasts: d, Serving: l.serving, Node: d.settings.Node, Host: reboot.Host{Root: d.root.path(), Boot: d.boot}, Log: d.log,
		EndStandby: func(ctx context.Context, by string) { d.request(ctx, event.Request{EndStandby: true, By: by}) },
	}
	l.serving.Connect(l.runner, workflows.CheckDrillTarget)
	return append([]plugin.Feature{l.serving, d.files, l.units, workflows, drbd.New(l.node(), d.log)}, l.runner.Features()...)
}

func (l *coreRun) containers() *container.Agent {
	return l.runner.Builtin(cluster.ContainerAgent).(*container.Agent)
}

func (r Root) fileSets() string { return r.path("var/lib/ha/files") }

func (r Root) forgetFileVersions() error { return files.ForgetVersions(r.fileSets()) }

func (d *Daemon) openFiles() {
	d.files = files.NewFeature(files.Host{
		Daemon: d, Node: d.settings.Node, Root: strings.TrimSuffix(d.root.path(), "/"), Dir: d.root.fileSets(), Log: d.log,
		View: d.View, Announce: d.announce, MisleadingChecks: d.forecaster.MisleadingChecks,
		Runtime: func() *files.Runtime {
			l := d.coreRun.Load()
			if l == nil {
				return nil
			}
			return &files.Runtime{Systemd: l.runner.Systemd(), ReloadUnit: l.runner.ReloadUnit, Checks: l.serving.Checks(), Validator: l.serving}
		},
	})
}

// Files carries out 'ha files'.
func (d *Daemon) Files(ctx context.Context, by string, r client.FilesRequest, tell func(client.FilesUpdate)) error {
	return d.files.CarryOut(ctx, by, r, tell)
}

func (d *Daemon) openHealthPorts() {
	d.healthPorts = serving.NewHealthPorts(d, d, d.options.HealthSockets)
}

// serveHealthPorts keeps the configured ports open, and returns the function that ends that.
func (d *Daemon) serveHealthPorts() (stop func()) {
	release := d.healthPorts.Serve()
	return func() {
		if sockets := release(); d.restarts.Load() {
			d.healthSockets = sockets
		} else {
			sockets.Close()
		}
	}
}

// HealthSockets returns the sockets for the successor, once Run has ended for a restart.
func (d *Daemon) HealthSockets() healthport.Sockets { return d.healthSockets }
