package act

import (
	"cmp"
	"slices"

	"linuxha/internal/scheduler/model"
)

// groupActions creates the actions of a group's members and the points between
// which they happen.
func (rn *transition) groupActions(g *model.Resource) {
	for _, m := range g.Children {
		rn.actionsFor(m)
	}
	for _, task := range []string{model.TaskStart, model.TaskRunning, model.TaskStop, model.TaskStopped} {
		rn.NewPoint(g, task, true, true)
	}
	if g.Options.Promotable || g.Parent != nil && g.Parent.Promotable {
		for _, task := range []string{model.TaskDemote, model.TaskDemoted, model.TaskPromote, model.TaskPromoted} {
			rn.NewPoint(g, task, true, true)
		}
	}
}

// instanceState sums up what happens to the instances of a collective.
type instanceState struct{ active, starting, stopping, restarting bool }

func (s *instanceState) look(r *model.Resource) {
	if !r.IsPrimitive() {
		for _, c := range r.Children {
			s.look(c)
		}
		return
	}
	if len(r.Active) > 0 {
		s.active = true
	}
	starting, stopping := false, false
	for _, a := range r.Actions {
		switch {
		case a.Optional:
		case a.Task == model.TaskStart && a.Runnable:
			starting = true
		case a.Task == model.TaskStop && (a.Pseudo || a.Runnable):
			stopping = true
		}
	}
	s.starting = s.starting || starting
	s.stopping = s.stopping || stopping
	s.restarting = s.restarting || starting && stopping
}

// instancePoints creates the points between which all instances start and stop.
func (rn *transition) instancePoints(c *model.Resource, instances []*model.Resource) (start, running, stop, stopped *model.Action) {
	var state instanceState
	for _, each := range instances {
		state.look(each)
	}
	start = rn.NewPoint(c, model.TaskStart, !state.starting, true)
	running = rn.NewPoint(c, model.TaskRunning, !state.starting, false)
	running.Runnable = state.active || state.starting
	stop = rn.NewPoint(c, model.TaskStop, !state.stopping, true)
	stopped = rn.NewPoint(c, model.TaskStopped, !state.stopping, true)
	if !state.restarting {
		stop.Migratable = true
	}
	return start, running, stop, stopped
}

func (rn *transition) cloneActions(c *model.Resource) {
	for _, each := range c.Children {
		rn.actionsFor(each)
	}
	start, running, stop, stopped := rn.instancePoints(c, c.Children)
	if c.Clone.Independent && sharesANode(c.Children) {
		rn.Relate(stopped, start, model.RelSeq)
	}
	d := &cloneNotifications{}
	rn.notifications[c] = d
	d.start = rn.notifyPoints(c, start, running)
	d.stop = rn.notifyPoints(c, stop, stopped)
	if d.start != nil && d.stop != nil {
		rn.Relate(d.stop.postDone, d.start.pre, model.RelSeq)
	}
	if !c.Promotable {
		return
	}
	promoting, demoting := false, false
	for _, each := range c.Children {
		up, down := changesRole(each)
		promoting, demoting = promoting || up, demoting || down
	}
	promote := rn.NewPoint(c, model.TaskPromote, !promoting, true)
	promoted := rn.NewPoint(c, model.TaskPromoted, !promoting, true)
	d.promote = rn.notifyPoints(c, promote, promoted)
	demote := rn.NewPoint(c, model.TaskDemote, !demoting, true)
	demoted := rn.NewPoint(c, model.TaskDemoted, !demoting, true)
	d.demote = rn.notifyPoints(c, demote, demoted)
	if d.promote == nil {
		return
	}
	rn.Relate(d.stop.postDone, d.promote.pre, model.RelSeq)
	rn.Relate(d.start.postDone, d.promote.pre, model.RelSeq)
	rn.Relate(d.demote.postDone, d.promote.pre, model.RelSeq)
	rn.Relate(d.demote.postDone, d.start.pre, model.RelSeq)
	rn.Relate(d.demote.postDone, d.stop.pre, model.RelSeq)
}

// sharesANode tells whether an instance starts on a node where another one stops.
func sharesANode(instances []*model.Resource) bool {
	first := map[*model.Node]*model.Resource{}
	var meets func(instance, r *model.Resource) bool
	meets = func(instance, r *model.Resource) bool {
		for _, a := range r.Actions {
			if !a.Optional && a.Node != nil && (a.Task == model.TaskStart || a.Task == model.TaskStop) {
				if first[a.Node] = cmp.Or(first[a.Node], instance); first[a.Node] != instance {
					return true
				}
			}
		}
		return slices.ContainsFunc(r.Children, func(member *model.Resource) bool { return meets(instance, member) })
	}
	return slices.ContainsFunc(instances, func(r *model.Resource) bool { return meets(r, r) })
}

// changesRole tells whether some part of r must be promoted or demoted.
func changesRole(r *model.Resource) (promoting, demoting bool) {
	for _, c := range r.Children {
		p, d := changesRole(c)
		promoting, demoting = promoting || p, demoting || d
	}
	for _, a := range r.Actions {
		if a.Optional {
			continue
		}
		switch a.Task {
		case model.TaskPromote:
			promoting = true
		case model.TaskDemote:
			demoting = true
		}
	}
	return promoting, demoting
}

func (rn *transition) bundleActions(b *model.Resource) {
	for _, p := range b.Bundle.Replicas {
		for _, r := range []*model.Resource{p.Address, p.Container, p.Connection} {
			if r != nil {
				rn.actionsFor(r)
			}
		}
	}
	rn.instancePoints(b, containers(b))
	if inner := b.Bundle.Inner; inner != nil {
		rn.actionsFor(inner)
		if inner.Promotable {
			for _, task := range []string{model.TaskPromote, model.TaskPromoted, model.TaskDemote, model.TaskDemoted} {
				rn.NewPoint(b, task, true, true)
			}
		}
	}
}
