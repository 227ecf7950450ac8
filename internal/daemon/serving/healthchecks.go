package serving

import (
	"context"
	"net/netip"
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
func (sv *Serving) newSupervisor() *check.Supervisor {
	node := sv.Node
	// The operations of an earlier daemon resume before the stored state is applied.
	loaded := sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), plugin.CommitTime)
		defer cancel()
		sv.Daemon.AwaitApplied(ctx, 0)
	})
	return check.New(check.Options{
		Prober: check.Prober{Reachable: sv.storageReachable},
		Checks: func() map[string]cluster.NodeChecks {
			loaded()
			return sv.checksNow()
		},
		Reported: func(id, key string) cluster.Finding {
			if state, _ := sv.Daemon.State(); state.Member(node) != nil && state.Member(node).Incarnation.Boot == sv.Boot {
				return cluster.CheckFinding(state, state.Member(node), id, key)
			}
			return cluster.Finding{}
		},
		FailsEverywhere: func(id, key string) bool {
			state, local := sv.Daemon.State()
			return local.CanCommit() && fitness.FailsEverywhere(state, node, id, key)
		},
		NeedsLaterMember: func(id string, symptom traffic.Symptom) bool {
			state, _ := sv.Daemon.State()
			return coverage.NeedsLaterMember(&state.Config, id, symptom)
		},
		Vacated: func(id string) bool {
			state, _ := sv.Daemon.State()
			lost := sv.quorumLost.Load()
			// A change of the leader or a restart of the daemon is over sooner.
			return state.Vacates(node, id) || lost != nil && time.Since(*lost) > state.Lease()
		},
		StalledVolume: func(ctx context.Context, id string) string {
			return sv.runner.Volumes().StalledBelow(ctx, id)
		},
		YieldResyncs: func(ctx context.Context, id string) time.Time {
			return sv.runner.Volumes().YieldResyncs(ctx, id)
		},
		Forwarded: func(id string, address netip.AddrPort) netip.AddrPort {
			return sv.runner.Projects().Forwarded(id, address)
		},
		LastRestart: func(id string) time.Time { return sv.runner.Projects().LastRestart(id) },
		IsMending:   func(id string) bool { return sv.runner.Projects().IsMending(id) },
		HasClients:  func(id string) bool { return (*sv.withClients.Load())[id] },
		Decide:      sv.decideRecovery,
		Notices:     func(n event.ResourceNotice) { sv.Daemon.Notify(n) },
		Changed:     sv.noteFinding,
		Compare:     sv.comparing.askSoon,
		Log:         sv.Log,
	})
}

// checksNow evaluates the configuration when it or a rollout has changed, and now and then for its time rules.
func (sv *Serving) checksNow() map[string]cluster.NodeChecks {
	state, _ := sv.Daemon.State()
	c := sv.configured.Load()
	if c == nil || c.state.Revision != state.Revision || !cluster.SameRestarts(c.state, state) || time.Since(c.at) > plugin.ReportPause {
		c = &configuredChecks{state, time.Now(), state.ChecksOn(cluster.Incarnation{Node: sv.Node, Boot: sv.Boot}, time.Now())}
		sv.configured.Store(c)
	}
	return c.checks
}

// Health returns that of the worst part of a resource, group or clone on this node.
func (sv *Serving) Health(id string) plugin.Health {
	state, _ := sv.Daemon.State()
	parts, health := []string{id}, plugin.Healthy
	v := state.Agreed().ServiceOf(id)
	if v != nil && v.ID == id {
		parts = v.Parts
	}
	for _, part := range parts {
		health = min(health, sv.checks.Health(part))
	}
	return health
}

// followChecks applies each new configuration to the checks, notes when quorum ends, and wakes
// the collectors when the state calls for it.
func (sv *Serving) followChecks(ctx context.Context) {
	var revision, index uint64
	var couldReport bool
	for {
		changed := sv.Daemon.Changed()
		state, local := sv.Daemon.State()
		if local.Quorate {
			sv.quorumLost.Store(nil)
		} else {
			sv.quorumLost.CompareAndSwap(nil, new(time.Now()))
		}
		if state.Revision != revision {
			revision = state.Revision
			sv.checks.Refresh()
			sv.comparing.askSoon() // a service that fails may have a new address
			sv.noteFinding()
		}
		canReport := plugin.ReportingMember(state, local) != nil
		// An operation on a guest changes its condition, which the next plan needs.
		guestsMayDiffer := state.Index != index && len(state.Agreed().VMs()) > 0
		if canReport && (!couldReport || guestsMayDiffer) {
			sv.Daemon.Wake(plugin.Reports)
		}
		couldReport, index = canReport, state.Index
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}
