package agent

import (
	"context"
	"fmt"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/said"
	"linuxha/internal/core/event"
	"linuxha/internal/view/redact"
)

// replicaTimeout bounds a ReplicaCall. Orders that take longer run as jobs.
const replicaTimeout = 30 * time.Second

// Replicate starts a call and returns; the answer comes by Options.Inspected. Nothing is recorded,
// because a restarted daemon derives the next order from a new inspection.
func (r *Runner) Replicate(call event.ReplicaCall) {
	ctx, ok := r.begin(call.ID, replicaTimeout)
	if !ok {
		return
	}
	go func() {
		defer r.working.Done()
		answer := r.replicate(ctx, call)
		r.mu.Lock()
		cancel, closed := r.running[call.ID], r.closed
		delete(r.running, call.ID)
		r.mu.Unlock()
		if cancel(nil); !closed {
			r.o.Inspected(answer)
		}
	}()
}

func (r *Runner) replicate(ctx context.Context, call event.ReplicaCall) event.ReplicaInspected {
	answer, op := event.ReplicaInspected{ID: call.ID}, call.Operation
	agent, ok := r.builtins[op.Agent].(plugin.Replicator)
	if !ok {
		answer.Error = fmt.Sprintf("the agent %s does not replicate", op.Agent)
		return answer
	}
	params, err := plugin.ResolveParams(op)
	if err != nil {
		answer.Error = err.Error()
		return answer
	}
	secrets := said.Secrets(op.Params, params)
	text := func(err error) string { return said.Why(redact.Values(secrets, said.Plain(err.Error())), "") }
	op.Params = params
	if call.Order != nil {
		if err := agent.Execute(ctx, op, *call.Order); err != nil {
			answer.OrderError = text(err)
		}
	}
	if answer.Report, err = agent.Inspect(ctx, op); err != nil {
		answer.Error = text(err)
	}
	return answer
}
