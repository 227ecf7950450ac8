package read

import (
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// failed takes in an operation that failed (SCHEDULER.md 9).
func (u *historyReader) failed(e *event) {
	rn, r := u.run, u.resource
	policy, after := rn.OnFail(r, e.Operation, e.IntervalMS, u.node)
	if policy == model.FailFence && model.IsHalfStarted(e.HistoryEntry) {
		policy = model.FailBlock
	}
	switch {
	case e.status == cluster.StatusNotInstalled:
		if policy == model.FailIgnore {
			policy = model.FailMigrate
		}
		rn.Ban(u.wholeClone(), u.node, -model.Infinity, "agent not installed")
		u.recordFailure(e, policy, after)
		return
	case e.status == cluster.StatusNotConnected && u.node.BehindConnection():
		if c := u.node.Connection; c != nil && c.Managed {
			c.Failed, c.MustStop = true, true
		}
	}
	if policy == model.FailIgnore || policy == model.FailRestartContainer && e.Operation == model.TaskStop {
		u.succeeded(e, e.expected)
		r.FailureIgnored = true
		if policy == model.FailRestartContainer && u.policy <= model.FailRestart {
			u.policy = policy
		}
		return
	}
	u.recordFailure(e, policy, after)
	switch e.status {
	case cluster.StatusHardError:
		rn.Ban(u.wholeClone(), u.node, -model.Infinity, "hard error")
	case cluster.StatusFatalError:
		rn.Ban(u.wholeClone(), nil, -model.Infinity, "fatal error")
	}
}

// recordFailure does what a failed operation means at once.
func (u *historyReader) recordFailure(e *event, policy model.OnFail, after settings.Role) {
	rn, r := u.run, u.resource
	u.lastFailure = e.HistoryEntry
	u.policy = max(u.policy, policy)
	switch e.Operation {
	case model.TaskStop:
		rn.Ban(r, u.node, -model.Infinity, "stop failed")
	case model.TaskMigrateTo:
		u.migrateToFailed(e)
	case model.TaskMigrateFrom:
		u.migrateFromFailed(e)
	case model.TaskPromote:
		r.Role = settings.RolePromoted
	case model.TaskDemote:
		switch {
		case policy == model.FailBlock:
			r.Role = settings.RolePromoted
			r.NextRole = settings.RoleStopped
		case e.rc == cluster.CodeNotRunning:
			r.Role = settings.RoleStopped
		default: // it will be stopped for recovery; Promoted would loop
			r.Role = settings.RoleUnpromoted
		}
	}
	if e.probe && e.rc == cluster.CodeNotInstalled {
		r.Role = settings.RoleStopped
	} else if r.Role < settings.RoleStarted {
		r.SetActive()
	}
	if after != settings.RoleStarted && r.NextRole < after {
		r.NextRole = after
	}
	if after == settings.RoleStopped {
		rn.Ban(u.wholeClone(), nil, -model.Infinity, "failed")
	}
}

// conclude turns the role and the failure policy that the history left into the
// resource's state on the node.
func (u *historyReader) conclude() {
	rn, r, n := u.run, u.resource, u.node
	active := r.Role > settings.RoleStopped
	if r.Role != settings.RoleUnknown && !u.history.Source.Stale {
		for a := r; a != nil; a = a.Parent {
			a.Known.Put(n)
			if a.Unique {
				break
			}
		}
	}
	if active && !n.Online && !n.Maintenance && r.Managed {
		u.activeOnDeadNode()
	}
	u.noteEnding()
	policy := u.policy
	if n.Unclean { // fencing takes care of it
		policy = model.FailIgnore
	}
	u.applyPolicy(policy, active)

	if r.Failed && r.IsConnection {
		if remote := rn.Node(r.ID); remote != nil && remote.Unclean {
			remote.Unseen = false // the connection is no way to learn more
		}
	}
	switch {
	case r.Role > settings.RoleStopped:
		rn.addActive(r, n, u.policy != model.FailIgnore)
		switch policy {
		case model.FailIgnore:
		case model.FailDemote, model.FailBlock:
			r.Failed = true
		default:
			r.Failed, r.MustStop = true, true
		}
	case strings.Contains(r.HistoryName, ":") && r.HistoryName != r.ID:
		r.HistoryName, r.Renamed = r.Config.ID, false // else stopped instances keep their old number
		if r.Unique {
			r.HistoryName = r.ID
		}
	default:
		for _, a := range r.Actions {
			if a.Task == model.TaskStop && a.Node == n {
				a.Optional = true
			}
		}
	}
	if r.Role == settings.RoleStopped && r.PartialSource == n && r.PartialTarget != nil && len(r.Active) > 0 {
		r.Role = settings.RoleStarted
	}
}

// activeOnDeadNode: what may run on a node that is down can be taken over only
// when the node is fenced.
func (u *historyReader) activeOnDeadNode() {
	rn, r, n := u.run, u.resource, u.node
	switch {
	case n.IsGuest():
		r.Failed, r.MustStop = true, true
		rn.FenceNode(n, r.ID+" is thought to be active there", false)
	case rn.Options.Fencing:
		if n.IsRemote() && n.Connection != nil && !n.Connection.Failed {
			// Fence it only if the connection cannot be had elsewhere.
			n.Unseen = true
		}
		rn.FenceNode(n, r.ID+" is thought to be active there", false)
	}
}

// noteEnding takes in a stop or demotion in progress.
func (u *historyReader) noteEnding() {
	if u.node.Status == nil {
		return
	}
	for _, p := range u.node.Status.Ending {
		if p.Name == u.history.Name {
			u.resource.EndingTask, u.resource.EndingNode = p.Value, u.node
		}
	}
}

func (u *historyReader) applyPolicy(policy model.OnFail, active bool) {
	rn, r, n := u.run, u.resource, u.node
	switch policy {
	case model.FailDemote:
		r.Failed = true
		rn.NewAction(r, model.TaskDemote, 0, n, false)
	case model.FailFence:
		rn.FenceNode(n, r.ID+" failed there", false)
		n.BlamedOn = append(n.BlamedOn, r.ConfiguredID())
	case model.FailStandby:
		n.Standby = true
	case model.FailBlock:
		r.Managed, r.Blocked = false, true
	case model.FailMigrate:
		rn.Ban(r, n, -model.Infinity, "failed here")
	case model.FailStop:
		r.NextRole = settings.RoleStopped
	case model.FailRestart:
		if active {
			r.Failed, r.MustStop = true, true
			rn.NewAction(r, model.TaskStop, 0, n, false)
		}
	case model.FailRestartContainer:
		r.Failed, r.MustStop = true, true
		switch {
		case r.Container != nil && r.Bundled():
			// Where the container is may not have been read yet.
			rn.stopLater = append(rn.stopLater, r.Container)
		case r.Container != nil:
			rn.NewAction(r.Container, model.TaskStop, 0, n, false)
		case active:
			rn.NewAction(r, model.TaskStop, 0, n, false)
		}
	case model.FailResetRemote:
		r.Failed, r.MustStop = true, true
		if rn.Options.Fencing && r.IsConnection {
			if remote := rn.Node(r.ID); remote != nil && remote.IsRemote() && !remote.WasFenced {
				rn.FenceNode(remote, "remote connection is unrecoverable", false)
			}
		}
		if active {
			rn.NewAction(r, model.TaskStop, 0, n, false)
		}
		if r.Reconnect > 0 {
			r.NextRole = settings.RoleStopped
		}
	}
}

// addActive records that r is active on n, and what that means for its
// ancestors and for what is active on several nodes.
func (rn *Input) addActive(r *model.Resource, n *model.Node, failed bool) {
	if r.ActiveOn(n) {
		return
	}
	r.Active = append(r.Active, n)
	if r.IsPrimitive() {
		n.Active = append(n.Active, r)
		addPriority(r, n, failed)
		if n.Maintenance {
			r.Managed, r.Maintenance = false, true
		}
	}
	if !r.Managed {
		rn.Ban(r, n, model.Infinity, "unmanaged")
		for p := r.Parent; p != nil && n.Online; p = p.Parent {
			if p.ActiveOn(n) {
				p.ActiveAgain++
			} else {
				p.Active = append(p.Active, n)
			}
		}
		return
	}
	if multiplyActive(r) {
		rn.handleMultiple(r)
	}
	if r.Parent != nil {
		rn.addActive(r.Parent, n, false)
	}
}

// addPriority adds to a node's fencing priority, and to that of a guest's hosts.
func addPriority(r *model.Resource, n *model.Node, failed bool) {
	if r.Priority == 0 || failed {
		return
	}
	p := int(r.Priority)
	if r.Role == settings.RolePromoted {
		p++
	}
	n.Priority += p
	if c := n.Container(); c != nil {
		for _, host := range c.Active {
			host.Priority += p
		}
	}
}

// multiplyActive tells whether r is active on several nodes; where it requires
// no fencing, only clean ones count.
func multiplyActive(r *model.Resource) bool {
	if !r.IsPrimitive() {
		return false
	}
	if r.Requires.Fencing() {
		return len(r.Active) > 1
	}
	clean := 0
	for _, n := range r.Active {
		if n.Online && !n.Unclean {
			clean++
		}
	}
	return clean > 1
}

func (rn *Input) handleMultiple(r *model.Resource) {
	switch r.OnMultiple {
	case settings.MultipleStopOnly:
		for i := range r.Allowed {
			r.Allowed[i] = model.Absent
		}
		rn.Ban(r, nil, -model.Infinity, "active on several nodes")
	case settings.MultipleBlock:
		r.Managed, r.Blocked = false, true
		if p := r.Parent; p != nil && (p.IsGroup() || p.IsBundle()) && p.OnMultiple == settings.MultipleBlock {
			p.Primitives(func(member *model.Resource) { member.Managed, member.Blocked = false, true })
		}
	}
}

// expired tells whether an entry is too old to matter as a failure, and
// schedules that expired fail counts are cleared (SCHEDULER.md 9, "Expiry").
func (u *historyReader) expired(e *event) bool {
	rn, r, n := u.run, u.resource, u.node
	if e.status == cluster.StatusNotInstalled {
		return false
	}
	expired := false
	var counting model.Score
	count, last := model.RecordedFailures(r, n)
	// What was recorded before the failure for good still expires.
	r.FailsForGood = r.FailsForGood || count > 0 && r.FailTimeout > 0 && r.BlockedBy(e.HistoryEntry)
	if r.FailTimeout > 0 && e.LastRCChange >= 0 && !r.FailsForGood {
		expired = rn.Now.Unix() >= e.LastRCChange+r.FailTimeout && !u.waitsForFencing(e)
		if last == 0 || rn.Now.Unix() <= last+r.FailTimeout {
			counting = count
		}
		// Only an expired entry clears the counts, and those of a restarted daemon are newer than the failure.
		if count > 0 && counting == 0 {
			rn.Eval.RecheckAt(time.Unix(e.LastRCChange+r.FailTimeout, 0))
		}
	}
	lastFailure := strings.HasSuffix(e.ID, "_last_failure_0")
	clear := ""
	if expired {
		if count > 0 {
			if counting == 0 {
				clear = "it expired"
			} else {
				expired = false
			}
		} else if lastFailure && r.Reconnect > 0 {
			clear = "reconnect interval is set"
		}
	}
	if !expired && lastFailure && (e.Operation == model.TaskStart || e.Operation == model.TaskMonitor) && u.parametersChanged(e) {
		clear = "resource parameters have changed"
	}
	if clear != "" {
		a := rn.ClearFailures(r, n, clear)
		if rn.Options.Fencing && r.Reconnect > 0 {
			rn.clearAfterFencing(r, a)
		}
	}
	if expired && e.probe {
		switch e.rc {
		case cluster.CodeOK, cluster.CodeNotRunning, cluster.CodePromoted, cluster.CodeDegraded, cluster.CodeDegradedPromoted:
			expired = false
		}
	}
	return expired
}

// waitsForFencing: the failed monitor of a connection with a reconnect interval
// counts until its node was fenced.
func (u *historyReader) waitsForFencing(e *event) bool {
	r := u.resource
	if r.Reconnect == 0 || !u.run.Options.Fencing || e.IntervalMS == 0 || e.Operation != model.TaskMonitor {
		return false
	}
	remote := u.run.Node(r.ID)
	return remote != nil && !remote.WasFenced
}

// parametersChanged tells whether the definition of r changed since a failure.
func (u *historyReader) parametersChanged(e *event) bool {
	r := u.resource
	if r.IsConnection && u.run.Params(r, u.node)["addr"] == "#uname" {
		u.run.deferredFailures = append(u.run.deferredFailures, deferredCheck{r, u.history, e.HistoryEntry})
		return false
	}
	return u.run.changedSince(r, u.history, e.HistoryEntry)
}

// clearAfterFencing makes a connection's failures be forgotten only when its
// node was fenced.
func (rn *Input) clearAfterFencing(connection *model.Resource, clear *model.Action) {
	if n := rn.Node(connection.ID); n != nil {
		rn.Relate(rn.FenceAction(n, "", true, "", false), clear, model.RelImply)
	}
}
