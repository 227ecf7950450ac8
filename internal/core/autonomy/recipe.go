package autonomy

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
)

// recipe is what the configuration asks of one stateless primitive on this node.
type recipe struct {
	name        string
	wanted      bool // to run here; otherwise it is to be stopped
	probe, stop event.Operation
	start       event.Operation
	monitors    []event.Operation
	after       []string // the primitives that start before it
}

// restarts reports whether the failure of a monitor calls for a restart.
func (r *recipe) restarts() bool {
	return !slices.ContainsFunc(r.monitors, func(op event.Operation) bool {
		return slices.ContainsFunc(op.Meta, func(p cluster.NVPair) bool { return p.Name == "on_fail" && p.Value != string(settings.FailRestart) })
	})
}

// recipesOf reads the plan for placement.Alone. The recipes are in the order in which resources stop:
// the speakers, then the others from last to first. Unmanaged resources have none.
func recipesOf(plan *cluster.Plan, s *cluster.State, self cluster.Incarnation, now time.Time) []*recipe {
	node := self.Node
	if s.InMaintenance(self) ||
		slices.ContainsFunc(plan.Nodes, func(n cluster.NodeOutcome) bool { return n.Name == node && n.State == "maintenance" }) {
		return nil
	}
	options := s.Config.At(now)
	var speakers, others []*recipe
	for _, top := range slices.Backward(s.Config.Resources) {
		if !s.Agreed().Stateless(top.ID) {
			continue
		}
		for _, part := range slices.Backward(top.Primitives()) {
			r := recipeOf(plan, part.ID, node)
			if r == nil {
				continue
			}
			timeout, _ := options.Timeout(part, "stop") // the runner adds a unit's own
			r.setStop(timeout)
			if s.Agreed().ServiceOf(top.ID).VRRP {
				speakers = append(speakers, r)
			} else {
				others = append(others, r)
			}
		}
	}
	return append(speakers, others...)
}

// recipeOf returns nil if the plan has no operation for the primitive, or must leave it as it is.
func recipeOf(plan *cluster.Plan, id, node string) *recipe {
	if slices.ContainsFunc(plan.Placements, func(p cluster.Placement) bool { return p.Resource == id && p.Blocked }) {
		return nil
	}
	r := &recipe{name: id}
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Resource != id || a.Node != node || a.Implied || a.Internal {
			continue
		}
		switch {
		case a.Kind == cluster.ActionProbe:
			r.probe = operation(a, "monitor")
		case a.Kind == cluster.ActionStart:
			r.wanted, r.start, r.after = true, operation(a, "start"), startsBefore(plan, a)
		case a.Kind == cluster.ActionMonitor && a.ExpectRC == cluster.CodeOK:
			r.monitors = append(r.monitors, operation(a, "monitor"))
		}
	}
	if !r.wanted && r.probe.Name == "" {
		return nil
	}
	return r
}

func operation(a *cluster.Action, action string) event.Operation {
	return event.Operation{
		Name: a.Name, Resource: a.Resource, Instance: a.Instance, Agent: a.Agent, Action: action, Params: a.Params, Meta: a.Meta,
		Interval: a.Interval, Timeout: cmp.Or(a.Timeout, settings.OperationTimeout), OpDigest: a.OpDigest, RestartDigest: a.RestartDigest, ForceRestart: a.ForceRestart,
	}
}

// setStop derives the stop, which a plan for an empty node does not have.
func (r *recipe) setStop(timeout time.Duration) {
	if r.stop = r.probe; r.wanted {
		r.stop = r.start
	}
	r.stop.Action, r.stop.Timeout = "stop", timeout
	r.stop.Meta = slices.DeleteFunc(slices.Clone(r.stop.Meta), func(p cluster.NVPair) bool {
		return p.Name == "name" || p.Name == "timeout" || p.Name == cluster.UnitTimeout.Name
	})
}

// startsBefore returns the primitives whose start an action waits for, directly or not.
func startsBefore(plan *cluster.Plan, a *cluster.Action) (names []string) {
	seen := map[int]bool{}
	for todo := slices.Clone(a.After); len(todo) > 0; todo = todo[1:] {
		if before := &plan.Actions[todo[0]-1]; !seen[before.ID] {
			seen[before.ID], todo = true, append(todo, before.After...)
			if before.Kind == cluster.ActionStart && !before.Internal && before.Resource != a.Resource {
				names = append(names, before.Resource)
			}
		}
	}
	return names
}
