package read

import (
	"linuxha/internal/cluster"
	"linuxha/internal/scheduler/model"
)

// compareHistory compares recorded parameter digests and operations with the
// configuration (SCHEDULER.md 20). An entry concerns the instance that it was taken
// for, if that still goes by the name, the instance of that very id, and the
// removed resources called so.
func (rn *Input) compareHistory() {
	for _, r := range rn.All {
		if len(r.History) == 0 {
			continue
		}
		for _, h := range r.History {
			if !h.Node.Maintenance && !h.Node.Available() {
				continue
			}
			if r.HistoryName == h.Name || r.ID == h.Name {
				rn.compareOn(r, h)
			}
			if named := rn.ByID[h.Name]; named != nil && named != r && named.IsPrimitive() {
				rn.compareOn(named, h)
			}
			for _, removed := range rn.namesakes[h.Name] {
				if removed != r {
					rn.compareOn(removed, h)
				}
			}
			if r.AnonymousInstance() && h.Source.Agent != r.Agent {
				rn.cleanupInstances(r, h)
			}
		}
	}
}

// cleanupInstances forgets what another agent recorded for all instances that go
// by the entry's name, each by itself, be they active elsewhere (crm_simulate; no
// recorded case).
func (rn *Input) cleanupInstances(r *model.Resource, h *model.NodeHistory) {
	for _, each := range rn.All {
		if each != r && each.Renamed && each.HistoryName == h.Name && !each.Removed && !each.ActiveOn(h.Node) {
			rn.Cleanup(each, h.Node, false)
		}
	}
}

func (rn *Input) compareOn(r *model.Resource, h *model.NodeHistory) {
	n := h.Node
	if rn.Keeps(r, n) {
		return
	}
	if r.Removed {
		if !r.AnonymousInstance() {
			rn.Cleanup(r, n, false)
		}
		return
	}
	active := r.ActiveOn(n)
	if h.Source.Agent != r.Agent {
		rn.agentChanged(r, n, active)
	}
	if !active || h.Start < h.Stop {
		return
	}
	for i, e := range h.Entries {
		if i < h.Start {
			continue
		}
		switch {
		case e.IntervalMS > 0 && (r.Maintenance || n.Maintenance):
			rn.cancelFromHistory(r, n, e, "maintenance mode")
		case e.IntervalMS > 0, e.Operation == model.TaskMonitor, e.Operation == model.TaskStart,
			e.Operation == model.TaskPromote, e.Operation == model.TaskMigrateFrom,
			e.Operation == model.TaskDemote && e.OpDigest != "" && !e.Failed() && rn.Status.DemotionsKeepDigests:
			if r.IsConnection && rn.Params(r, n)["addr"] == "#uname" {
				rn.deferred = append(rn.deferred, deferredCheck{r, h, e})
				continue
			}
			rn.compareEntry(r, h, e)
		}
	}
}

// deferredCheck is a comparison that must wait for the container to be placed,
// since the name of its host is a parameter.
type deferredCheck struct {
	resource *model.Resource
	history  *model.NodeHistory
	entry    *cluster.HistoryEntry
}

// CompareDeferred does the comparisons that had to wait for placement.
func (rn *Input) CompareDeferred() {
	for _, d := range rn.deferredFailures {
		if rn.changedSince(d.resource, d.history, d.entry) {
			rn.ClearFailures(d.resource, d.history.Node, "resource parameters have changed")
		}
	}
	for _, d := range rn.deferred {
		rn.compareEntry(d.resource, d.history, d.entry)
	}
}

// compareEntry acts on what changed since an operation, and gives the resource a
// fresh start if it has failed with the old definition.
func (rn *Input) compareEntry(r *model.Resource, h *model.NodeHistory, e *cluster.HistoryEntry) {
	if !rn.applyChange(r, h, e) {
		return
	}
	if count, _ := rn.OwnFailCount(r, h.Node, true); count > 0 {
		rn.ClearFailures(r, h.Node, "action definition changed")
	}
}

func (rn *Input) applyChange(r *model.Resource, h *model.NodeHistory, e *cluster.HistoryEntry) bool {
	n := h.Node
	if e.IntervalMS > 0 && r.ConfiguredOperation(e.Operation, e.IntervalMS, false) == nil {
		if rn.Options.CancelRemoved {
			rn.cancelFromHistory(r, n, e, "orphan")
		}
		return true
	}
	change := rn.compareDigests(r, h, e)
	switch {
	case change == digestSame:
		return false
	case change == digestRestart && e.IntervalMS > 0:
		// Only the operation itself, wherever it runs: what the start depends on is
		// compared with the start's own entry.
		rn.NewAction(r, e.Operation, e.IntervalMS, nil, false)
	case change == digestRestart:
		rn.forceAgain(r, n, e)
	case e.IntervalMS > 0:
		rn.TriggerUnfencing(r, n, "device parameters changed", nil)
		rn.NewAction(r, e.Operation, e.IntervalMS, n, true).Reschedule = true
	case e.RestartDigest != "":
		rn.TriggerUnfencing(r, n, "device parameters changed", nil)
		rn.reload(r, n)
	default:
		rn.forceAgain(r, n, e)
	}
	return true
}

// forceAgain requires an operation again that was done with other parameters: a
// recurring one itself, for any other the start, which takes the stop with it.
func (rn *Input) forceAgain(r *model.Resource, n *model.Node, e *cluster.HistoryEntry) {
	task := e.Operation
	if e.IntervalMS == 0 {
		task = model.TaskStart
	}
	redefined(rn.NewAction(r, task, e.IntervalMS, nil, false))
	rn.TriggerUnfencing(r, n, "device parameters changed", nil)
}

func redefined(a *model.Action) {
	a.Reason, a.Cause = "resource definition change", cluster.Cause{Redefined: true}
}

// reload makes r's agent take over new parameters without a restart.
func (rn *Input) reload(r *model.Resource, n *model.Node) {
	if !r.Managed || r.Failed {
		return
	}
	if r.StartPending {
		rn.StopAction(r, n, false)
		return
	}
	a := rn.NewAction(r, model.TaskReload, 0, n, false)
	redefined(a)
	rn.Order(model.Exactly(a), model.Of(r, model.TaskStop), model.RelSeq|model.RelCancel)
	rn.Order(model.Exactly(a), model.Of(r, model.TaskDemote), model.RelSeq|model.RelCancel)
}

// cancelFromHistory ends a recurring operation, after the stop if there is one.
func (rn *Input) cancelFromHistory(r *model.Resource, n *model.Node, e *cluster.HistoryEntry, reason string) {
	a := rn.CancelAction(r, e.Operation, e.IntervalMS, n)
	a.Reason = reason
	a.Entry = e
	rn.Order(model.Of(r, model.TaskStop), model.Exactly(a), model.RelSeq)
}

// agentChanged handles a resource whose history was made by another agent.
func (rn *Input) agentChanged(r *model.Resource, n *model.Node, active bool) {
	if active {
		rn.StopAction(r, n, false)
		r.StartPending = true
		rn.TriggerUnfencing(r, n, "device definition changed", nil)
	}
	rn.Cleanup(r, n, false)
}
