package model

import (
	"iter"
	"maps"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// EvaluateOperations fills r.ops (SCHEDULER.md 6).
func (rn *Run) EvaluateOperations(r *Resource) {
	if len(r.Config.Operations) == 0 {
		return
	}
	r.Ops = make([]*Operation, 0, len(r.Config.Operations))
	for i := range r.Config.Operations {
		c := rn.resolveOperation(&r.Config.Operations[i])
		if c == nil || c.Name == "" {
			continue
		}
		op := rn.evaluateOperation(r, c.Name, settings.Milliseconds(c.Interval), c, nil)
		for _, other := range r.Ops {
			if op.Interval != 0 && other.Name == op.Name && other.Interval == op.Interval {
				op.Duplicate, other.Duplicate = true, true
			}
		}
		r.Ops = append(r.Ops, op)
	}
}

// evaluateOperation merges the properties of an operation, strongest first:
// those of the element, of its blocks, and the defaults. c is nil for an
// operation that is not configured. Rules see the attributes of n, and with nil
// every attribute as unset.
func (rn *Run) evaluateOperation(r *Resource, name string, interval int64, c *cluster.Operation, n *Node) *Operation {
	op := &Operation{Name: name, Interval: interval, config: c, own: settings.ReadOperation(nil, nil)}
	op.Varies = rn.Eval.Ruled(rn.Config.OperationDefaults) || c != nil && rn.Eval.Ruled(c.Meta)
	ctx := rn.context(r, n)
	ctx.Operation, ctx.Interval = name, interval
	if c != nil {
		op.id = c.ID
	}
	if len(rn.Config.OperationDefaults) > 0 || c != nil && len(c.Meta) > 0 {
		op.merged = map[string]string{}
		if c != nil {
			for _, p := range c.Attrs {
				op.merged[p.Name] = p.Value
			}
			rn.Eval.Merge(c.Meta, ctx, op.merged)
		}
		rn.Eval.Merge(rn.Config.OperationDefaults, ctx, op.merged)
	}
	var own []cluster.NVPair
	if c != nil {
		own = c.Attrs
		op.own = settings.ReadOperation(own, nil)
	}
	op.Operation = settings.ReadOperation(own, op.merged)
	return op
}

// Properties yields the names and values of all that is said of op, in no order but
// that the last value of a name counts.
func (op *Operation) Properties() iter.Seq2[string, string] {
	if op.merged != nil {
		return maps.All(op.merged)
	}
	return func(yield func(name, value string) bool) {
		if op.config == nil {
			return
		}
		for _, p := range op.config.Attrs {
			if !yield(p.Name, p.Value) {
				return
			}
		}
	}
}

// ConfiguredOperation finds an operation by name and interval (ms); nil if it
// is not configured, or disabled and not wanted. Migrations fall back on an
// operation called "migrate".
func (r *Resource) ConfiguredOperation(name string, interval int64, disabledToo bool) *Operation {
	for _, op := range r.Ops {
		if op.Name == name && op.Interval == interval && (op.Enabled || disabledToo) {
			return op
		}
	}
	if name == TaskMigrateTo || name == TaskMigrateFrom {
		return r.ConfiguredOperation("migrate", 0, disabledToo)
	}
	return nil
}

// Operation returns the configured operation as it is on n (nil: wherever),
// disabled or not, or for one that is not configured what the defaults say of it;
// never nil.
func (rn *Run) Operation(r *Resource, task string, interval int64, n *Node) *Operation {
	op := r.ConfiguredOperation(task, interval, true)
	if op == nil {
		op = rn.unconfiguredOperation(r, task, interval)
	}
	if !op.Varies || n == nil {
		return op
	}
	on := op.onNode[n]
	if on == nil {
		on = rn.evaluateOperation(r, op.Name, op.Interval, op.config, n)
		if op.onNode == nil {
			op.onNode = map[*Node]*Operation{}
		}
		op.onNode[n] = on
	}
	return on
}

// unconfiguredOperation is what the defaults say of an operation.
func (rn *Run) unconfiguredOperation(r *Resource, task string, interval int64) *Operation {
	key := opKey{task, interval, r.Agent}
	op := rn.defaultOps[key]
	if op == nil {
		op = rn.evaluateOperation(r, task, interval, nil, nil)
		if rn.defaultOps == nil {
			rn.defaultOps = map[opKey]*Operation{}
		}
		rn.defaultOps[key] = op
	}
	return op
}

// opKey is all that op_defaults can tell operations apart by.
type opKey struct {
	task     string
	interval int64
	agent    cluster.Agent
}

// Timeout is how long an operation may take on n, in ms.
func (rn *Run) Timeout(r *Resource, task string, interval int64, n *Node) int64 {
	return rn.timeLimit(r, task, interval, n).Milliseconds()
}

func (rn *Run) timeLimit(r *Resource, task string, interval int64, n *Node) time.Duration {
	probe := task == TaskMonitor && interval == 0
	if r.IsFence && (probe || task == TaskStart) {
		if t, set := settings.FenceActionTimeout(rn.Params(r, n), TaskMonitor); set {
			return t
		}
	}
	op := rn.Operation(r, task, interval, n)
	if probe && !op.ownTimeout() {
		if m := r.mostFrequentMonitor(); m != nil && m.own.Timeout >= 0 {
			return m.own.Timeout
		}
	}
	switch {
	case rn.TimedByUnit(r, task, interval, n):
		return cluster.MaxUnitTimeout
	case op.Timeout < 0:
		return cluster.DefaultTimeout(r.Agent, task)
	}
	return op.Timeout
}

// TimedByUnit reports whether the node derives the timeout of an operation from its systemd unit.
func (rn *Run) TimedByUnit(r *Resource, task string, interval int64, n *Node) bool {
	return rn.Config.DefaultsToUnitTimeout(r.Agent, task) && rn.Operation(r, task, interval, n).Timeout < 0
}

// ownTimeout tells whether the operation itself, not a default, sets a timeout.
func (op *Operation) ownTimeout() bool {
	return op.own.Timeout >= 0 || op.config != nil && settings.Says(op.config.Meta, settings.Timeout.Name)
}

// mostFrequentMonitor is the enabled recurring monitor with the shortest
// interval, or nil.
func (r *Resource) mostFrequentMonitor() *Operation {
	var best *Operation
	for _, op := range r.Ops {
		if op.Name == TaskMonitor && op.Interval > 0 && op.Enabled && op.config != nil && (best == nil || op.Interval < best.Interval) {
			best = op
		}
	}
	return best
}

// OnFail is what to do when an operation fails on n, and the role after that
// (SCHEDULER.md 6).
func (rn *Run) OnFail(r *Resource, task string, interval int64, n *Node) (OnFail, settings.Role) {
	policy := rn.failurePolicy(r, task, interval, n)
	after := settings.RoleStarted
	switch {
	case policy == FailStop, policy == FailResetRemote && r.Reconnect > 0:
		after = settings.RoleStopped
	case task == TaskPromote:
		after = settings.RoleUnpromoted
	}
	return policy, after
}

func (rn *Run) failurePolicy(r *Resource, task string, interval int64, n *Node) OnFail {
	op := rn.Operation(r, task, interval, n)
	said := op.OnFail
	if said == "" && task == TaskDemote {
		for _, m := range r.Ops {
			if m.Name == TaskMonitor && m.Interval > 0 && m.Enabled && m.Role == settings.RolePromoted && m.config != nil {
				if m.own.OnFail != "" && m.own.OnFail != settings.FailDemote {
					said = m.own.OnFail
					break
				}
			}
		}
	}
	if r.IsConnection && !r.Managed && r.Container == nil && task != TaskStart && !(task == TaskMonitor && interval == 0) {
		return FailStop // whatever is configured
	}
	isStop := task == TaskStop
	switch said {
	case settings.FailIgnore:
		return FailIgnore
	case settings.FailRestart:
		return FailRestart
	case settings.FailMigrate:
		return FailMigrate
	case settings.FailBlock:
		return FailBlock
	case settings.FailStop:
		if !isStop {
			return FailStop
		}
	case settings.FailStandby:
		if !isStop {
			return FailStandby
		}
	case settings.FailFence:
		if rn.Options.Fencing {
			return FailFence
		}
		return FailStop // even for a stop, which could not say so itself
	case settings.FailDemote:
		if task == TaskPromote || (task == TaskMonitor && interval > 0 && op.Role == settings.RolePromoted) {
			return FailDemote
		}
	case settings.FailRestartContainer:
		if r.Container != nil {
			return FailRestartContainer
		}
	}
	return rn.defaultFailurePolicy(r, task, interval)
}

func (rn *Run) defaultFailurePolicy(r *Resource, task string, interval int64) OnFail {
	probe := task == TaskMonitor && interval == 0
	switch {
	case r.Container != nil:
		return FailRestartContainer
	case r.IsConnection && task != TaskStart && !probe:
		if r.Managed {
			return FailResetRemote
		}
		return FailStop
	case task == TaskStop && rn.Options.Fencing:
		return FailFence
	case task == TaskStop:
		return FailBlock
	}
	return FailRestart
}

// resolveOperation follows an operation that stands for another.
func (rn *Run) resolveOperation(op *cluster.Operation) *cluster.Operation {
	if op == nil || op.Ref == "" {
		return op
	}
	return rn.References().Operation(op)
}
