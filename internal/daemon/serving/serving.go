// Package serving decides whether this node's instances serve, and steers clients to those that do. It
// connects the health checks, validate, the balancers, the claims of virtual IPs and the probes of
// gateways and ports to the state and to the other nodes. They are one package because each asks the others.
package serving

import (
	"context"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"time"

	"linuxha/internal/agent"
	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/spare"
	"linuxha/internal/driver/stream"
	"linuxha/internal/driver/survey"
	"linuxha/internal/driver/tickle"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/traffic"
	"linuxha/internal/view/status"
)

// Options are what the feature needs of the daemon.
type Options struct {
	Daemon  plugin.Node
	Cluster forecast.Source
	Node    string
	Boot    string
	RunDir  string
	Journal string       // the file for the statements that cannot be committed yet
	Links   []netip.Addr // this node's address on each link
	Log     *slog.Logger

	// View returns the status, with the findings that this node cannot commit.
	View func() *status.View
	// Spares returns the findings of the last inspection of spares, or nil before the first.
	Spares func() *spare.Findings
	// InOrder queues a call behind the operations that the core has ordered so far.
	InOrder func(func())
}

// Serving is the feature, for one run of a core.
type Serving struct {
	Options
	life         context.Context // ends with the core
	runner       *agent.Runner   // nil until Connect
	beforeProbes func(context.Context, *cluster.State)

	checks     *check.Supervisor
	configured atomic.Pointer[configuredChecks]
	quorumLost atomic.Pointer[time.Time] // nil while this node has quorum
	validator  *check.Validator
	episodes   atomic.Pointer[fitness.Episodes]
	refreshed  refreshed

	journal      *journal
	failedProbes failedProbes
	withClients  atomic.Pointer[map[string]bool] // the primitives whose clients this node receives

	comparing    *comparing
	balancing    *balancing
	tickler      *tickle.Tickler
	gateways     survey.Gateways
	holders      survey.Holders
	lostGateways atomic.Pointer[map[string]string] // those that other nodes reach, by target; nil at first
}

// Open returns the feature without its runner, because the runner's agents ask it for the health of
// resources as soon as they are opened. ctx ends with the core.
func Open(ctx context.Context, o Options) (*Serving, error) {
	sv := &Serving{Options: o, life: ctx, gateways: survey.Gateways{Log: o.Log}}
	sv.episodes.Store(&fitness.Episodes{})
	sv.withClients.Store(&map[string]bool{})
	sv.journal = &journal{daemon: o.Daemon, path: o.Journal, log: o.Log, noted: make(chan struct{}, 1)}
	sv.tickler = sv.newTickler()
	sv.comparing = &comparing{sv: sv, askNow: make(chan struct{}, 1)}
	sv.validator = check.NewValidator(sv.noteFinding, o.Log)
	sv.checks = sv.newSupervisor()
	if err := sv.openBalancing(); err != nil {
		return nil, err
	}
	return sv, nil
}

// Connect supplies what is opened after this feature, and must precede its tasks. Each round of probes
// begins with a call of beforeProbes.
func (sv *Serving) Connect(runner *agent.Runner, beforeProbes func(context.Context, *cluster.State)) {
	sv.runner = runner
	sv.beforeProbes = beforeProbes
}

// Duties implements plugin.Feature. The detached tasks wait for the network or the disk.
func (sv *Serving) Duties() plugin.Duties {
	return plugin.Duties{
		Tasks: []plugin.Task{sv.followChecks, sv.followClaims, sv.tickler.Run, sv.announceAfterSurvivors, sv.balancing.keep, sv.keepStating},
		Detached: []plugin.Task{
			sv.watchGateways, sv.watchHolders, sv.probePeers, sv.comparing.keepAsking, sv.journal.keep,
		},
		Refresh: sv.refresh,
		Collect: sv.reportChanges,
		Servers: map[string]plugin.Server{stream.ProtocolReach: sv.serveReach, stream.ProtocolClients: sv.serveClients},
	}
}

// Close must follow the runner's, or a start that waits for its checks would succeed.
func (sv *Serving) Close() {
	sv.balancing.Close()
	sv.checks.Close()
}

// Checks returns the supervisor of this node's health checks.
func (sv *Serving) Checks() *check.Supervisor { return sv.checks }

// Compare compares this node's instance of a service with the others, for the holder of a virtual IP.
func (sv *Serving) Compare(id, address string) traffic.Judgement {
	return sv.comparing.judge(id, address)
}

// Run passes an operation to the runner, after the clients of a balanced instance have left.
func (sv *Serving) Run(op event.Operation) { sv.balancing.run(op) }

// Ended takes the result of any operation.
func (sv *Serving) Ended(r event.Result) { sv.balancing.ended(r) }
