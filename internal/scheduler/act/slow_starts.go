package act

import (
	"slices"
	"strings"

	"linuxha/internal/scheduler/model"
)

// bypassSlowStarts lets a clone's promotion pass the starts that are already under way on other
// nodes, and so cannot be postponed. Those instances get their notifications when they have started,
// and nothing waits for their answers (SCHEDULER.md 14).
func (rn *transition) bypassSlowStarts() {
	if !rn.Status.SplitsHandovers {
		return
	}
	for _, c := range rn.Resources {
		if !c.IsClone() || !c.Promotable {
			continue
		}
		starting := slowStarts(c)
		if len(starting) == 0 {
			continue
		}
		d := rn.notifications[c]
		cut(c.ActionOn(model.TaskRunning, nil), c.ActionOn(model.TaskPromote, nil))
		if d.promote == nil {
			continue
		}
		cut(d.start.postDone, d.promote.pre)
		c.Primitives(func(p *model.Resource) {
			for _, a := range p.Actions {
				if a.Task == model.TaskNotify && !a.Pseudo && slices.Contains(starting, a.Node) && !strings.HasSuffix(a.Detail, model.TaskStart) {
					for _, o := range a.After {
						o.Kind = model.RelNone
					}
				}
			}
		})
	}
}

// slowStarts returns the nodes on which instances start, if all those starts are under way, and
// instances are to be promoted on other nodes only.
func slowStarts(c *model.Resource) (starting []*model.Node) {
	var promoting []*model.Node
	underWay := true
	c.Primitives(func(p *model.Resource) {
		for _, a := range p.Actions {
			switch {
			case a.Pseudo || !wanted(a):
			case a.Task == model.TaskPromote:
				promoting = append(promoting, a.Node)
			case a.Task == model.TaskStart:
				starting = append(starting, a.Node)
				underWay = underWay && p.UnderWay && p.PendingTask == model.TaskStart && p.PendingNode == a.Node
			}
		}
	})
	if !underWay || len(promoting) == 0 || slices.ContainsFunc(promoting, func(n *model.Node) bool { return slices.Contains(starting, n) }) {
		return nil
	}
	return starting
}

func cut(first, then *model.Action) {
	for _, o := range then.Before {
		if o.First == first {
			o.Kind = model.RelNone
		}
	}
}
