package act

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/scheduler/model"
)

// writeGraph fills Plan.Actions with what is to be done (SCHEDULER.md 32).
func (rn *transition) writeGraph() {
	rn.settleClones()
	rn.createNotifications()
	rn.leaveOutUnmet()
	count, edges := 0, 0
	for _, a := range rn.Actions {
		if wanted(a) {
			count++
			a.GraphID = count
			edges += len(a.Before)
		}
	}
	rn.Plan.Actions = make([]cluster.Action, 0, count)
	all := make([]int, 0, edges)
	for _, a := range rn.Actions {
		if a.GraphID == 0 {
			continue
		}
		from := len(all)
		for _, o := range a.Before { // by ascending id of the first
			if o.First.GraphID != 0 && waits(o) {
				all = append(all, o.First.GraphID)
			}
		}
		rn.Plan.Actions = append(rn.Plan.Actions, cluster.Action{})
		out := &rn.Plan.Actions[len(rn.Plan.Actions)-1]
		rn.describeAction(a, out)
		out.ID = a.GraphID
		if len(all) > from {
			out.After = all[from:len(all):len(all)]
		}
	}
}

// wanted tells whether an action belongs in the graph.
func wanted(a *model.Action) bool {
	if !a.Runnable || a.Optional && !a.Always {
		return false
	}
	if r := a.Resource; r != nil && !r.Managed && a.Task != model.TaskMonitor && a.Interval == 0 {
		return false
	}
	if a.Pseudo || a.Task == model.TaskFence || a.Task == model.TaskShutdown {
		return true
	}
	switch {
	case a.Node == nil:
		return false
	case a.OnDC, a.Node.IsGuest() && !a.Node.RequiresReset:
		return true
	}
	return a.Node.Online && !a.Node.Unclean
}

// leaveOutUnmet makes unrunnable what would have to wait for something that will
// not happen, and what requires that in turn. Propagation leaves such actions: it
// does not follow up on a member's start that becomes unrunnable with its group, nor
// does it know that nothing is started of what is not managed. Pacemaker has them in
// its graph, where they wait for good, and its simulator calls that invalid.
func (rn *transition) leaveOutUnmet() {
	for _, a := range rn.Actions {
		if wanted(a) {
			mergeRelations(a)
		}
	}
	for _, a := range rn.Actions {
		leaveOutIfUnmet(a)
	}
}

func leaveOutIfUnmet(a *model.Action) {
	if !wanted(a) || !slices.ContainsFunc(a.Before, func(o *model.Relation) bool { return unmet(o) }) {
		return
	}
	a.Runnable = false
	for _, o := range a.After {
		leaveOutIfUnmet(o.Then)
	}
}

// unmet tells whether a relation makes its then action wait for something that is
// not in the graph.
func unmet(o *model.Relation) bool {
	return !o.First.Optional && !wanted(o.First) && waits(o)
}

// mergeRelations joins relations of a with the same first action.
func mergeRelations(a *model.Action) {
	slices.SortStableFunc(a.Before, func(x, y *model.Relation) int { return x.First.ID - y.First.ID })
	kept := a.Before[:0]
	for _, o := range a.Before {
		if n := len(kept); n > 0 && kept[n-1].First == o.First {
			kept[n-1].Kind |= o.Kind
			continue
		}
		kept = append(kept, o)
	}
	a.Before = kept
}

// waits tells whether a relation makes its then action, which is in the graph,
// wait for the first one.
func waits(o *model.Relation) bool {
	first, then := o.First, o.Then
	switch {
	case o.Kind == model.RelNone:
		return false
	case !first.Runnable && (o.Kind&^(model.RelSeq|model.RelShowThen|model.RelShowFirst) == 0 || o.Kind&(model.RelMin|model.RelMigrBlock) != 0):
		return false
	case o.Kind.Has(model.RelIfUnmigratable) && first.Migratable:
		return false
	case o.Kind == model.RelSeq && first.Migratable && first.Key == model.TaskStop:
		return false
	case o.Kind == model.RelIfNodeOrTarget:
		at := then.Node
		if then.Resource != nil && then.Task == model.TaskMigrateTo {
			at = then.Resource.Assigned
		}
		if first.Node != at || first.Optional {
			return false
		}
	case o.Kind == model.RelIfRequiredSameNode:
		if first.Node != nil && then.Node != nil && first.Node != then.Node || first.Optional {
			return false
		}
	case first.Resource != nil && first.Resource != then.Resource && first.Resource.Failed && !first.Resource.Managed &&
		first.Key == model.TaskStop && then.Resource != nil && then.Resource.IsClone():
		return false
	}
	return !first.Optional || wanted(first)
}

// leadsBack tells whether then, waiting for the first action of o, would in the
// end wait for itself.
func (rn *transition) leadsBack(start *model.Action, o *model.Relation) bool {
	rn.visits++
	return rn.reaches(start, o)
}

func (rn *transition) reaches(start *model.Action, o *model.Relation) bool {
	first := o.First
	if first.Visit == rn.visits || !waits(o) {
		return false
	}
	if first == start {
		return true
	}
	first.Visit = rn.visits
	for _, earlier := range first.Before {
		if rn.reaches(start, earlier) {
			return true
		}
	}
	return false
}

// describeAction gives the outside view of an action.
func (rn *transition) describeAction(a *model.Action, out *cluster.Action) {
	out.Kind, out.Detail, out.Interval = planKind(a), a.Detail, milliseconds(a.Interval)
	out.ExpectRC, out.Reason, out.Cause = a.ExpectRC, a.Reason, a.Cause
	if a.Node != nil && !(a.Pseudo && a.Task != model.TaskFence) {
		out.Node = a.Node.Name
	}
	r := a.Resource
	if r == nil {
		out.Implied = a.Pseudo && a.Task == model.TaskFence
		out.Internal = a.Pseudo && !out.Implied
		if out.Internal {
			out.Detail = a.Key
		}
		if a.Task == model.TaskFence {
			out.Timeout = rn.Options.FenceTimeout
		}
		return
	}
	out.Resource, out.Instance, out.Name, out.Agent = r.ID, r.ID, r.HistoryName, r.Agent
	if r.Config != nil {
		out.Resource = r.Config.ID
	}
	if a.Pseudo {
		out.Implied = r.IsPrimitive() && out.Kind != cluster.ActionPoint
		out.Internal = !out.Implied
		if out.Internal {
			out.Kind, out.Detail = cluster.ActionPoint, a.Key
		}
		return
	}
	if via := rn.router(a); via != nil {
		out.Router = via.Name
	}
	rn.describeExecution(a, out)
}

func milliseconds(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

func planKind(a *model.Action) cluster.ActionKind {
	switch a.Task {
	case model.TaskStart:
		return cluster.ActionStart
	case model.TaskStop:
		return cluster.ActionStop
	case model.TaskPromote:
		return cluster.ActionPromote
	case model.TaskDemote:
		return cluster.ActionDemote
	case model.TaskMigrateTo:
		return cluster.ActionMigrateTo
	case model.TaskMigrateFrom:
		return cluster.ActionMigrateFrom
	case model.TaskReload:
		return cluster.ActionReload
	case model.TaskCancel:
		return cluster.ActionCancel
	case model.TaskNotify:
		if !a.Pseudo {
			return cluster.ActionNotify
		}
	case model.TaskDelete:
		return cluster.ActionCleanup
	case model.TaskClearFail:
		return cluster.ActionClearFailcount
	case model.TaskForget:
		return cluster.ActionForget
	case model.TaskFence:
		return cluster.ActionFence
	case model.TaskShutdown:
		return cluster.ActionShutdown
	case model.TaskMonitor:
		if a.Interval == 0 {
			return cluster.ActionProbe
		}
		return cluster.ActionMonitor
	}
	if !a.Pseudo && a.Interval != 0 {
		return cluster.ActionMonitor
	}
	return cluster.ActionPoint
}
