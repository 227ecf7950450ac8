package cluster

import (
	"slices"
	"time"

	"linuxha/internal/cluster/settings"
)

// Evaluation reads the options of a configuration as they are at one moment.
type Evaluation struct {
	config     *Config
	references *References
	eval       settings.Evaluator
}

// At returns the options as they are at the moment now.
func (c *Config) At(now time.Time) *Evaluation {
	e := &Evaluation{config: c, references: NewReferences(c)}
	e.eval = settings.Evaluator{Now: now, References: func() *settings.References { return &e.references.References }}
	return e
}

// Cluster evaluates the cluster options.
func (e *Evaluation) Cluster() settings.Cluster { return e.eval.Cluster(e.config.Options) }

// Conditional tells whether a block counts under a condition only.
func (e *Evaluation) Conditional(set *AttrSet) bool { return e.eval.Conditional(set) }

// Resource evaluates the meta-attributes of the last resource of a path, which begins at
// the top.
func (e *Evaluation) Resource(path []*Resource) *settings.Resource {
	blocks := make([][]AttrSet, 0, len(path)+1)
	for _, r := range slices.Backward(path) {
		blocks = append(blocks, e.references.Meta(r))
	}
	r := path[len(path)-1]
	sort := settings.Plain
	if r.Kind == Group {
		sort = settings.Group
	}
	return settings.ReadResource(e.eval.Inherit(append(blocks, e.config.ResourceDefaults), &r.Agent, nil, true), sort)
}

// Timeout is how long an action of a primitive may take. With byUnit that is only the least:
// the unit's own timeouts apply, which each node reads from systemd.
func (e *Evaluation) Timeout(r *Resource, action string) (limit time.Duration, byUnit bool) {
	if e.config.IsVM(r) {
		r = new(e.withVMTimeouts(*r))
	}
	if t := e.operation(r, e.configured(r, action)).Timeout; t >= 0 {
		return t, false
	}
	agent, _ := e.config.ParamsOf(r)
	return DefaultTimeout(agent, action), e.config.DefaultsToUnitTimeout(agent, action)
}

// OnFail returns what each operation of r for an action does after a failure, with the defaults.
// "" means that nothing is said.
func (e *Evaluation) OnFail(r *Resource, action string) (all []settings.OnFail) {
	for _, op := range e.references.OperationsOf(r) {
		if op := e.references.Operation(&op); op != nil && op.Name == action {
			all = append(all, e.operation(r, op).OnFail)
		}
	}
	if all == nil {
		all = append(all, e.operation(r, &Operation{Name: action}).OnFail)
	}
	return slices.Compact(all)
}

// configured returns the first operation of r for an action, or one that sets nothing.
func (e *Evaluation) configured(r *Resource, action string) *Operation {
	for _, op := range e.references.OperationsOf(r) {
		if op := e.references.Operation(&op); op != nil && op.Name == action {
			return op
		}
	}
	return &Operation{Name: action}
}

// operation evaluates the properties of an operation of r, with the defaults.
func (e *Evaluation) operation(r *Resource, op *Operation) settings.Operation {
	values := settings.Values{}
	for _, p := range op.Attrs {
		values[p.Name] = p.Value
	}
	c := settings.Context{Agent: &r.Agent, Operation: op.Name, Interval: settings.Milliseconds(op.Interval)}
	e.eval.Merge(op.Meta, c, values)
	e.eval.Merge(e.config.OperationDefaults, c, values)
	return settings.ReadOperation(nil, values)
}
