package act

import (
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// orderRemoteActions relates actions on remote and guest nodes to their
// connections (SCHEDULER.md 28).
func (rn *transition) orderRemoteActions() {
	for i := len(rn.Actions) - 1; i >= 0; i-- { // newest first: where relations contradict, their order matters
		a := rn.Actions[i]
		r := a.Resource
		if r == nil {
			continue
		}
		if r.IsConnection && a.Task == model.TaskClearFail {
			rn.Order(model.Exactly(a), model.Of(r, model.TaskStart), model.RelSeq)
			continue
		}
		if a.Node == nil || !a.Node.BehindConnection() || a.Node.Connection == nil {
			continue
		}
		if a.Pseudo { // what is implied, such as the start that ends a migration, needs no connection
			if a.Task == model.TaskStart {
				rn.impliedStarts = append(rn.impliedStarts, a)
			}
			continue
		}
		connection := a.Node.Connection
		if a.Task == model.TaskStart {
			// If the connection cannot be made, the resource stays where it is.
			for _, stop := range r.Actions {
				if stop.Task == model.TaskStop && stop.Node != a.Node {
					rn.Order(model.Of(connection, model.TaskStart), model.Exactly(stop), model.RelSeq)
				}
			}
		}
		if a.Node.IsGuest() {
			rn.orderGuestAction(a, connection)
		} else {
			rn.orderRemoteAction(a, connection)
		}
	}
}

// connectRealStarts: starts that were implied by migrations and turned out to be
// real need the connection after all.
func (rn *transition) connectRealStarts() {
	for _, a := range rn.impliedStarts {
		if a.Pseudo {
			continue
		}
		c := a.Node.Connection
		start := c.Latest(model.TaskStart, nil)
		if start != nil {
			rn.Relate(start, a, model.RelBlock|model.RelGuestOK)
		} else if len(c.Active) == 0 {
			a.Runnable = false
		}
		rn.propagate(a)
		for i := len(a.After) - 1; i >= 0; i-- {
			rn.propagate(a.After[i].Then)
		}
	}
}

// afterStart orders a after the start of a connection or container. The kinds
// are none that a configured order would have, which would hide these
// (SCHEDULER.md 25.1).
func (rn *transition) afterStart(r *model.Resource, a *model.Action, more model.RelKind) {
	rn.Order(model.Of(r, model.TaskStart), model.Exactly(a), model.RelBlock|model.RelGuestOK|more)
}

// beforeStop orders a before the stop of a connection.
func (rn *transition) beforeStop(a *model.Action, connection *model.Resource, more model.RelKind) {
	rn.Order(model.Exactly(a), model.Of(connection, model.TaskStop), model.RelGuestOK|more)
}

func (rn *transition) orderGuestAction(a *model.Action, connection *model.Resource) {
	container := connection.Container
	if container == nil {
		return
	}
	if container.Failed {
		rn.FenceNode(a.Node, "container failed", false)
	}
	switch a.Task {
	case model.TaskStart, model.TaskPromote:
		rn.afterStart(container, a, model.RelImply)
		rn.afterStart(connection, a, model.RelNone)
	case model.TaskStop, model.TaskDemote, model.TaskMigrateTo, model.TaskMigrateFrom: // the same connection carries them
		if !container.Failed { // else implied by the stop of the container
			rn.beforeStop(a, connection, model.RelSeq)
		}
	default:
		switch {
		case a.Interval == 0:
			rn.afterStart(connection, a, model.RelNone)
		case a.Task != model.TaskCancel:
			rn.afterStart(connection, a, model.RelImply)
		}
	}
}

// connectionState is what can be expected of a remote node's connection.
type connectionState uint8

const (
	connectionAlive   connectionState = iota
	connectionUnknown                 // not running yet
	connectionResting                 // on its way to another host
	connectionStopped                 // cleanly going away
	connectionFailed                  // lost for good
)

func (rn *transition) connectionState(n *model.Node) connectionState {
	c := n.Connection
	host := c.Current()
	if c.NextRole == settings.RoleStopped || c.Assigned == nil {
		switch {
		case host != nil && host.Unclean:
			return connectionFailed
		case !c.Failed:
			return connectionStopped
		case c.NextRole == settings.RoleStopped && c.Reconnect > 0 && n.WasFenced && !n.ShutdownRequested():
			return connectionUnknown
		}
		return connectionFailed
	}
	switch {
	case host == nil:
		return connectionUnknown
	case host.Unclean || !host.Online:
		return connectionResting
	case len(c.Active) > 1 && c.PartialSource != nil && c.PartialTarget != nil:
		return connectionResting
	}
	return connectionAlive
}

func (rn *transition) orderRemoteAction(a *model.Action, c *model.Resource) {
	state := rn.connectionState(a.Node)
	switch {
	case a.Task == model.TaskStart || a.Task == model.TaskPromote:
		if state == connectionFailed {
			rn.afterStart(c, a, model.RelImply)
		} else {
			rn.afterStart(c, a, model.RelNone)
		}
	case a.Task == model.TaskStop || a.Task == model.TaskMigrateTo || a.Task == model.TaskMigrateFrom: // the same connection carries them
		switch {
		case state == connectionAlive:
			rn.beforeStop(a, c, model.RelImplyBack)
		case state == connectionFailed:
			// Fencing is the only way to stop it.
			rn.FenceNode(a.Node, "resources are active but connection is unrecoverable", false)
		case c.NextRole == settings.RoleStopped:
			rn.beforeStop(a, c, model.RelImplyBack)
		default:
			rn.afterStart(c, a, model.RelNone)
		}
	case a.Task == model.TaskDemote:
		if state == connectionResting || state == connectionUnknown {
			rn.afterStart(c, a, model.RelNone)
		}
	case a.Interval != 0 && a.Task != model.TaskCancel:
		rn.afterStart(c, a, model.RelImply)
	default:
		if a.Task == model.TaskMonitor && state == connectionFailed {
			rn.FenceNode(a.Node, "resources are in unknown state and connection is unrecoverable", false)
		}
		switch {
		case c.Current() == nil || state != connectionStopped:
			rn.afterStart(c, a, model.RelNone)
		case a.Task == model.TaskCancel: // what cannot be cancelled since it is stopped keeps nothing up
			rn.Order(model.Exactly(a), model.Of(c, model.TaskStop), model.RelSeq)
		default:
			rn.beforeStop(a, c, model.RelBlock)
		}
	}
}

// router is the cluster node whose connection carries an action on a remote or
// guest node, nil if it needs none.
func (rn *transition) router(a *model.Action) *model.Node {
	n := a.Node
	if n == nil || !n.BehindConnection() || n.Connection == nil {
		return nil
	}
	c := n.Connection
	began, ended := c.Current(), c.Assigned
	switch {
	case began == nil:
		return ended
	case ended == nil || began == ended:
		return began
	}
	task := a.Task
	if task == model.TaskNotify {
		task = notifiedTask(a)
	}
	switch task {
	case model.TaskStop, model.TaskDemote, model.TaskCancel, model.TaskMigrateFrom, model.TaskMigrateTo:
		if c.PartialTarget != nil && c.AllowMigrate {
			return ended
		}
		return began
	}
	return ended
}
