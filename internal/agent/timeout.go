package agent

import (
	"context"
	"slices"
	"time"

	"linuxha/internal/agent/lsb"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/fitness"
)

// lastStartTime is how long a unit may take to pass its checks if no other node could take over. A
// timeout would then only repeat a slow start, such as a database's crash recovery, from its beginning.
const lastStartTime = 30 * time.Minute

// unitPatience is how long systemd may take to report the timeouts of a unit.
const unitPatience = 90 * time.Second

// timeoutOf returns the least time that op gets, and whether the unit's own timeouts extend it.
func (r *Runner) timeoutOf(op event.Operation) (least time.Duration, byUnit bool) {
	marked := slices.Contains(op.Meta, cluster.UnitTimeout)
	if least = op.Timeout; least <= 0 || marked {
		least = defaultTimeout
	}
	// A stop that no leader planned (without quorum, for example) has inherited the timeout
	// of another action.
	unplanned := op.TransitionKey == ""
	if unplanned && op.Action == "stop" && op.Agent == cluster.VMAgent {
		least = builtin.ParseVMParams(op.Params).ShutdownTimeout + cluster.VMPowerOffTime
	}
	return least, r.mayBeUnit(op.Agent) && (op.Action == "start" && marked || op.Action == "stop" && (marked || unplanned))
}

// performer carries out an operation.
type performer func(context.Context, event.Operation, *record) event.Result

// performerOf returns what carries out an operation that has some time left, and the limit of its
// context. That limit is longer if the performer enforces a timeout of its own.
func (r *Runner) performerOf(op event.Operation, byUnit bool, left time.Duration) (time.Duration, performer) {
	switch {
	case byUnit:
		return max(left, cluster.MaxUnitTimeout), r.performByUnit
	case builtin.IsUnmount(op.Agent, op.Action) && r.isPlanned(op) && !r.isRecovery(op.Resource):
		return builtin.LongestRun(op.Agent, op.Action, left), r.performWhileWriting
	}
	return left, r.perform
}

// mayBeUnit reports whether systemd is asked for an agent. For service:NAME an init script
// comes first, as in Pacemaker.
func (r *Runner) mayBeUnit(agent cluster.Agent) bool {
	if agent.Class != "service" {
		return agent.Class == "systemd"
	}
	_, err := lsb.Path(r.o.InitDir, agent)
	return err != nil
}

// Unit returns the systemd unit that an agent stands for on this node, or "".
func (r *Runner) Unit(agent cluster.Agent) string {
	if !r.mayBeUnit(agent) {
		return ""
	}
	return systemd.Unit(agent.Type)
}

// UnitTimeout returns op's timeout, extended to what systemd allows the unit for a start or stop.
func (r *Runner) UnitTimeout(ctx context.Context, op event.Operation) time.Duration {
	if !r.mayBeUnit(op.Agent) {
		return op.Timeout
	}
	ctx, cancel := context.WithTimeout(ctx, unitPatience)
	defer cancel()
	timeouts, _ := r.systemd.Timeouts(ctx, op.Agent.Type) // the operation meets the same error, and reports it
	return max(op.Timeout, timeouts[op.Action].Default)
}

// performByUnit is perform within the unit's own timeout.
func (r *Runner) performByUnit(ctx context.Context, op event.Operation, rec *record) event.Result {
	op.Timeout = r.UnitTimeout(ctx, op)
	wasExtended := rec.Deadline == rec.Begun+lastStartTime // by the previous daemon; this one has no state yet
	if op.Action == "start" && (wasExtended || r.isLastResort(op)) {
		var cancel context.CancelCauseFunc
		ctx, cancel = context.WithCancelCause(ctx)
		defer cancel(nil)
		go r.yieldToFitNode(ctx, op, cancel)
		op.Timeout = max(op.Timeout, lastStartTime)
	}
	r.setDeadline(rec, rec.Begun+op.Timeout)
	ctx, cancel := context.WithTimeoutCause(ctx, rec.Deadline-bootClock(), errTimeout)
	defer cancel()
	return r.perform(ctx, op, rec)
}

// setDeadline also records the deadline for the next daemon.
func (r *Runner) setDeadline(rec *record, deadline time.Duration) {
	rec.Deadline = deadline
	if err := r.records.Put(rec.Operation.ID, *rec); err != nil {
		r.o.Log.Error("cannot record the timeout of an operation; a restarted daemon would not wait for it that long", "resource", rec.Operation.Name, "error", err)
	}
}

func (r *Runner) isLastResort(op event.Operation) bool {
	return r.o.Daemon != nil && fitness.In(r.host.State()).IsLastResort(op.Resource, r.o.Node)
}

// yieldToFitNode ends a start that has exceeded its usual timeout as soon as another node could take over.
func (r *Runner) yieldToFitNode(ctx context.Context, op event.Operation, cancel context.CancelCauseFunc) {
	for pause := op.Timeout; cadence.Sleep(ctx, pause); pause = time.Second {
		if !r.isLastResort(op) {
			cancel(errTimeout)
		}
	}
}
