package act

import (
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// recurringActions schedules, keeps and cancels the recurring monitors of r
// (SCHEDULER.md 19).
func (rn *transition) recurringActions(r *model.Resource) {
	if r.Blocked || r.Maintenance {
		return
	}
	n := r.Assigned
	var start *model.Action
	if n != nil && !n.Maintenance && (r.NextRole != settings.RoleStopped || !r.Managed) {
		start = rn.StartAction(r, n, true)
	}
	for _, op := range r.Ops {
		if op.Interval == 0 || !op.Enabled || op.Duplicate || !mayRecur(op.Name) {
			continue
		}
		if start != nil {
			rn.monitorActive(r, op, n, start)
		}
		if op.Role == settings.RoleStopped && r.Unique {
			rn.monitorStopped(r, op, n)
		}
	}
}

// mayRecur tells whether an operation can be repeated: those that change a
// state cannot.
func mayRecur(name string) bool {
	switch name {
	case model.TaskStart, model.TaskStop, model.TaskPromote, model.TaskDemote, model.TaskMigrateTo, model.TaskMigrateFrom, model.TaskReload, "reload":
		return false
	}
	return true
}

// monitorActive schedules a monitor where r will be active, or cancels it if it
// runs but is for another role.
func (rn *transition) monitorActive(r *model.Resource, op *model.Operation, n *model.Node, start *model.Action) {
	running := rn.FindAction(r, op.Name, op.Interval, n)
	optional := running != nil && start.Optional && !running.Reschedule
	if op.Role == settings.RoleUnknown && r.NextRole == settings.RolePromoted || op.Role != settings.RoleUnknown && op.Role != r.NextRole {
		// A promotion may wait long, say for a fencing. The monitor has to watch until then.
		changesRole := r.Role > settings.RoleStopped && (r.Role == settings.RolePromoted) != (r.NextRole == settings.RolePromoted)
		if !optional || changesRole && rn.Status.RoleChangesEndMonitors {
			return
		}
		cancel := rn.CancelAction(r, op.Name, op.Interval, n)
		before := ""
		switch {
		case r.Role == settings.RolePromoted:
			before = model.TaskDemote
		case r.Role < settings.RoleStarted:
		case r.NextRole == settings.RolePromoted:
			before = model.TaskPromote
		case r.NextRole == settings.RoleStopped:
			before = model.TaskStop
		}
		if before != "" {
			rn.Order(model.Exactly(cancel), model.Of(r, before), model.RelBlock)
		}
		return
	}

	mon := rn.NewAction(r, op.Name, op.Interval, n, optional)
	if !start.Runnable || !n.Online || n.Unclean {
		mon.Runnable = false
	}
	if r.NextRole == settings.RolePromoted {
		mon.ExpectRC = 8
	}
	if !r.Managed {
		return
	}
	rn.Order(model.Of(r, model.TaskStart), model.Exactly(mon), model.RelImply|model.RelBlock)
	rn.Order(model.Of(r, model.TaskReload), model.Exactly(mon), model.RelImply|model.RelBlock)
	switch {
	case r.NextRole == settings.RolePromoted && rn.Status.RoleChangesEndMonitors:
		rn.Order(model.Of(r, model.TaskPromote), model.Exactly(mon), model.RelImply|model.RelBlock)
	case r.NextRole == settings.RolePromoted:
		rn.Order(model.Of(r, model.TaskPromote), model.Exactly(mon), model.RelSeq|model.RelBlock)
	case r.Role == settings.RolePromoted:
		rn.Order(model.Of(r, model.TaskDemote), model.Exactly(mon), model.RelSeq|model.RelBlock)
	}
}

// monitorStopped schedules a monitor for role Stopped on every node but the one
// where r will be, where it is cancelled.
func (rn *transition) monitorStopped(r *model.Resource, op *model.Operation, at *model.Node) {
	if at != nil && rn.FindAction(r, op.Name, op.Interval, at) != nil {
		cancel := rn.CancelAction(r, op.Name, op.Interval, at)
		if r.NextRole == settings.RoleStarted || r.NextRole == settings.RoleUnpromoted {
			rn.Order(model.Exactly(cancel), model.Of(r, model.TaskStart), model.RelBlock)
		}
	}
	for _, n := range rn.Nodes {
		if n == at {
			continue
		}
		optional := rn.FindAction(r, op.Name, op.Interval, n) != nil
		mon := rn.NewAction(r, op.Name, op.Interval, n, optional)
		mon.ExpectRC = 7
		for _, first := range []*model.Action{r.ActionOn(model.TaskMonitor, n), r.ActionOn(model.TaskStop, n)} {
			if first == nil {
				continue
			}
			if first.Task == model.TaskStop && !first.Runnable {
				mon.Runnable = false // it runs there, and stays
			}
			if r.Managed {
				rn.Order(model.Exactly(first), model.Exactly(mon), model.RelImply|model.RelBlock)
			}
		}
		if !n.Online || n.Unclean {
			mon.Runnable = false
		}
	}
}
