package agent

import (
	"context"
	"errors"
	"fmt"

	"linuxha/internal/agent/logtail"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/process"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// logReader is a built-in agent that keeps its own logs.
type logReader interface {
	ReadLog(event.Operation, logtail.Request) (logtail.Part, error)
}

// errNoLog is the end of the error for an agent that keeps no log.
var errNoLog = errors.New("has no log")

// ReadLog reads this node's log of a resource. use.Resource is the name that operations use. The first
// read ends with the output of the resource's failed check commands.
func (r *Runner) ReadLog(ctx context.Context, use cluster.AgentUse, q logtail.Request) (logtail.Part, error) {
	part, err := r.readOwnLog(ctx, use, q)
	if r.o.Checks == nil {
		return part, err
	}
	id := cluster.ConfiguredID(use.Resource)
	if errors.Is(err, errNoLog) && r.o.Checks.HasCommand(id) {
		part, err = logtail.Part{Source: "only the output of check commands that fail", Cursor: "checks"}, nil
	}
	if err == nil && q.After == "" {
		var output logtail.Part
		output.Fill(q, []byte(r.o.Checks.FailedOutput(id)), false)
		part.Lines = append(part.Lines, output.Lines...)
	}
	return part, err
}

func (r *Runner) readOwnLog(ctx context.Context, use cluster.AgentUse, q logtail.Request) (logtail.Part, error) {
	if rec, active := r.active.Get(use.Resource); active && len(rec.Operation.Params) > 0 { // rules may have chosen them
		use.Agent, use.Params = rec.Operation.Agent, rec.Operation.Params
	}
	if unit := r.Unit(use.Agent); unit != "" {
		return systemd.ReadJournal(ctx, unit, q)
	}
	if !builtin.CapabilitiesOf(use.Agent).Logs {
		return logtail.Part{}, fmt.Errorf("%s is not a systemd unit on this node, and %w", use.Agent, errNoLog)
	}
	// As for a stop, a secret that cannot be read does not matter.
	op, err := plugin.OperationOf(use, "stop")
	if err != nil {
		return logtail.Part{}, err
	}
	if own, ok := r.builtins[use.Agent].(logReader); ok {
		return own.ReadLog(op, q)
	}
	return r.builtins[builtin.Process.Agent].(*process.Agent).ReadLog(op, q)
}
