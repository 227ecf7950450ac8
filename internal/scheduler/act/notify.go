package act

import (
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// notifications are the points and actions around one task of a clone
// (SCHEDULER.md 26).
type notifications struct {
	pre, preDone, post, postDone *model.Action
}

// cloneNotifications are those of one clone, nil for tasks that nobody is told of.
type cloneNotifications struct {
	start, stop, promote, demote *notifications
	lists                        map[string]string // what notified agents are told, once computed
}

// notifyPoints creates the points around an action of a clone at which its
// instances are told of it, nil if the clone wants none (SCHEDULER.md 26). Either
// of a and complete may be nil.
func (rn *transition) notifyPoints(c *model.Resource, a, complete *model.Action) *notifications {
	if !c.Notify {
		return nil
	}
	n := &notifications{}
	point := func(prefix, kind string, about *model.Action, runnable bool) *model.Action {
		p := rn.NewActionAs(c, prefix+"_notify_"+about.Task, kind, 0, nil, about.Optional)
		p.Pseudo = true
		p.Runnable = runnable
		return p
	}
	if a != nil {
		n.pre = point("pre", model.TaskNotify, a, true)
		n.preDone = point("confirmed-pre", model.TaskNotified, a, true)
		rn.Relate(n.pre, n.preDone, model.RelSeq)
		rn.Relate(n.preDone, a, model.RelSeq)
	}
	if complete != nil {
		n.post = point("post", model.TaskNotify, complete, complete.Runnable)
		n.postDone = point("confirmed-post", model.TaskNotified, complete, complete.Runnable)
		rn.Relate(complete, n.post, model.RelImply)
		rn.Relate(n.post, n.postDone, model.RelImply)
	}
	if a != nil && complete != nil {
		rn.Relate(n.preDone, n.post, model.RelSeq)
	}
	return n
}

// notifiedTask is the task that a notification is about.
func notifiedTask(a *model.Action) string {
	_, about, _ := strings.Cut(a.Key, "_notify_")
	return plainTask(about)
}

// createNotifications adds the notify actions of all clones, once it is settled
// what will happen.
func (rn *transition) createNotifications() {
	for _, r := range rn.Resources {
		rn.notifyIn(r)
	}
}

func (rn *transition) notifyIn(r *model.Resource) {
	if r.IsBundle() {
		if inner := r.Bundle.Inner; inner != nil {
			rn.notifyIn(inner)
		}
		return
	}
	if !r.IsClone() || !r.Notify {
		return
	}
	d := rn.notifications[r]
	for _, each := range []struct {
		task   string
		points *notifications
	}{{model.TaskStart, d.start}, {model.TaskStop, d.stop}, {model.TaskPromote, d.promote}, {model.TaskDemote, d.demote}} {
		if each.points != nil {
			rn.notifyAround(r, each.task, each.points)
		}
	}
	rn.notifyOfHandover(r, d)
}

// notifyAround creates the notify actions around one task of a clone.
func (rn *transition) notifyAround(c *model.Resource, task string, points *notifications) {
	happens := willDo(c, task)
	if happens {
		for _, p := range []*model.Action{points.pre, points.preDone, points.post, points.postDone} {
			if p != nil {
				p.Optional = false
			}
		}
	} else if len(rn.untold(c, task)) > 0 {
		points.post.Optional, points.postDone.Optional = false, false
		points.post.Runnable, points.postDone.Runnable = true, true // though no instance has that task
		if task == model.TaskDemote {
			rn.Relate(points.postDone, rn.notifications[c].stop.post, model.RelSeq)
		}
	} else if task != model.TaskStop {
		return
	}
	c.Primitives(func(r *model.Resource) { rn.notifyInstance(r, task, points) })
}

// untold returns the stops or demotions in a clone that were over before this plan, and of
// which it has to notify all the same.
func (rn *transition) untold(c *model.Resource, task string) (ends []cluster.End) {
	for _, x := range rn.Status.Untold {
		inClone := false
		c.Primitives(func(p *model.Resource) { inClone = inClone || model.BaseID(p.ID) == x.Resource() })
		if inClone && x.Action == task {
			ends = append(ends, x)
		}
	}
	return ends
}

// willDo tells whether some part of r has a required action of that task that
// can be carried out. A stop on an unclean node counts as well.
func willDo(r *model.Resource, task string) bool {
	found := false
	r.Primitives(func(p *model.Resource) {
		for _, a := range p.Actions {
			if a.Task == task && !a.Optional && a.Node != nil && (a.Runnable || task == model.TaskStop && a.Node.Unclean) {
				found = true
			}
		}
	})
	return found
}

func (rn *transition) notifyInstance(r *model.Resource, task string, points *notifications) {
	switch task {
	case model.TaskStop, model.TaskDemote:
		for _, n := range r.Active {
			stop := r.Latest(model.TaskStop, n)
			if stop != nil && stop.Pseudo && (n.Unclean || n.RequiresReset) {
				continue // implied by its fencing
			}
			rn.notify(r, n, task, points.pre, points.preDone)
			if task == model.TaskDemote || stop == nil || stop.Optional {
				rn.notifyPost(r, n, task, points)
			}
		}
	default:
		if r.NextRole == settings.RoleStopped || r.Assigned == nil || cannotConnect(r.Assigned) {
			return
		}
		start := r.Latest(model.TaskStart, nil)
		if task != model.TaskStart || start == nil || start.Optional {
			rn.notify(r, r.Assigned, task, points.pre, points.preDone)
		}
		rn.notifyPost(r, r.Assigned, task, points)
	}
}

// notifyOfFencing has the instances that remain told, after a fencing, of the
// stop of r that it implied (SCHEDULER.md 26). Whether an instance remains is judged
// by what is known when fencing is decided: one that only then turns out to have
// to stop is told as well.
func (rn *transition) notifyOfFencing(r *model.Resource, fence *model.Action) {
	post := rn.NewActionAs(r, "post_notify_"+model.TaskStop, model.TaskNotify, 0, nil, fence.Optional)
	done := rn.NewActionAs(r, "confirmed-post_notify_"+model.TaskStop, model.TaskNotified, 0, nil, fence.Optional)
	for _, p := range []*model.Action{post, done} {
		p.Pseudo, p.Runnable = true, fence.Runnable
	}
	rn.Relate(fence, post, model.RelImply)
	rn.Relate(post, done, model.RelImply)
	points := &notifications{post: post, postDone: done}
	r.TopInBundle().Primitives(func(each *model.Resource) { rn.notifyInstance(each, model.TaskStop, points) })
}

// cannotConnect tells whether the node's connection is to come up, or stay up,
// and cannot.
func cannotConnect(n *model.Node) bool {
	if !n.BehindConnection() || n.Connection == nil {
		return false
	}
	if n.Connection.NextRole == settings.RoleStopped {
		return true
	}
	start := n.Connection.Latest(model.TaskStart, nil)
	return start != nil && !start.Runnable
}

func (rn *transition) notifyPost(r *model.Resource, n *model.Node, task string, points *notifications) {
	rn.notify(r, n, task, points.post, points.postDone)
	if points.postDone == nil {
		return
	}
	for _, mon := range r.Actions {
		if mon.Interval != 0 && mon.Task != model.TaskCancel {
			rn.Relate(points.postDone, mon, model.RelSeq)
		}
	}
}

// notify tells the instance r on n of what is going on, between two points.
func (rn *transition) notify(r *model.Resource, n *model.Node, task string, point, done *model.Action) {
	if point == nil || done == nil || !n.Online || !point.Runnable {
		return
	}
	before, _, _ := strings.Cut(point.Key, "_notify_")
	a := rn.NewActionAs(r, before+"_notify_"+task, model.TaskNotify, 0, n, point.Optional)
	a.Detail = before + "-" + task
	rn.Relate(point, a, model.RelSeq)
	rn.Relate(a, done, model.RelSeq)
}
