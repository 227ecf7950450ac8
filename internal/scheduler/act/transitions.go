package act

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// createActions creates probes and the actions that bring every resource to
// its place and role (SCHEDULER.md 17 to 21, 26).
func (rn *transition) createActions() {
	rn.createProbes()
	rn.clearRemovedFailures()
	rn.restartRenamed()
	for _, r := range rn.Resources {
		rn.actionsFor(r)
	}
	rn.holdDependentsOfFailures()
}

func (rn *transition) actionsFor(r *model.Resource) {
	switch {
	case r.IsPrimitive():
		rn.primitiveActions(r)
	case r.IsGroup():
		rn.groupActions(r)
	case r.IsClone():
		rn.cloneActions(r)
	case r.IsBundle():
		rn.bundleActions(r)
	}
}

// clearRemovedFailures forgets the failures of what is not configured any more.
func (rn *transition) clearRemovedFailures() {
	for _, r := range rn.Resources {
		if !r.Removed {
			continue
		}
		for _, n := range rn.Nodes {
			if !n.Online {
				continue
			}
			if count, _ := rn.OwnFailCount(r, n, true); count > 0 {
				clear := rn.ClearFailures(r, n, "it is removed")
				rn.Order(model.Exactly(clear), model.Of(r, model.TaskStop), model.RelSeq)
			}
		}
	}
}

// nextStep is the role that a resource passes next on its way from one role to
// another.
func nextStep(from, to settings.Role) settings.Role {
	switch from {
	case settings.RoleStopped:
		if to == settings.RolePromoted {
			return settings.RoleUnpromoted
		}
	case settings.RoleStarted:
		if to == settings.RoleUnknown {
			return settings.RoleStopped
		}
	case settings.RoleUnpromoted:
		if to == settings.RoleStarted || to == settings.RoleUnknown {
			return settings.RoleStopped
		}
	case settings.RolePromoted:
		switch to {
		case settings.RolePromoted:
		case settings.RoleUnknown:
			return settings.RoleStopped
		default:
			return settings.RoleUnpromoted
		}
	default:
		return settings.RoleStopped
	}
	return to
}

// step creates the actions of one step of a resource between two roles.
func (rn *transition) step(r *model.Resource, from, to settings.Role, n *model.Node, optional bool) {
	switch {
	case from == to:
	case from == settings.RolePromoted:
		rn.demote(r, optional)
	case to == settings.RolePromoted:
		rn.promote(r, n, optional)
	case from == settings.RoleStopped:
		rn.start(r, n, optional)
	case to == settings.RoleStopped:
		rn.stop(r, optional)
	}
}

// primitiveActions walks one primitive from its present state to the wanted one
// (SCHEDULER.md 17).
func (rn *transition) primitiveActions(r *model.Resource) {
	if r.NextRole == settings.RoleUnknown {
		r.NextRole = settings.RoleStopped
		if r.Assigned != nil {
			r.NextRole = settings.RoleStarted
		}
	}
	current := r.Current()
	for _, n := range r.Dangling {
		stop := rn.StopAction(r, n, false)
		stop.Dangling = true
		because(stop, cluster.Cause{}, "dangling migration")
	}

	mustStop, mustPromote, mayMigrate := false, false, false
	moving := current != nil && r.Assigned != nil && current != r.Assigned && r.NextRole >= settings.RoleStarted
	if moving {
		mayMigrate = rn.canMigrate(r, current)
		mustStop = true
	}
	multiple := false
	switch {
	case r.PartialSource != nil && mayMigrate && len(r.Active) == 2 &&
		current == r.PartialSource && r.Assigned == r.PartialTarget:
		// Goes on.
	case r.PartialSource != nil || r.PartialTarget != nil:
		mustStop = true
		r.PartialSource, r.PartialTarget = nil, nil
		mayMigrate = false
	case r.Requires.Fencing():
		multiple = len(r.Active) > 1
	default:
		multiple = cleanActive(r) > 1
	}
	r.StopUnexpected = false
	if multiple {
		switch r.OnMultiple {
		case settings.MultipleStopStart:
			mustStop = true
		case settings.MultipleStopUnexpected:
			mustStop = true
			r.StopUnexpected = true
		}
	}

	if r.StartPending { // also without a node, for what comes after it
		rn.StartAction(r, r.Assigned, true).Always = true
	}
	switch {
	case moving:
	case r.Failed:
		if r.MustStop {
			mustStop = true
		} else if r.NextRole == settings.RolePromoted {
			mustPromote = true
		}
	case r.Blocked:
		mustStop = true
	case r.Role > settings.RoleStarted && current != nil && r.Assigned != nil:
		if !rn.StartAction(r, r.Assigned, true).Optional {
			mustStop = true
		}
	}

	switch {
	case !r.ActiveOn(r.EndingNode):
	case r.EndingTask == model.TaskStop:
		mustStop, mayMigrate = true, false
	case r.Role == settings.RolePromoted && r.NextRole == settings.RolePromoted:
		rn.demote(r, false)
		mustPromote = true
	}

	rn.restartActions(r, mustStop, mustPromote)
	for at := r.Role; at != r.NextRole; {
		next := nextStep(at, r.NextRole)
		rn.step(r, at, next, r.Assigned, false)
		at = next
	}
	if !rn.Keeps(r, r.Assigned) { // the new agent could not monitor what the former one has started
		rn.recurringActions(r)
	}
	if mayMigrate {
		rn.migrationActions(r, current)
	}
}

// cleanActive counts the nodes where r is active that need no fencing.
func cleanActive(r *model.Resource) int {
	count := 0
	for _, n := range r.Active {
		if n.Online && !n.Unclean {
			count++
		}
	}
	return count
}

// restartActions brings a resource down to Stopped and up to its present role
// again. Unless required, these actions are optional: they exist so that other
// resources can make them required.
func (rn *transition) restartActions(r *model.Resource, mustStop, mustPromote bool) {
	r.Restarting = true
	at := r.Role
	if at == settings.RoleUnknown {
		at = settings.RoleStopped
	}
	for at != settings.RoleStopped {
		next := nextStep(at, settings.RoleStopped)
		rn.step(r, at, next, nil, !mustStop)
		at = next
	}
	for r.Role <= r.NextRole && at < r.Role && !r.Blocked {
		next := nextStep(at, r.Role)
		required := mustStop || next == settings.RolePromoted && mustPromote
		rn.step(r, at, next, r.Assigned, !required)
		at = next
	}
	r.Restarting = false
}

// staysOn tells whether n is the one of several nodes where a resource was found
// active that it is expected on, so that it is spared the restart there.
func staysOn(r *model.Resource, n *model.Node) bool {
	return r.StopUnexpected && r.Restarting && r.NextRole > settings.RoleStopped && n != nil && r.Assigned == n &&
		slices.Contains(r.Active, n)
}

func (rn *transition) stop(r *model.Resource, optional bool) {
	for _, n := range append([]*model.Node(nil), r.Active...) {
		if staysOn(r, n) {
			continue
		}
		optionalHere := optional
		if r.PartialTarget != nil {
			if n == r.PartialTarget && n == r.Assigned {
				continue
			}
			optionalHere = false
		}
		stop := rn.StopAction(r, n, optionalHere)
		switch {
		case r.Assigned == nil:
			stop.Reason = "node availability"
		case r.Restarting && r.StopUnexpected:
			because(stop, cluster.Cause{}, "being multiply active")
		case r.Restarting && r.Failed && !optional:
			because(stop, cluster.Cause{Failed: true}, "failure")
		}
		if !r.Managed {
			stop.Runnable = false
		}
		if r.Requires == settings.RequireUnfencing {
			unfence := rn.FenceAction(n, "on", true, "", false)
			rn.Relate(stop, unfence, model.RelImplyBack)
		}
	}
}

func (rn *transition) start(r *model.Resource, n *model.Node, optional bool) {
	start := rn.StartAction(r, n, true)
	if n != nil {
		rn.orderUnfencing(r, n, start, model.RelImply)
	}
	if start.Runnable && !optional {
		start.Optional = false
	}
	if staysOn(r, n) {
		start.Pseudo = true
	}
}

func (rn *transition) promote(r *model.Resource, n *model.Node, optional bool) {
	if start := r.ActionOn(model.TaskStart, n); start != nil && !start.Runnable {
		if promote := r.ActionOn(model.TaskPromote, n); promote != nil {
			promote.Runnable = false
		}
		return
	}
	promote := rn.NewAction(r, model.TaskPromote, 0, n, optional)
	if staysOn(r, n) {
		promote.Pseudo = true
	}
}

func (rn *transition) demote(r *model.Resource, optional bool) {
	for _, n := range r.Active {
		if !staysOn(r, n) {
			rn.NewAction(r, model.TaskDemote, 0, n, optional)
		}
	}
}

// canMigrate tells whether r may move by live migration from its current node.
func (rn *transition) canMigrate(r *model.Resource, current *model.Node) bool {
	if !r.AllowMigrate || !r.Managed || r.Failed || r.StartPending || current.Unclean || r.Assigned == nil || r.Assigned.Unclean {
		return false
	}
	if slices.Contains(rn.Status.Unmigratable, r.ID) {
		return false
	}
	// A node that shuts down cannot wait for another attempt.
	return !current.Shutdown || !slices.ContainsFunc(rn.Status.SoftBans, func(b cluster.SoftBan) bool {
		return b.Resource == r.ID && b.Node == r.Assigned.Name && rn.Now.Before(b.MigrateAt)
	})
}

// migrationActions creates the actions of a live migration beside the stop and
// start that it stands for (SCHEDULER.md 21).
func (rn *transition) migrationActions(r *model.Resource, source *model.Node) {
	target := r.Assigned
	start := rn.StartAction(r, target, true)
	stop := rn.StopAction(r, source, true)
	from := rn.NewAction(r, model.TaskMigrateFrom, 0, target, start.Optional)
	from.Migratable, from.Requires = true, start.Requires
	start.Migratable, stop.Migratable = true, true
	start.Pseudo = true // more simply done than taking it out of the graph
	if r.PartialTarget == nil {
		to := rn.NewAction(r, model.TaskMigrateTo, 0, source, start.Optional)
		to.Migratable, to.Requires = true, start.Requires
		rn.Order(model.Of(r, model.TaskMonitor), model.Of(r, model.TaskMigrateTo), model.RelSeq)
		rn.Order(model.Of(r, model.TaskMigrateTo), model.Of(r, model.TaskMigrateFrom), model.RelSeq|model.RelBlock|model.RelMigrBlock) // nothing arrives that cannot leave
		setMigration(to, source, target)
	}
	rn.Order(model.Of(r, model.TaskMigrateFrom), model.Of(r, model.TaskStop), model.RelSeq|model.RelMigrBlock)
	rn.Order(model.Of(r, model.TaskMigrateFrom), model.Of(r, model.TaskStart), model.RelSeq|model.RelElseReal|model.RelMigrBlock)
	setMigration(from, source, target)
}

func setMigration(a *model.Action, source, target *model.Node) {
	a.Meta = map[string]string{"migrate_source": source.Name, "migrate_target": target.Name}
}
