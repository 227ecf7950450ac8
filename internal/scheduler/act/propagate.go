package act

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// evaluateOrders binds orderings to actions, in order of their creation, and
// propagates what they imply until nothing changes (SCHEDULER.md 25).
func (rn *transition) evaluateOrders() {
	for i := 0; i < len(rn.Orderings); i++ {
		o := rn.Orderings[i]
		switch {
		case o.First.Resource != nil:
			rn.bindFirst(o)
		case o.Then.Resource != nil:
			rn.bindThen(o.First.Action, o)
		default:
			rn.Relate(o.First.Action, o.Then.Action, o.Kind)
		}
	}
	for i := len(rn.Actions) - 1; i >= 0; i-- {
		rn.blockDependents(rn.Actions[i])
	}
	rn.orderProbes()
	rn.propagateAll()
	rn.connectRealStarts()
	rn.dropInvalid()
	rn.orderRemovals()
}

func (rn *transition) propagateAll() {
	for i := len(rn.Actions) - 1; i >= 0; i-- {
		rn.propagate(rn.Actions[i])
	}
}

// bindFirst turns an ordering into relations from every matching action of its
// first side. If there is none, a stand-in that cannot run keeps the then side
// waiting, except where the first is down already.
func (rn *transition) bindFirst(o *model.Ordering) {
	r := o.First.Resource
	if a := o.First.Action; a != nil {
		rn.bindTo(a, o)
		return
	}
	firsts := r.ActionsOf(o.First.Task)
	if len(firsts) == 0 {
		if r == o.Then.Resource ||
			o.First.Task == model.TaskStop && r.State() == settings.RoleStopped ||
			o.First.Task == model.TaskDemote && r.State() == settings.RoleUnpromoted {
			return
		}
		rn.bindTo(rn.NewAction(r, o.First.Task, 0, nil, true), o)
		return
	}
	for _, first := range firsts {
		rn.bindTo(first, o)
	}
}

func (rn *transition) bindTo(first *model.Action, o *model.Ordering) {
	if o.Then.Resource == nil {
		rn.Relate(first, o.Then.Action, o.Kind)
	} else {
		rn.bindThen(first, o)
	}
}

func (rn *transition) bindThen(first *model.Action, o *model.Ordering) {
	if o.Then.Action != nil {
		rn.bindPair(first, o.Then.Action, o)
		return
	}
	for _, then := range o.Then.Resource.ActionsOf(o.Then.Task) {
		rn.bindPair(first, then, o)
	}
}

func (rn *transition) bindPair(first, then *model.Action, o *model.Ordering) {
	kind := o.Kind
	if first == nil {
		then.Runnable = false
		return
	}
	if first.Resource == then.Resource && first.Dangling {
		kind &^= model.RelImply
	}
	rn.Relate(first, then, kind)
}

// blockDependents: where an unrunnable start or promote leaves a resource (all
// instances of it) without the wanted role, what must run with it cannot start
// or be promoted either.
func (rn *transition) blockDependents(a *model.Action) {
	if a.Runnable || a.Resource == nil || a.Task != model.TaskStart && a.Task != model.TaskPromote {
		return
	}
	r := a.Resource.Top()
	for _, c := range r.Parts() {
		if each := c.Latest(a.Task, nil); each == nil || each.Runnable {
			return
		}
	}
	for _, c := range r.WithThis {
		if !c.Mandatory() || a.Task == model.TaskPromote && c.PrimaryRole != settings.RolePromoted {
			continue
		}
		task := model.TaskStart
		if c.DependentRole == settings.RolePromoted {
			task = model.TaskPromote
		}
		rn.blockTask(c.Dependent, task, a)
	}
}

func (rn *transition) blockTask(r *model.Resource, task string, why *model.Action) {
	for _, a := range r.Actions {
		if a.Task == task && a.Runnable {
			a.Runnable = false
			because(a, cluster.Cause{}, "blocked by "+why.Resource.ID+" "+why.Task)
			rn.blockDependents(a)
			rn.propagate(a)
			for i := len(a.After) - 1; i >= 0; i-- {
				rn.propagate(a.After[i].Then) // its monitors, for one
			}
		}
	}
	for _, c := range r.Parts() {
		rn.blockTask(c, task, why)
	}
}

// because notes the first reason why an action became what it is.
func because(a *model.Action, cause cluster.Cause, reason string) {
	if a.Reason == "" {
		a.Reason, a.Cause = reason, cause
	}
}

// changes tells which side of a relation an update changed.
type changes struct{ first, then bool }

func (c *changes) add(o changes) {
	c.first = c.first || o.first
	c.then = c.then || o.then
}

// propagate applies the relations in which then is the later one, and follows up
// on what changes.
func (rn *transition) propagate(then *model.Action) {
	var changed changes
	last := then.ActionFlags
	if then.NeedsAny {
		then.Ready = 0
		then.Minimum = max(then.Minimum, 1)
		then.Runnable = false
	}
	for i := len(then.Before) - 1; i >= 0; i-- {
		changed.first = false
		rn.evaluateRelation(then.Before[i], &changed)
		if changed.first {
			first := then.Before[i].First
			for j := len(first.After) - 1; j >= 0; j-- {
				rn.propagate(first.After[j].Then)
			}
			rn.propagate(first)
		}
	}
	if then.NeedsAny {
		changed.then = last != then.ActionFlags
	}
	if !changed.then {
		return
	}
	if last.Runnable && !then.Runnable {
		rn.blockDependents(then)
	}
	rn.propagate(then)
	for j := len(then.After) - 1; j >= 0; j-- {
		rn.propagate(then.After[j].Then)
	}
}

// evaluateRelation applies one relation.
func (rn *transition) evaluateRelation(o *model.Relation, changed *changes) {
	first, then := o.First, o.Then
	if o.Kind == model.RelNone {
		return
	}
	firstNode, thenNode := first.Node, then.Node
	if first.Resource != nil && first.Resource.IsGroup() && first.Task == model.TaskStart {
		firstNode = onlyNode(first.Resource, false)
	}
	if then.Resource != nil && then.Resource.IsGroup() && then.Task == model.TaskStart {
		thenNode = onlyNode(then.Resource, false)
	}
	if o.Kind.Has(model.RelIfSameNode) && firstNode != nil && thenNode != nil && firstNode != thenNode {
		o.Kind = model.RelNone
		return
	}
	if first.Resource != nil && o.Kind.Has(model.RelCancel) && !then.Optional {
		first.Optional = true
	}
	if first.Resource != nil && then.Resource != nil && first.Resource != then.Resource && !then.Resource.Within(first.Resource) {
		first = completionOf(first)
	}
	firstFlags := rn.flagsFor(first, thenNode)
	thenFlags := rn.flagsFor(then, firstNode)
	if first == o.First {
		changed.add(rn.applyRelation(first, then, firstFlags, thenFlags, o))
		return
	}
	if rn.Relate(first, then, o.Kind) {
		changed.then = true
		o.Kind = model.RelNone
	}
}

// completionOf returns what others have to wait for if they are ordered after
// the action of a collective: its completion, or with notifications the
// confirmation that all instances know of it. A bundle that says notify itself has
// no such confirmation, only its content has: what is ordered after it does not
// wait for it (recorded as bundle-order-partial-start).
func completionOf(a *model.Action) *model.Action {
	r := a.Resource
	if r.IsPrimitive() || a.Interval != 0 {
		return a
	}
	var done string
	switch a.Key {
	case model.TaskStart, model.TaskRunning:
		done = model.TaskRunning
	case model.TaskStop, model.TaskStopped:
		done = model.TaskStopped
	case model.TaskPromote, model.TaskPromoted:
		done = model.TaskPromoted
	case model.TaskDemote, model.TaskDemoted:
		done = model.TaskDemoted
	default:
		return a
	}
	if r.Notify && (r.IsClone() || r.IsBundle()) {
		done = "confirmed-post_notify_" + done
	}
	if found := r.ActionOn(done, nil); found != nil {
		return found
	}
	return a
}

// dropInvalid voids relations that cannot be kept: of what runs in a guest with
// the resource that creates it, and what would close a cycle of moving loads.
func (rn *transition) dropInvalid() {
	for i := len(rn.Actions) - 1; i >= 0; i-- {
		before := rn.Actions[i].Before
		for j := len(before) - 1; j >= 0; j-- {
			if rn.invalid(before[j]) {
				before[j].Kind = model.RelNone
			}
		}
	}
}

func (rn *transition) invalid(o *model.Relation) bool {
	then, n := o.Then, o.First.Node
	if !o.Kind.Has(model.RelGuestOK) && then.Resource != nil && n != nil && n.IsGuest() &&
		then.Resource == n.Container() && o.First.Resource != nil {
		return true
	}
	return o.Kind == model.RelIfNodeOrTarget && then.Resource != nil && then.Task == model.TaskMigrateTo &&
		rn.leadsBack(then, o)
}
