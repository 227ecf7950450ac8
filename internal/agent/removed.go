package agent

import (
	"errors"
	"io/fs"
	"reflect"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A package removal can take away the agent of a running resource. That is no evidence about the
// service, and a recovery could only fail. So monitors repeat the agent's last answer, and a stop
// fails in a way that blocks the resource (SAFETY.md#mistakes).

// withoutAgent returns the result of an operation whose agent cannot be executed.
func (r *Runner) withoutAgent(op event.Operation, rec *record, cause error) event.Result {
	result := notInstalled(cause)
	active, known := r.active.Get(op.Name)
	wasRemoved := known && active.Operation.Agent == op.Agent && errors.Is(cause, fs.ErrNotExist)
	if !wasRemoved || rec.Test || op.Action == "start" {
		return result
	}
	r.missingAgents.Store(op.Name, cause.Error())
	if op.Action == "monitor" && active.Answer != nil {
		return event.Result{Code: *active.Answer}
	}
	result.Reason = cluster.AgentRemoved + result.Reason
	return result
}

// noteAnswer records what a monitor would answer after a result, if that shows the resource's state.
func (r *Runner) noteAnswer(op event.Operation, result event.Result) {
	active, known := r.active.Get(op.Name)
	if !known || result.Status != cluster.StatusDone || op.Agent.IsBuiltin() {
		return
	}
	code := result.Code
	switch op.Action {
	case "monitor", "start", "demote", "migrate_from":
	case "promote":
		if code == cluster.CodeOK {
			code = cluster.CodePromoted
		}
	default:
		return
	}
	var answer *int
	switch code {
	case cluster.CodeOK, cluster.CodeDegraded, cluster.CodePromoted, cluster.CodeDegradedPromoted:
		answer = &code
	}
	if !reflect.DeepEqual(answer, active.Answer) {
		r.amend(op, func(rec *record) { rec.Answer = answer })
	}
}
