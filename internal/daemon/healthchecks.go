package daemon

import (
	"context"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/spare"
	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/fitness"
)

// configuredChecks are the checks that this node runs, as of one configuration and moment.
type configuredChecks struct {
	revision uint64
	at       time.Time
	checks   map[string]cluster.NodeChecks
}

// newSupervisor connects the health checks to the state and to the core.
func (l *life) newSupervisor() *check.Supervisor {
	node := l.d.settings.Node
	// The operations of an earlier daemon resume before the stored state is applied.
	loaded := sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), tellTime)
		defer cancel()
		l.awaitApplied(ctx, 0)
	})
	return check.New(check.Options{
		Prober: check.Prober{Reachable: l.storageReachable},
		Checks: func() map[string]cluster.NodeChecks {
			loaded()
			return l.checksNow()
		},
		Reported: func(id string) cluster.Finding {
			if state, _ := l.d.State(); state.Member(node) != nil && state.Member(node).Incarnation.Boot == l.d.boot {
				return state.Finding(state.Member(node), id)
			}
			return cluster.Finding{}
		},
		Vacated: func(id string) bool {
			state, _ := l.d.State()
			lost := l.quorumLost.Load()
			// A change of the leader or a restart of the daemon is over sooner.
			return state.Vacates(node, id) || lost != nil && time.Since(*lost) > state.Lease()
		},
		Decide:  l.decideRecovery,
		Notices: func(n event.ResourceNotice) { l.post(n) },
		Changed: l.noteFinding,
		Log:     l.d.log,
	})
}

// checksNow evaluates the configuration when it has changed, and now and then for its time rules.
func (l *life) checksNow() map[string]cluster.NodeChecks {
	state, _ := l.d.State()
	c := l.configured.Load()
	if c == nil || c.revision != state.Revision || time.Since(c.at) > tellPause {
		c = &configuredChecks{state.Revision, time.Now(), state.ChecksOn(cluster.Incarnation{Node: l.d.settings.Node, Boot: l.d.boot}, time.Now())}
		l.configured.Store(c)
	}
	return c.checks
}

// health returns that of the worst part of a resource, group or clone on this node.
func (l *life) health(id string) plugin.Health {
	state, local := l.d.State()
	parts, health := []string{id}, plugin.Healthy
	v := state.Agreed().ServiceOf(id)
	if v != nil && v.ID == id {
		parts = v.Parts
	}
	if local.CanCommit() && l.isUnreachable(state, v) {
		health = plugin.Unhealthy
	}
	for _, part := range parts {
		health = min(health, l.checks.Health(part))
	}
	return health
}

// ownFitness has the services whose clients should avoid this node in one state, by its peers'
// probes and their versions of its files.
type ownFitness struct {
	state       *cluster.State
	unreachable map[*cluster.Service]bool
}

// isUnreachable is the part of this node's fitness that only its peers know. VRRP and the balancer
// get the rest, its checks and its gateway, without the delay of a commit, and without quorum.
func (l *life) isUnreachable(state *cluster.State, v *cluster.Service) bool {
	f := l.fitness.Load()
	if f == nil || f.state != state {
		f = &ownFitness{state, map[*cluster.Service]bool{}}
		table := fitness.In(state)
		for _, v := range state.Agreed().Services() {
			if table.Diversion(v, l.d.settings.Node) != "" {
				f.unreachable[v] = true
			}
		}
		l.fitness.Store(f)
	}
	return f.unreachable[v]
}

// noteFinding has what this node has found reported at once.
func (l *life) noteFinding() {
	l.d.view.set(func() {}) // without quorum no commit would wake those who watch the status
	wake(l.found)
}

// wake signals a loop without waiting for it.
func wake(loop chan<- struct{}) {
	select {
	case loop <- struct{}{}:
	default:
	}
}

// followChecks applies each new configuration to the checks, and notes when quorum ends.
func (l *life) followChecks() {
	var revision uint64
	for {
		changed := l.d.Changed()
		state, local := l.d.State()
		if local.Quorate {
			l.quorumLost.Store(nil)
		} else {
			l.quorumLost.CompareAndSwap(nil, new(time.Now()))
		}
		if state.Revision != revision {
			revision = state.Revision
			l.checks.Refresh()
			l.noteFinding()
		}
		select {
		case <-l.ended:
			return
		case <-changed:
		}
	}
}

// reportFindings keeps this node's findings, validations, lost gateways and balancers in the replicated state.
func (l *life) reportFindings() {
	ctx, cancel := l.context()
	defer cancel()
	var seen *cluster.State
	var inspected *spare.Findings
	var configured map[string]check.Validation
	for {
		select {
		case <-l.ended:
			return
		case <-l.found:
		case <-cadence.Next(tellPause):
			l.checks.Refresh()
		}
		state, local := l.d.State()
		if found := l.spare.Load(); state != seen || found != inspected {
			seen, inspected, configured = state, found, l.validations(state)
			l.episodes.Store(new(l.episodes.Load().Next(state, time.Now())))
		}
		l.validator.Keep(configured)
		m := state.Member(local.Node)
		// Before its report a restarted daemon has not found its resources.
		if !local.CanCommit() || m == nil || m.Incarnation != local.Incarnation || !m.Reported || state.FormatInUse() < cluster.FormatChecks {
			continue
		}
		l.cleanUpClaims(m)
		commands := slices.Concat(m.SetFindings(l.checks.Findings()), l.validationChanges(m), l.claimChanges(state, m), l.balancing.commands(m), m.SetFiles(l.d.files.Reports(state)))
		if lost := l.lostGateways.Load(); lost != nil {
			commands = append(commands, m.SetLostGateways(*lost)...)
		}
		if len(commands) > 0 {
			limited, done := context.WithTimeout(ctx, tellTime)
			if l.d.Request(limited, event.Request{Commands: commands}).Err == nil {
				l.awaitApplied(limited, state.Index)
				l.noteFinding() // it may have changed back meanwhile
			}
			done()
		}
	}
}

// awaitApplied waits until the state is newer than index.
func (l *life) awaitApplied(ctx context.Context, index uint64) {
	for ctx.Err() == nil {
		changed := l.d.Changed()
		if state, _ := l.d.State(); state.Index > index {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		case <-l.ended:
			return
		}
	}
}

// withOwnFindings adds what this node has found and cannot commit.
func (d *Daemon) withOwnFindings(state *cluster.State, local *event.Local) *cluster.State {
	if l := d.life.Load(); l != nil && !local.CanCommit() {
		return l.withOwnClaims(state, local).WithFindings(local.Node, l.checks.Findings())
	}
	return state
}
