package act

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// notifyOfHandover keeps every instance informed although a promotion may pass its start
// (SCHEDULER.md 14).
func (rn *transition) notifyOfHandover(c *model.Resource, d *cloneNotifications) {
	switch {
	case !c.Promotable:
	case willDo(c, model.TaskPromote):
		if rn.Status.PlansDuringProbes {
			rn.probesBeforePromotion(c, d)
		}
	case hasPrimary(c) && !willDo(c, model.TaskDemote):
		c.Primitives(func(r *model.Resource) { rn.notifyLate(r, d) })
	}
}

// probesBeforePromotion keeps the notifications of a promotion in progress from ending before it is
// known whether the instances that the plan leaves out are running after all.
func (rn *transition) probesBeforePromotion(c *model.Resource, d *cloneNotifications) {
	c.Primitives(func(r *model.Resource) {
		for _, a := range r.Actions {
			if a.Task == model.TaskMonitor && a.Interval == 0 && a.Node != nil && !a.Node.BehindConnection() {
				rn.Relate(a, d.promote.pre, model.RelSeq)
			}
		}
	})
}

// notifyLate tells an instance, as soon as it has started, of the promotion that it has missed.
// That precedes the notifications of its start, until which the start counts as in progress.
func (rn *transition) notifyLate(r *model.Resource, d *cloneNotifications) {
	n, last := r.PendingNode, r.Latest(model.TaskStart, nil)
	if !r.UnderWay || last == nil || !wanted(last) || n.Status == nil || !slices.Contains(n.Status.Handover.Passed, r.HistoryName) {
		return
	}
	for _, when := range []string{"pre", "post"} {
		a := rn.NewActionAs(r, when+"_notify_"+model.TaskPromote, model.TaskNotify, 0, n, false)
		a.Detail = when + "-" + model.TaskPromote
		rn.Relate(last, a, model.RelSeq)
		rn.late[a], last = true, a
	}
	rn.Relate(last, d.start.post, model.RelSeq)
}

func hasPrimary(c *model.Resource) (found bool) {
	c.Primitives(func(r *model.Resource) { found = found || r.Role == settings.RolePromoted && !r.Failed })
	return found
}

// restartsForNothing reports whether first stands only for starts or promotions that are finished,
// and then belongs to another resource. Those are planned again for their notifications; what
// already runs on them has no reason to restart.
func restartsForNothing(first, then *model.Action) bool {
	if first.Optional || first.Resource == nil || then.Resource == nil || first.Resource.Top() == then.Resource.Top() {
		return false
	}
	task := plainTask(first.Task)
	if task == model.TaskNotify {
		task = notifiedTask(first)
	}
	if task != model.TaskStart && task != model.TaskPromote || !first.Resource.Notify {
		return false
	}
	finished, open := false, false
	first.Resource.Primitives(func(r *model.Resource) {
		for _, a := range r.Actions {
			if a.Task != task || a.Optional {
				continue
			}
			done := r.UnderWay && a.Node != nil && a.Node.Status != nil &&
				slices.Contains(a.Node.Status.Handover.Finished, cluster.NVPair{Name: r.HistoryName, Value: task})
			finished, open = finished || done, open || !done
		}
	})
	return finished && !open
}
