// Package workflow carries out this node's part in the operations that take several steps: its turn in a
// rolling reboot, and the observation of a drill. The steps are in the replicated state.
package workflow

import (
	"context"
	"log/slog"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/reboot"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/syn"
)

// Workflows is the feature, for one run of a core.
type Workflows struct {
	Daemon    plugin.Node
	Forecasts Forecasts
	Serving   Serving
	Node      string
	Host      reboot.Host
	Log       *slog.Logger
	// EndStandby ends this node's transient standby for the stateless services, which needs no quorum.
	EndStandby func(ctx context.Context, by string)
}

// Forecasts are what the daemon knows and predicts of the cluster.
type Forecasts interface {
	forecast.Source
	Warnings() []client.Warning
	Foresee(*cluster.State) (*cluster.Plan, error)
	Forecaster() *forecast.Forecaster
}

// Serving is what package serving knows of this node.
type Serving interface {
	// Validating reports whether the state lacks a result of validate that is newer than since.
	Validating(self *cluster.Member, since time.Time) bool
	// AwaitsVerify reports whether the verify command of a virtual IP has yet to run.
	AwaitsVerify(id string) bool
	// SourceFor returns the address from which this node probes an endpoint.
	SourceFor(*cluster.Endpoint) (syn.Source, error)
}

// Duties implements plugin.Feature. A shutdown must not wait for the task that has asked for the reboot.
func (w *Workflows) Duties() plugin.Duties {
	return plugin.Duties{Detached: []plugin.Task{w.observeDrills, w.takeRebootTurns}}
}
