package read

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// What recorded migrations say of the two nodes (SCHEDULER.md 21, "From history").

// entriesOn returns the history that a node has of u's resource. Migrations are
// for resources of which there is one: the instances of an anonymous clone share
// their names in history, so what one node knows says nothing about which of them
// another one knows of (crm_simulate; no recorded case).
func (u *historyReader) entriesOn(name string) []cluster.HistoryEntry {
	n := u.run.Node(name)
	if n == nil || n.Status == nil {
		return nil
	}
	for i := range n.Status.History {
		if h := &n.Status.History[i]; h.ID == u.resource.ID {
			return h.Operations
		}
	}
	return nil
}

// findEntry returns the first entry of a task on a node, nil if there is none.
// source or target, where not empty, restrict migrations to those from or to
// that node; rc, where not -1, wants a completed entry with that result.
func (u *historyReader) findEntry(node, task, source, target string, rc int) *cluster.HistoryEntry {
	entries := u.entriesOn(node)
	for i := range entries {
		e := &entries[i]
		if e.Operation != task || source != "" && e.MigrateSource != source || target != "" && e.MigrateTarget != target {
			continue
		}
		if rc >= 0 && (e.RC != rc || e.Status != cluster.StatusDone) {
			continue
		}
		return e
	}
	return nil
}

// changedAfter tells whether a node has a start, stop or migration newer than e.
func (u *historyReader) changedAfter(node string, e *cluster.HistoryEntry, sameNode bool) bool {
	entries := u.entriesOn(node)
	for i := range entries {
		switch entries[i].Operation {
		case model.TaskStart, model.TaskStop, model.TaskMigrateTo, model.TaskMigrateFrom:
			if compareEvents(&entries[i], e, sameNode) > 0 {
				return true
			}
		}
	}
	return false
}

// newerState tells whether a node knows something newer of the resource than
// the migration; either entry may be nil. That on the same node is the better
// measure.
func (u *historyReader) newerState(node string, to, from *cluster.HistoryEntry) bool {
	e, sameNode := to, false
	if from != nil {
		e = from
	}
	if e == nil {
		return false
	}
	if node == e.MigrateSource {
		if to != nil {
			e, sameNode = to, true
		}
	} else if from != nil {
		sameNode = true
	}
	if u.changedAfter(node, e, sameNode) {
		return true
	}
	entries := u.entriesOn(node)
	for i := range entries {
		m := &entries[i]
		if m.Operation == model.TaskMonitor && m.RC == cluster.CodeNotRunning && m.Status == cluster.StatusDone {
			return compareEvents(m, e, sameNode) > 0
		}
	}
	return false
}

// unknownOn tells whether a node has no history of the resource at all.
func (u *historyReader) unknownOn(node string) bool {
	for _, e := range u.entriesOn(node) {
		if e.RC != cluster.CodePending {
			return false
		}
	}
	return true
}

// unmigratable marks a resource that a migration left in an unknown state.
func (u *historyReader) unmigratable() {
	u.resource.Failed, u.resource.MustStop = true, true
	u.resource.AllowMigrate = false
}

func (u *historyReader) migrateToSucceeded(e *event) {
	rn, r := u.run, u.resource
	source, target := e.MigrateSource, e.MigrateTarget
	if source == "" || target == "" {
		return
	}
	newerOnSource := u.changedAfter(source, e.HistoryEntry, true)
	from := u.findEntry(target, model.TaskMigrateFrom, source, "", -1)
	fromRC, fromStatus := cluster.CodeOK, cluster.StatusPending
	if from != nil {
		if newerOnSource {
			return
		}
		fromRC, fromStatus = from.RC, from.Status
	}
	newerOnTarget := u.newerState(target, e.HistoryEntry, from)
	if newerOnSource && newerOnTarget {
		return
	}
	if fromRC == cluster.CodeOK && fromStatus == cluster.StatusDone {
		r.Dangling = append([]*model.Node{u.node}, r.Dangling...)
		r.Role = settings.RoleStopped
		return
	}
	r.Role = settings.RoleStarted
	targetNode := rn.Node(target)
	activeOnTarget := !newerOnTarget && targetNode != nil && targetNode.Online
	if fromStatus != cluster.StatusPending {
		if activeOnTarget {
			rn.addActive(r, targetNode, true)
		} else {
			u.unmigratable()
		}
		return
	}
	if targetNode != nil && targetNode.Online && u.unknownOn(target) {
		return // a probe will tell
	}
	switch {
	case activeOnTarget:
		rn.addActive(r, targetNode, false)
		if s := rn.Node(source); s != nil && s.Online {
			r.PartialSource, r.PartialTarget = s, targetNode
		}
	case !newerOnSource:
		u.unmigratable()
	}
}

func (u *historyReader) migrateToFailed(e *event) {
	rn, r := u.run, u.resource
	source, target := e.MigrateSource, e.MigrateTarget
	if source == "" || target == "" {
		return
	}
	r.Role = settings.RoleStarted
	from := u.findEntry(target, model.TaskMigrateFrom, source, "", cluster.CodeOK)
	if !u.unknownOn(target) && !u.newerState(target, e.HistoryEntry, from) {
		if n := rn.Node(target); n != nil && n.Online {
			rn.addActive(r, n, false)
		}
	} else if !u.changedAfter(source, e.HistoryEntry, true) {
		r.Dangling = append([]*model.Node{u.node}, r.Dangling...)
	}
}

func (u *historyReader) migrateFromFailed(e *event) {
	rn, r := u.run, u.resource
	source, target := e.MigrateSource, e.MigrateTarget
	if source == "" || target == "" {
		return
	}
	r.Role = settings.RoleStarted
	to := u.findEntry(source, model.TaskMigrateTo, "", target, cluster.CodeOK)
	if !u.unknownOn(source) && !u.newerState(source, to, e.HistoryEntry) {
		if n := rn.Node(source); n != nil && n.Online {
			rn.addActive(r, n, true)
		}
	}
}
