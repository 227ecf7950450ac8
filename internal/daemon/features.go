package daemon

import (
	"context"
	"errors"

	"linuxha/client"
	"linuxha/internal/agent/container"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/postgres"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/stream"
)

// This file lists the features and connects them to each other. No other file of the package imports one.

// featureProtocols are those of the features' servers. The listener offers them from the start and
// between two cores, because a peer takes a missing protocol for an older version.
var featureProtocols = []string{stream.ProtocolMigrate}

// features returns those that run with this life's core, in the order of their reports.
func (l *life) features() []plugin.Feature {
	return l.runner.Features()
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
