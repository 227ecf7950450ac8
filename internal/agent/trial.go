package agent

import (
	"context"
	"sync"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
)

// trialTime bounds the trials of new health checks, all together.
const trialTime = 5 * time.Second

// tryChecks reports the new health checks that cannot run here, or that fail on an active resource.
func (r *Runner) tryChecks(ctx context.Context, uses []cluster.AgentUse) (problems []cluster.AgentProblem) {
	ctx, cancel := context.WithTimeout(ctx, trialTime)
	defer cancel()
	found := make([][]cluster.AgentProblem, len(uses))
	var trials sync.WaitGroup
	for i, use := range uses {
		if len(use.Checks) > 0 {
			trials.Go(func() { found[i] = r.tryChecksOf(ctx, use) })
		}
	}
	trials.Wait()
	for _, some := range found {
		problems = append(problems, some...)
	}
	return problems
}

func (r *Runner) tryChecksOf(ctx context.Context, use cluster.AgentUse) (problems []cluster.AgentProblem) {
	var active, promoted bool
	if use.Try && r.o.Checks != nil {
		if active, promoted = r.o.Checks.Runs(use.Resource); !active {
			stop, _ := r.Stray(ctx, use) // it is about to be adopted
			active = stop != ""
		}
	}
	for _, c := range use.Checks {
		p := cluster.AgentProblem{Resource: use.Resource, Remark: true}
		if !active || !c.AppliesTo(promoted) {
			if err := check.Lacks(c); err != nil {
				p.Text, p.Hint = "a check cannot run: "+err.Error(), "install that, unless a resource provides it"
			}
		} else if reason := check.Try(ctx, c); reason != "" && c.Restarts() {
			p.Text, p.Remark, p.Unsafe = "a new check fails, and would restart it: "+reason, false, true
			p.Hint = `correct the check or the service; on_fail = "withdraw" restarts nothing`
		} else if reason != "" {
			p.Text = "a new check fails: " + reason
		}
		if p.Text != "" {
			problems = append(problems, p)
		}
	}
	return problems
}
