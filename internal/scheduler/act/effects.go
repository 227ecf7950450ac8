package act

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// effect is one kind of relation being applied, with the properties of the
// first action as far as they matter here.
type effect struct {
	kind       model.RelKind
	first      model.ActionFlags // of the first action, for the node in question
	onOptional bool              // the effect may change whether an action is optional
	onRunnable bool              // the effect may change whether an action is runnable
	node       *model.Node       // nil: any
}

// applyRelation applies all kinds of one relation, to every instance and member
// concerned (SCHEDULER.md 22).
func (rn *transition) applyRelation(first, then *model.Action, firstFlags, thenFlags model.ActionFlags, o *model.Relation) changes {
	var changed changes
	n := then.Node
	if o.Kind.Has(model.RelSameNodeImply) {
		o.Kind = o.Kind&^model.RelSameNodeImply | model.RelImply
		n = first.Node
	}
	apply := func(r *model.Resource, kind model.RelKind, optional, runnable bool) {
		changed.add(rn.update(r, first, then, effect{kind: kind, first: firstFlags, onOptional: optional, onRunnable: runnable, node: n}))
	}

	if o.Kind.Has(model.RelImply) && !restartsForNothing(first, then) {
		if then.Resource != nil {
			apply(then.Resource, model.RelImply, true, false)
		} else if !firstFlags.Optional && then.Optional {
			then.Optional = false
			changed.then = true
		}
	}
	if o.Kind.Has(model.RelRestart) && then.Resource != nil {
		apply(then.Resource, model.RelRestart, true, true)
	}
	if o.Kind.Has(model.RelImplyBack) {
		if first.Resource != nil {
			apply(first.Resource, model.RelImplyBack, true, false)
		} else if !firstFlags.Optional && first.Runnable {
			first.Runnable = false
			changed.first = true
		}
	}
	if o.Kind.Has(model.RelPromotedBack) && then.Resource != nil {
		apply(then.Resource, model.RelPromotedBack, true, false)
	}
	if o.Kind.Has(model.RelMin) {
		if then.Resource != nil {
			apply(then.Resource, model.RelMin, false, true)
		} else if firstFlags.Runnable {
			then.Ready++
			if then.Ready >= then.Minimum && !then.Runnable {
				then.Runnable = true
				changed.then = true
			}
		}
	}
	if o.Kind.Has(model.RelNestedProbe) && then.Resource != nil {
		if !firstFlags.Runnable && first.Resource != nil && len(first.Resource.Active) > 0 {
			o.Kind = model.RelNone
		} else {
			apply(then.Resource, model.RelBlock, false, true)
		}
	}
	if o.Kind.Has(model.RelBlock) {
		if then.Resource != nil {
			apply(then.Resource, model.RelBlock, false, true)
		} else if !firstFlags.Runnable && then.Runnable {
			then.Runnable = false
			changed.then = true
		}
	}
	if o.Kind.Has(model.RelMigrBlock) && then.Resource != nil {
		apply(then.Resource, model.RelMigrBlock, true, false)
	}
	if o.Kind.Has(model.RelElseReal) && then.Resource != nil {
		apply(then.Resource, model.RelElseReal, true, false)
	}
	if o.Kind.Has(model.RelSeq) && then.Resource != nil {
		apply(then.Resource, model.RelSeq, false, true)
	}
	if o.Kind.Has(model.RelAsym) && then.Resource != nil {
		apply(then.Resource, model.RelAsym, false, true)
	}

	if first.Runnable && o.Kind.Has(model.RelShowThen) && !firstFlags.Optional {
		then.Always = true
	}
	if o.Kind.Has(model.RelShowFirst) && !thenFlags.Optional {
		first.Always = true
	}
	if o.Kind&(model.RelImply|model.RelImplyBack|model.RelRestart) != 0 && first.Resource != nil &&
		!first.Resource.Managed && first.Resource.Blocked && !first.Runnable && first.Task == model.TaskStop && then.Runnable {
		then.Runnable = false
		changed.then = true
	}
	return changed
}

// update applies an effect to then (and to first), as resource r understands it:
// collectives pass it on to what is in them.
func (rn *transition) update(r *model.Resource, first, then *model.Action, e effect) changes {
	switch {
	case r.IsPrimitive():
		return rn.updatePair(first, then, e)
	case r.IsGroup():
		return rn.updateGroup(first, then, e)
	default:
		return rn.updateInstances(first, then, e)
	}
}

// updatePair applies an effect to two actions.
func (rn *transition) updatePair(first, then *model.Action, e effect) changes {
	firstWas, thenWas := first.ActionFlags, then.ActionFlags

	if e.kind.Has(model.RelAsym) {
		asymmetric(first, then)
	}
	if e.kind.Has(model.RelImplyBack) && !thenWas.Optional {
		if e.onOptional && !e.first.Optional && firstWas.Optional {
			first.Optional = false
		}
		if e.first.Migratable && !then.Migratable {
			first.Migratable = false
		}
	}
	if e.kind.Has(model.RelPromotedBack) && then.Resource != nil && then.Resource.Role == settings.RolePromoted && !then.Optional {
		first.Optional = false
		if first.Migratable && !then.Migratable {
			first.Migratable = false
		}
	}
	if e.kind.Has(model.RelMigrBlock) && e.onOptional {
		if !then.Migratable || !then.Runnable {
			first.Runnable = false
		}
		if !then.Optional {
			first.Optional = false
		}
	}
	if e.kind.Has(model.RelElseReal) && e.onOptional && !first.Runnable {
		then.Migratable = false
		then.Pseudo = false
	}
	if e.kind.Has(model.RelBlock) && e.onRunnable && then.Runnable && !e.first.Runnable {
		then.Runnable = false
		then.Migratable = false
	}
	if e.kind.Has(model.RelImply) && e.onOptional && then.Optional && !e.first.Optional && !first.Migratable {
		then.Optional = false
	}
	if e.kind.Has(model.RelRestart) {
		restart(first, then, e)
	}

	var changed changes
	if then.ActionFlags != thenWas {
		changed.then = true
		follows(then, first)
		if then.Resource != nil && then.Resource.Parent != nil {
			rn.propagate(then)
		}
	}
	if first.ActionFlags != firstWas {
		changed.first = true
		follows(first, then)
	}
	return changed
}

// follows notes that a became what it is because of other.
func follows(a, other *model.Action) {
	var cause cluster.Cause
	if other.Resource != nil {
		cause.Instance, cause.Task = other.Resource.ID, other.Task
	}
	because(a, cause, describe(other))
}

// describe says in a few words that an action follows from another.
func describe(a *model.Action) string {
	switch {
	case a.Resource != nil && !a.Runnable:
		return "unrunnable " + a.Resource.ID + " " + a.Task
	case a.Resource != nil:
		return "required " + a.Resource.ID + " " + a.Task
	case a.Node != nil:
		return a.Task + " of " + a.Node.Name
	}
	return a.Key
}

// asymmetric: what cannot be done keeps the then action from being done, except
// where that would change nothing.
func asymmetric(first, then *model.Action) {
	r := then.Resource
	if r == nil || first.Runnable {
		return
	}
	if then.Optional {
		state := r.State()
		if state == settings.RoleStopped && then.Task == model.TaskStop {
			return
		}
		if state >= settings.RoleStarted && then.Task == model.TaskStart && len(r.Active) == 1 && r.Active[0] == then.Node {
			return
		}
	}
	then.Optional = false
	then.Runnable = false
}

// restart: a start that must or cannot happen needs the stop before it.
func restart(first, then *model.Action, e effect) {
	cannot := e.onRunnable && !then.Runnable && then.Resource != nil && then.Resource.Managed && first.Resource == then.Resource
	must := e.onOptional && !then.Optional
	if !cannot && !must {
		return
	}
	if first.Runnable || !then.Optional {
		first.Optional = false
	}
	if !then.Migratable {
		first.Migratable = false
	}
	if !first.Optional && !first.Runnable {
		then.Runnable = false
	}
}
