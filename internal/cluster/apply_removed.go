package cluster

import (
	"time"

	"linuxha/internal/cluster/settings"
)

// removed keeps how each resource is stopped that a change has removed from the
// configuration: its order, its time limit, and what follows if it fails. That stands in the histories
// of the resource, also where it does not run, since its start may be under way there, and
// goes with them.
func (a *applier) removed(old *Config) {
	if a.s.FormatInUse() < FormatRemovedResources { // older versions would lose it
		return
	}
	var references *References
	var dependencies dependencyGraph
	kept := func(id string) bool { return a.s.Config.FindResource(id) != nil }
	for i := range a.s.Members {
		for k := range a.s.Members[i].History {
			id := ConfiguredID(a.s.Members[i].History[k].ID)
			was := old.FindResource(id)
			if was == nil || kept(id) {
				continue
			}
			if references == nil {
				references, dependencies = NewReferences(old), old.dependencies()
			}
			if old.IsVM(was) {
				was = new(old.At(time.Time{}).withVMTimeouts(*was))
			}
			h := &a.histories(a.member(a.s.Members[i].Name))[k]
			if h.Stop = references.stopOf(was); a.s.FormatInUse() >= FormatStopOrder {
				h.Dependencies = dependencies.of(id, kept)
			}
		}
	}
}

// stopOf returns what is said of the stop of r, or nil. Nothing in it refers to the
// configuration. Its parameters are not among that: the node knows those of the start.
func (x *References) stopOf(r *Resource) *Operation {
	operations := x.OperationsOf(r)
	for i := range operations {
		op := x.Operation(&operations[i])
		if op == nil || op.Name != "stop" || settings.Milliseconds(op.Interval) != 0 {
			continue
		}
		stop := &Operation{Name: op.Name, Interval: op.Interval, Attrs: op.Attrs}
		for k := range op.Meta {
			if set := x.Set(&op.Meta[k]); set != nil {
				block := *set
				block.Rule = x.Rule(set.Rule)
				stop.Meta = append(stop.Meta, block)
			}
		}
		return stop
	}
	return nil
}
