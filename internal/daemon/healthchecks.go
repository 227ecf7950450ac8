package daemon

import (
	"context"
	"sync"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/traffic"
	"linuxha/internal/view/coverage"
)

// configuredChecks are the checks that this node runs, as of one configuration and moment.
type configuredChecks struct {
	state  *cluster.State
	at     time.Time
	checks map[string]cluster.NodeChecks
}

// newSupervisor connects the health checks to the state and to the core.
func (l *life) newSupervisor() *check.Supervisor {
	node := l.d.settings.Node
	// The operations of an earlier daemon resume before the stored state is applied.
	loaded := sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), plugin.CommitTime)
		defer cancel()
		l.node().AwaitApplied(ctx, 0)
	})
	return check.New(check.Options{
		Prober: check.Prober{Reachable: l.storageReachable},
		Checks: func() map[string]cluster.NodeChecks {
			loaded()
			return l.checksNow()
		},
		Reported: func(id, key string) cluster.Finding {
			if state, _ := l.d.State(); state.Member(node) != nil && state.Member(node).Incarnation.Boot == l.d.boot {
				return cluster.CheckFinding(state, state.Member(node), id, key)
			}
			return cluster.Finding{}
		},
		FailsEverywhere: func(id, key string) bool {
			state, local := l.d.State()
			return local.CanCommit() && fitness.FailsEverywhere(state, node, id, key)
		},
		NeedsLaterMember: func(id string, symptom traffic.Symptom) bool {
			state, _ := l.d.State()
			return coverage.NeedsLaterMember(&state.Config, id, symptom)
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
		Compare: func() { wake(l.comparing.askNow) },
		Log:     l.d.log,
	})
}

// checksNow evaluates the configuration when it or a rollout has changed, and now and then for its time rules.
func (l *life) checksNow() map[string]cluster.NodeChecks {
	state, _ := l.d.State()
	c := l.configured.Load()
	if c == nil || c.state.Revision != state.Revision || !cluster.SameRestarts(c.state, state) || time.Since(c.at) > plugin.ReportPause {
		c = &configuredChecks{state, time.Now(), state.ChecksOn(cluster.Incarnation{Node: l.d.settings.Node, Boot: l.d.boot}, time.Now())}
		l.configured.Store(c)
	}
	return c.checks
}

// health returns that of the worst part of a resource, group or clone on this node.
func (l *life) health(id string) plugin.Health {
	state, _ := l.d.State()
	parts, health := []string{id}, plugin.Healthy
	v := state.Agreed().ServiceOf(id)
	if v != nil && v.ID == id {
		parts = v.Parts
	}
	for _, part := range parts {
		health = min(health, l.checks.Health(part))
	}
	return health
}

// followChecks applies each new configuration to the checks, notes when quorum ends, and wakes
// publishReports when the state calls for it.
func (l *life) followChecks() {
	var revision, index uint64
	var couldReport bool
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
			wake(l.comparing.askNow) // a service that fails may have a new address
			l.noteFinding()
		}
		canReport := plugin.ReportingMember(state, local) != nil
		// An operation on a guest changes its condition, which the next plan needs.
		guestsMayDiffer := state.Index != index && len(state.Agreed().VMs()) > 0
		if canReport && (!couldReport || guestsMayDiffer) {
			wake(l.reportNow)
		}
		couldReport, index = canReport, state.Index
		select {
		case <-l.ended:
			return
		case <-changed:
		}
	}
}

// withOwnFindings adds what this node has found and cannot commit.
func (d *Daemon) withOwnFindings(state *cluster.State, local *event.Local) *cluster.State {
	if l := d.life.Load(); l != nil && !local.CanCommit() {
		return cluster.WithCheckReports(l.withOwnClaims(state, local), local.Node, l.comparing.reports())
	}
	return state
}

// noteFinding has what this node has found reported at once.
func (l *life) noteFinding() { l.node().Wake(plugin.StatusAndReports) }
