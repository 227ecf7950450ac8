package act

import (
	"strings"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// flagsFor gives the properties of an action as a relation with something on n
// sees them. For the action of a collective they follow from its members or
// instances, which may make the action itself required or unrunnable.
func (rn *transition) flagsFor(a *model.Action, n *model.Node) model.ActionFlags {
	if a.Resource == nil {
		return a.ActionFlags
	}
	flags := rn.flagsOf(a.Resource, a, nil)
	if n == nil || !a.Resource.IsClone() {
		return flags
	}
	runnable := flags.Runnable
	flags = rn.flagsOf(a.Resource, a, n)
	flags.Runnable = flags.Runnable || runnable
	return flags
}

// flagsOf gives the properties of an action of r on n.
func (rn *transition) flagsOf(r *model.Resource, a *model.Action, n *model.Node) model.ActionFlags {
	switch {
	case r.IsPrimitive():
		return a.ActionFlags
	case r.IsGroup():
		return rn.groupFlags(r, a, n)
	case r.IsClone():
		return rn.collectiveFlags(a, r.Children, n)
	}
	if inner := r.Bundle.Inner; inner != nil {
		switch plainTask(a.Task) {
		case model.TaskPromote, model.TaskDemote, model.TaskNotify:
			return rn.collectiveFlags(a, inner.Children, n)
		}
	}
	return rn.collectiveFlags(a, containers(r), n)
}

// plainTask gives the task whose completion a point stands for: start for
// running, and so on.
func plainTask(task string) string {
	switch task {
	case model.TaskRunning:
		return model.TaskStart
	case model.TaskStopped:
		return model.TaskStop
	case model.TaskPromoted:
		return model.TaskPromote
	case model.TaskDemoted:
		return model.TaskDemote
	case model.TaskNotified:
		return model.TaskNotify
	}
	return task
}

func (rn *transition) groupFlags(g *model.Resource, a *model.Action, n *model.Node) model.ActionFlags {
	flags := model.ActionFlags{Optional: true, Runnable: true, Pseudo: true}
	task := plainTask(a.Task)
	for _, m := range g.Children {
		each := m.Latest(task, n)
		if each == nil {
			if task != model.TaskStop && task != model.TaskDemote {
				flags.Runnable = false
			}
			continue
		}
		f := rn.flagsOf(m, each, n)
		if !f.Optional && flags.Optional {
			flags.Optional = false
			a.Optional = false
		}
		if task != a.Task && flags.Runnable && !f.Runnable {
			flags.Runnable = false
			a.Runnable = false
		}
	}
	return flags
}

// collectiveFlags: the action of a clone or bundle is required if that of any
// instance is, and runnable if that of any instance is.
func (rn *transition) collectiveFlags(a *model.Action, instances []*model.Resource, n *model.Node) model.ActionFlags {
	flags := model.ActionFlags{Optional: true, Runnable: true, Pseudo: true}
	task := originalTask(a)
	anyRunnable := false
	for _, each := range instances {
		on := n
		if !each.IsPrimitive() {
			on = nil
		}
		its := each.Latest(task, on)
		if its == nil {
			continue
		}
		f := rn.flagsOf(each, its, n)
		if !f.Optional && flags.Optional {
			flags.Optional = false
			a.Optional = false
		}
		anyRunnable = anyRunnable || f.Runnable
	}
	if !anyRunnable {
		flags.Runnable = false
		if n == nil {
			a.Runnable = false
		}
	}
	return flags
}

// settleClones makes the actions of clones required or unrunnable as those of their
// instances have become in the end: propagation does not follow up on points of a
// group that become required with its members.
func (rn *transition) settleClones() {
	for _, r := range rn.Resources {
		if r.IsBundle() {
			r = r.Bundle.Inner
		}
		if r == nil || !r.IsClone() {
			continue
		}
		for _, a := range r.Actions {
			rn.flagsOf(r, a, nil)
		}
	}
}

// originalTask is what the instances do in a collective's action: for
// completions and notifications, what is completed or told of. Groups have
// completions of their own.
func originalTask(a *model.Action) string {
	task := a.Task
	if task == model.TaskNotify || task == model.TaskNotified {
		if _, after, found := strings.Cut(a.Key, "_notify_"); found {
			task = after
		}
	}
	if c := a.Resource.Children; len(c) > 0 && c[0].IsGroup() {
		return task
	}
	return plainTask(task)
}

func (rn *transition) updateGroup(first, then *model.Action, e effect) changes {
	changed := rn.updatePair(first, then, e)
	if then.Resource == nil {
		return changed
	}
	for _, m := range then.Resource.Children {
		if each := m.Latest(then.Task, e.node); each != nil {
			changed.add(rn.update(m, first, each, e))
		}
	}
	return changed
}

// updateInstances applies an effect to the instances of a clone or bundle: each
// with its partner if the two interleave, else all with first.
func (rn *transition) updateInstances(first, then *model.Action, e effect) changes {
	if then.Resource == nil {
		return changes{}
	}
	if interleaved(first, then) {
		return rn.updateInterleaved(first, then, e)
	}
	changed := rn.updatePair(first, then, e)
	for _, each := range instancesOrContainers(then.Resource) {
		its := each.Latest(then.Task, e.node)
		if its == nil || !rn.flagsOf(each, its, e.node).Runnable {
			continue
		}
		c := rn.update(each, first, its, e)
		changed.add(c)
		if c.then {
			for i := len(its.After) - 1; i >= 0; i-- {
				rn.propagate(its.After[i].Then)
			}
		}
	}
	return changed
}

// instancesOrContainers are a clone's instances or a bundle's containers.
func instancesOrContainers(r *model.Resource) []*model.Resource {
	if r.IsBundle() {
		return containers(r)
	}
	return r.Children
}

// containers are a bundle's containers.
func containers(r *model.Resource) []*model.Resource {
	var all []*model.Resource
	for _, p := range r.Bundle.Replicas {
		all = append(all, p.Container)
	}
	return all
}

// interleaved tells whether two collective actions are related instance by
// instance: by the setting of the later one, for stops and demotes of the first.
func interleaved(first, then *model.Action) bool {
	a, b := first.Resource, then.Resource
	if a == nil || b == nil || a == b || !a.IsClone() && !a.IsBundle() || !b.IsClone() && !b.IsBundle() {
		return false
	}
	if then.Key == model.TaskStop || then.Key == model.TaskDemote {
		return interleaves(a)
	}
	return interleaves(b)
}

func interleaves(r *model.Resource) bool {
	if r.IsClone() {
		return r.Clone.Interleave
	}
	return r.Options.Interleave
}

func (rn *transition) updateInterleaved(first, then *model.Action, e effect) changes {
	var changed changes
	task := originalTask(first)
	current := strings.HasSuffix(first.Key, model.TaskStopped) || strings.HasSuffix(first.Key, model.TaskDemoted) // or the notification of it
	for _, each := range instancesOrContainers(then.Resource) {
		partner := rn.partnerOf(each, first.Resource, current)
		if partner == nil {
			if !current && e.kind&(model.RelBlock|model.RelImply) != 0 && rn.unassign(each) {
				changed.then = true
			}
			continue
		}
		a := rn.instanceAction(first, partner, task, e.node, true)
		if a == nil {
			continue
		}
		b := rn.instanceAction(then, each, then.Task, e.node, false)
		if b == nil {
			continue
		}
		if rn.Relate(a, b, e.kind) {
			changed = changes{true, true}
		}
		mine := e
		mine.first = rn.flagsOf(a.Resource, a, e.node)
		changed.add(rn.update(b.Resource, a, b, mine))
	}
	return changed
}

// instanceAction finds the action that an instance contributes to a collective
// action. For a bundle's replica, that of what is inside, except that a
// bundle's stop as first, and all but promote and demote as then, are the
// container's.
func (rn *transition) instanceAction(collective *model.Action, each *model.Resource, task string, n *model.Node, asFirst bool) *model.Action {
	r := each
	if each.IsReplica {
		own := asFirst && (task == model.TaskStop || task == model.TaskStopped)
		if !asFirst {
			own = plainTask(task) != model.TaskPromote && plainTask(task) != model.TaskDemote
		}
		if p := replica(each); !own && p != nil && p.Child != nil {
			r = p.Child
			n = nil // the collective's node is not the one inside
		}
	}
	return r.Latest(task, n)
}

// replica is the part of a bundle that r is the container of.
func replica(r *model.Resource) *model.Replica {
	if r.Parent == nil || !r.Parent.IsBundle() {
		return nil
	}
	for _, p := range r.Parent.Bundle.Replicas {
		if p.Container == r {
			return p
		}
	}
	return nil
}

// unassign takes its place from an instance whose necessary partner does not
// exist. It reports whether that changed anything.
func (rn *transition) unassign(r *model.Resource) bool {
	if !r.IsPrimitive() {
		changed := false
		for _, c := range r.Children {
			changed = rn.unassign(c) || changed
		}
		return changed
	}
	changed := r.Assigned != nil
	r.Assigned = nil
	r.NextRole = settings.RoleStopped
	for _, a := range r.Actions {
		switch {
		case a.Task == model.TaskStop:
			a.Optional = false
		case a.Task == model.TaskStart:
			a.Runnable = false
		case a.Interval != 0 && (a.Op == nil || a.Op.Role != settings.RoleStopped):
			a.Runnable = false
		}
	}
	return changed
}

// onlyNode is the node where r is (current) or will be, if that is a single one.
func onlyNode(r *model.Resource, current bool) *model.Node {
	n, several := onlyNodeWith(r, current, nil)
	if several {
		return nil
	}
	return n
}

// onlyNodeWith adds the nodes where r is or will be to a set of at most one, nil if
// it is empty. Relations ask for it so often that no list is made.
func onlyNodeWith(r *model.Resource, current bool, only *model.Node) (joined *model.Node, several bool) {
	switch {
	case !r.IsPrimitive():
		for _, c := range instancesOrContainers(r) {
			if only, several = onlyNodeWith(c, current, only); several {
				return nil, true
			}
		}
	case current:
		for _, n := range r.Active {
			if only != nil && n != only {
				return nil, true
			}
			only = n
		}
	case r.Assigned != nil:
		return r.Assigned, only != nil && only != r.Assigned
	}
	return only, false
}

// partnerOf finds the instance of a clone or bundle that belongs to r: the one
// on r's node, present or future, or, while r has none, on the best of r's nodes
// that has one.
func (rn *transition) partnerOf(r, collective *model.Resource, current bool) *model.Resource {
	return rn.placement.Nearest(r, instancesOrContainers(collective), func(i *model.Resource) *model.Node { return onlyNode(i, current) })
}
