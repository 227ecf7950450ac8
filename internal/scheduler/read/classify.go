package read

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// historyReader walks one node's history of one resource.
type historyReader struct {
	run      *Input
	resource *model.Resource
	node     *model.Node
	history  *model.NodeHistory

	policy      model.OnFail          // the most severe of the failures so far
	lastFailure *cluster.HistoryEntry // nil if none
}

// event is one entry with what it means.
type event struct {
	*cluster.HistoryEntry
	rc, expected int
	status       int
	probe        bool
}

func (e *event) key() string { return entryKey(e.HistoryEntry) }

// entryKey names an operation of a resource; entries of old releases have it as
// their id.
func entryKey(e *cluster.HistoryEntry) string {
	if e.Key != "" {
		return e.Key
	}
	return e.ID
}

// read takes in the next entry.
func (u *historyReader) read(index int) {
	entry := u.history.Entries[index]
	switch entry.Operation {
	case model.TaskMonitor, model.TaskStart, model.TaskStop, model.TaskPromote, model.TaskDemote, model.TaskMigrateTo, model.TaskMigrateFrom:
	case model.TaskNotify, "meta-data": // they tell nothing of the resource's state
		return
	default: // "asyncmon", which reports a failure by hand, a reload and others: it works, or it does not
		if entry.Status == cluster.StatusPending {
			return
		}
	}
	key, _ := model.ParseTransitionKey(entry.TransitionKey)
	e := &event{HistoryEntry: entry, rc: entry.RC, expected: key.Expected, status: entry.Status}
	e.probe = e.Operation == model.TaskMonitor && e.IntervalMS == 0
	if e.status == cluster.StatusNoFenceDevice || e.status == cluster.StatusNoSecrets {
		e.status = cluster.StatusHardError
	}
	masked := u.masked(e)
	if e.status == cluster.StatusCancelled && !masked { // what a probe has seen in its way it has seen
		return
	}
	expired := u.expired(e)
	if expired && masked {
		return // it says nothing any more, not even that the resource cannot be there
	}
	u.classify(e, expired)

	if expired && e.rc != e.expected {
		if e.IntervalMS > 0 && u.node.Online && !u.node.Unclean {
			// Have it scheduled again: its definition counts as changed.
			again := *entry
			again.RestartDigest = "expired"
			u.history.Entries[index] = &again
			return
		}
		if e.IntervalMS == 0 {
			return
		}
	}
	switch {
	case e.status == cluster.StatusPending:
		u.pending(e)
	case masked:
		u.succeeded(e, e.expected)
		u.run.Ban(u.wholeClone(), u.node, -model.Infinity, "probe failed")
	case e.status == cluster.StatusDone:
		u.succeeded(e, e.rc)
	default:
		u.failed(e)
	}
}

// masked tells whether a probe failed because the resource cannot be there at
// all.
func (u *historyReader) masked(e *event) bool {
	return e.probe && !u.resource.Bundled() &&
		(e.RC == cluster.CodeArgs || e.RC == cluster.CodeNotInstalled || e.Status == cluster.StatusNotInstalled)
}

// classify decides what the result of an operation means (SCHEDULER.md 8).
func (u *historyReader) classify(e *event, expired bool) {
	r := u.resource
	if e.Operation == model.TaskMonitor { // nothing else can find a service degraded
		switch e.rc {
		case cluster.CodeDegraded:
			e.rc = cluster.CodeOK
		case cluster.CodeDegradedPromoted:
			e.rc = cluster.CodePromoted
		}
	}
	if u.masked(e) && (e.status != cluster.StatusDone || e.rc != cluster.CodeNotRunning) {
		e.status, e.rc = cluster.StatusDone, cluster.CodeNotRunning
	}
	if e.status != cluster.StatusDone && e.status != cluster.StatusError {
		return
	}
	if e.rc == e.expected {
		e.status = cluster.StatusDone
	} else {
		e.status = cluster.StatusError
	}
	switch e.rc {
	case cluster.CodeOK:
		if e.probe && e.expected == cluster.CodeNotRunning {
			e.status = cluster.StatusDone
		}
	case cluster.CodeNotRunning:
		if e.probe || e.expected == cluster.CodeNotRunning || !r.Managed {
			e.status = cluster.StatusDone
			r.Role = settings.RoleStopped
			u.policy = model.FailIgnore
			r.NextRole = settings.RoleUnknown
		}
	case cluster.CodePromoted:
		if e.probe {
			e.status = cluster.StatusDone
		}
		if !expired || e.rc == e.expected {
			r.Role = settings.RolePromoted
		}
	case cluster.CodeFailedPromoted, cluster.CodeDegradedPromoted: // the latter of no monitor
		if !expired {
			r.Role = settings.RolePromoted
		}
		e.status = cluster.StatusError
	case cluster.CodeNotConfigured:
		e.status = cluster.StatusFatalError
	case cluster.CodeUnimplemented:
		if e.IntervalMS > 0 {
			e.status = cluster.StatusNotSupported
			break
		}
		u.hardError(e, expired)
	case cluster.CodeArgs, cluster.CodePermission, cluster.CodeNotInstalled:
		u.hardError(e, expired)
	default:
		if e.status == cluster.StatusDone && e.rc != e.expected {
			e.status = cluster.StatusError
		}
	}
}

// hardError marks an error that will not go away on this node. A stop that
// failed so on a node that cannot be fenced leaves nothing to be done.
func (u *historyReader) hardError(e *event, expired bool) {
	if !expired && e.Operation == model.TaskStop && !u.run.CanFence(u.node) {
		u.resource.Managed, u.resource.Blocked = false, true
	}
	e.status = cluster.StatusHardError
}

// pending takes in an operation in flight.
func (u *historyReader) pending(e *event) {
	r := u.resource
	if e.UnderWay && (!r.Removed || r.RemovedInstance) { // a removed resource needs a stop that others can wait for
		// It is planned as if it were still to be done, in the same place: so what has to
		// come after it waits, and whoever is to be told of it is told.
		r.UnderWay, r.PendingTask, r.PendingNode = true, e.Operation, u.node
		return
	}
	if f := u.lastFailure; f != nil && entryKey(f) == e.key() && f.LastRCChange > e.LastRCChange {
		return
	}
	switch {
	case e.Operation == model.TaskStart:
		r.StartPending = true
		r.SetActive()
	case e.Operation == model.TaskPromote:
		r.Role = settings.RolePromoted
	case e.Operation == model.TaskMigrateTo && u.node.Unclean:
		if target := u.run.Node(e.MigrateTarget); target != nil {
			u.run.NewAction(r, model.TaskStop, 0, target, false)
		}
	}
	if r.PendingTask == "" && !e.probe {
		r.PendingTask, r.PendingNode = e.Operation, u.node
	}
}

// succeeded takes in an operation that had the result rc, or is taken as if.
func (u *historyReader) succeeded(e *event, rc int) {
	r := u.resource
	clears := false
	switch {
	case rc == cluster.CodeNotInstalled, u.masked(e):
		r.Role = settings.RoleStopped
	case rc == cluster.CodeNotRunning:
		clears = true
	case e.Operation == model.TaskMonitor:
		clears = u.lastFailure != nil && entryKey(u.lastFailure) == e.key()
		if r.Role < settings.RoleStarted {
			r.SetActive()
		}
	case e.Operation == model.TaskStart, e.Operation == model.TaskMigrateFrom:
		r.Role, clears = settings.RoleStarted, true
	case e.Operation == model.TaskStop:
		r.Role, clears = settings.RoleStopped, true
	case e.Operation == model.TaskPromote:
		r.Role, clears = settings.RolePromoted, true
	case e.Operation == model.TaskDemote:
		r.Role, clears = settings.RoleUnpromoted, u.policy == model.FailDemote
	case e.Operation == model.TaskMigrateTo:
		u.migrateToSucceeded(e)
	case r.Role < settings.RoleStarted:
		r.SetActive()
	}
	if !clears {
		return
	}
	switch u.policy {
	case model.FailStop, model.FailMigrate, model.FailStandby, model.FailFence:
	case model.FailResetRemote:
		if r.Reconnect == 0 {
			u.policy = model.FailIgnore
			r.NextRole = settings.RoleUnknown
		}
	default:
		u.policy = model.FailIgnore
		r.NextRole = settings.RoleUnknown
	}
}

// wholeClone is what a ban for r is for: r, or all of its anonymous clone.
func (u *historyReader) wholeClone() *model.Resource {
	if u.resource.Unique {
		return u.resource
	}
	return u.resource.TopInBundle()
}
