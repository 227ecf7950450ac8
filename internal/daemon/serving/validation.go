package serving

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/policy/fitness"
)

// validateWait is how long a request or a recovery waits for validate. After that, the former result stands.
const validateWait = 5 * time.Second

// Validations returns the validate commands of the resources that this node may run.
func (sv *Serving) Validations(s *cluster.State) map[string]check.Validation {
	node, inspected := sv.Node, sv.Spares()
	m, all := s.Member(node), map[string]check.Validation{}
	if m == nil || s.IsWitness(m) {
		return nil
	}
	for id, command := range s.Config.Validations() {
		if slices.ContainsFunc(cluster.PathTo(s.Config.Resources, id), func(r *cluster.Resource) bool { return s.Config.Bans(r.ID, node) }) {
			continue
		}
		v := check.Validation{Command: command, Failures: m.FailCount(cluster.Counter{Instance: id, Operation: "start"})}
		if !m.MayRun(id) {
			v.Excluded = inspected != nil && slices.Contains(inspected.Excluded, id)
			providers, addresses := config.Prerequisites(&s.Config, id)
			v.Lacks = cmp.Or(slices.DeleteFunc(providers, m.MayRun)...)
			for _, ip := range slices.DeleteFunc(addresses, m.MayRun) {
				address, _, _ := strings.Cut(s.Config.Param(s.Config.FindResource(ip), "address"), "/")
				v.Addresses += address + " "
			}
		}
		all[id] = v
	}
	return all
}

// validationChanges returns the commands that report this node's results. A restarted daemon
// leaves the former result until it has its own.
func (sv *Serving) validationChanges(m *cluster.Member) []cluster.Command {
	results := sv.validator.Results()
	for id, r := range results {
		if results[id] = cmp.Or(r, m.Validation(id)); results[id].State == "" {
			delete(results, id)
		}
	}
	return m.SetValidations(results)
}

// Validating has the commands repeated whose results are older than since. It reports whether one is
// still running, or its result is not yet in the state.
func (sv *Serving) Validating(self *cluster.Member, since time.Time) bool {
	return !sv.validator.Refresh(since) || len(sv.validationChanges(self)) > 0
}

// validate runs the commands of some resources now.
func (sv *Serving) validate(ctx context.Context, ids ...string) {
	ctx, cancel := context.WithTimeout(ctx, validateWait)
	defer cancel()
	state, _ := sv.Daemon.State()
	asked := time.Now()
	sv.validator.Keep(sv.Validations(state))
	var running sync.WaitGroup
	for _, id := range ids {
		running.Go(func() { sv.validator.Renew(ctx, id, asked) })
	}
	running.Wait()
}

// NoteValidation takes the result of a validate command that has run outside of the routine. If that
// differs from the known one, the routine runs now, or the status would lag by minutes.
func (sv *Serving) NoteValidation(ctx context.Context, id string, result cluster.Validation) {
	if result != sv.validator.Results()[id] {
		sv.validate(ctx, id)
	}
}

// ValidateAndReport returns the index of a state that has the new results.
func (sv *Serving) ValidateAndReport(ctx context.Context, uses []cluster.AgentUse) (index uint64) {
	var ids []string
	for _, use := range uses {
		ids = append(ids, use.Resource)
	}
	sv.validate(ctx, ids...)
	for {
		state, local := sv.Daemon.State()
		if m := state.Member(local.Node); m == nil || !local.CanCommit() || ctx.Err() != nil || sv.life.Err() != nil || len(sv.validationChanges(m)) == 0 {
			return state.Index
		}
		sv.Daemon.AwaitApplied(ctx, state.Index)
	}
}

// decideRecovery runs validate before it allows a restart: here, and if it fails, on the other nodes.
func (sv *Serving) decideRecovery(ctx context.Context, f fitness.Failure) fitness.Decision {
	invalid := func() bool { return sv.validator.Results()[f.Resource].State == cluster.ValidationFailed }
	decide := func() fitness.Decision {
		state, local := sv.Daemon.State()
		if v := state.Agreed().ServiceOf(f.Resource); v != nil && !f.Starting && slices.ContainsFunc(v.Parts, sv.runner.Systemd().DisturbedByUpgrade) {
			return fitness.Decision{Leave: "a package is being upgraded"}
		}
		if !f.Starting && sv.runner.Projects().IsMending(f.Resource) {
			return fitness.Decision{Leave: "one of its containers is being restarted or updated"}
		}
		return fitness.DecideRecovery(fitness.Situation{
			Failure: f, State: state, Now: time.Now(), Node: local.Node, Quorate: local.Quorate, Unwritable: local.Unwritable, Invalid: invalid(), Episodes: sv.episodes.Load().Next(state, time.Now()),
			Reprieve: sv.comparing.reprieve(f),
			DiskFull: sv.runner.Storage().IsFull(context.WithoutCancel(ctx), f.Resource), // that of a start has ended
			Holders:  func(address string) []string { return sv.Cluster.View().Holders(address) },
		})
	}
	if d := decide(); d.Leave != "" {
		return d
	}
	if sv.validate(ctx, f.Resource); invalid() {
		forecast.Validate(ctx, sv.Cluster, f.Resource)
	}
	return decide()
}
