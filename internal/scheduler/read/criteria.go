package read

import (
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// applyNodeCriteria applies to every resource what decides by itself where it
// may run: shutdown locks, locations, stickiness, failures, exclusive discovery
// (SCHEDULER.md 2, step 3).
func (rn *Input) applyNodeCriteria() {
	if rn.Options.ShutdownLock {
		for _, r := range rn.Resources {
			rn.applyShutdownLock(r)
		}
	}
	for _, l := range rn.Locations {
		rn.ApplyLocation(l.Resource, l)
	}
	for _, r := range rn.Resources {
		rn.applyStickiness(r)
	}
	for _, n := range rn.Nodes {
		for name := range n.Attrs {
			n.HasFailures = n.HasFailures || strings.HasPrefix(name, "fail-count-")
		}
	}
	for _, r := range rn.Resources {
		rn.applyThresholds(r)
		rn.applyExclusiveDiscovery(r)
	}
	rn.applySoftBans()
	rn.applyStartBans()
}

// applyShutdownLock keeps a resource on the node that it was on when that node
// was shut down cleanly (SCHEDULER.md 31).
func (rn *Input) applyShutdownLock(r *model.Resource) {
	if r.IsGroup() {
		for _, m := range r.Children {
			rn.applyShutdownLock(m)
		}
		return
	}
	if !r.IsPrimitive() || r.IsFence || r.IsConnection {
		return
	}
	switch {
	case r.LockNode != nil && len(r.Active) > 0:
		// Started elsewhere in spite of the lock: the lock is void.
		rn.NewAction(r, model.TaskForget, 0, r.LockNode, false)
		r.LockNode, r.LockTime = nil, 0
	case r.LockNode == nil && len(r.Active) == 1:
		if n := r.Active[0]; n.Shutdown && !n.Unclean {
			r.LockNode, r.LockTime = n, rn.shutdownTime(n)
		}
	}
	if r.LockNode == nil {
		return
	}
	if limit := rn.Options.ShutdownLockLimit; limit > 0 {
		rn.Eval.RecheckAt(time.Unix(r.LockTime, 0).Add(limit + time.Second))
	}
	for _, n := range rn.Nodes {
		if n != r.LockNode {
			rn.Ban(r, n, -model.Infinity, settings.ShutdownLock.Name)
		}
	}
}

// shutdownTime is when the shutdown of n was requested, in epoch seconds.
func (rn *Input) shutdownTime(n *model.Node) int64 {
	if t, err := strconv.ParseInt(n.Attrs["shutdown"], 10, 64); err == nil && t > 0 {
		return t
	}
	return rn.Now.Unix()
}

// underWayScore keeps a resource where it is starting: more than people write, but a
// wish and no ban, as for a move.
const underWayScore = 500_000

// applyStickiness adds stickiness where a managed primitive is active on exactly
// one node. In an opt-in cluster the node must be allowed already. What is starting
// stays where it is.
func (rn *Input) applyStickiness(r *model.Resource) {
	if parts := r.Parts(); len(parts) > 0 {
		for _, c := range parts {
			rn.applyStickiness(c)
		}
		return
	}
	var n *model.Node
	wish, why := r.Stickiness, "stickiness"
	switch {
	case r.UnderWay && r.PendingTask == model.TaskStart && len(r.Active) == 0:
		n, wish, why = r.PendingNode, underWayScore, "starting there"
	case r.Managed && r.Stickiness > 0 && len(r.Active) == 1:
		n = r.Active[0]
	default:
		return
	}
	if !rn.Options.Symmetric && r.Allowed.At(n) == model.Absent {
		return
	}
	rn.Ban(r, n, wish, why)
}

// applyThresholds bans resources from nodes where they failed too often. Only
// nodes with fail counts can matter.
func (rn *Input) applyThresholds(r *model.Resource) {
	if parts := r.Parts(); len(parts) > 0 {
		for _, c := range parts {
			rn.applyThresholds(c)
		}
		return
	}
	for _, n := range rn.Nodes {
		if !n.HasFailures || rn.FindAction(r, model.TaskClearFail, 0, n) != nil {
			continue
		}
		if banned := rn.ThresholdReached(r, n); banned != nil {
			rn.Ban(banned, n, -model.Infinity, "failures")
		}
	}
}

// applyExclusiveDiscovery bans r from nodes that no exclusive constraint names,
// if r or the outermost collective that it is in (bundles apart) has one.
func (rn *Input) applyExclusiveDiscovery(r *model.Resource) {
	if !r.Exclusive && !r.TopInBundle().Exclusive {
		return
	}
	for _, c := range r.Parts() {
		rn.applyExclusiveDiscovery(c)
	}
	for _, n := range rn.Nodes {
		if r.Allowed.At(n) != model.Absent && r.DiscoveryOn(n) != model.DiscoverExclusive {
			r.Allowed[n.Index] = -model.Infinity
			rn.Note(r, n, "resource-discovery", -model.Infinity)
		}
	}
}
