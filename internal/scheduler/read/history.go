package read

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// readResourceHistory turns one node's history of one resource into the state
// of that resource there (SCHEDULER.md 8), and returns the resource.
func (rn *Input) readResourceHistory(n *model.Node, h *cluster.ResourceHistory) *model.Resource {
	if len(h.Operations) == 0 && !rn.Options.ShutdownLock {
		return nil
	}
	r := rn.findInHistory(n, h.ID)
	if r == nil {
		if len(h.Operations) == 0 {
			return nil
		}
		r = rn.standIn(h)
	}
	if rn.Options.ShutdownLock {
		rn.readShutdownLock(r, n, h)
	}
	before := r.Role
	r.Role = settings.RoleUnknown

	hist := &model.NodeHistory{Node: n, Name: h.ID, Source: h, Entries: sortedEntries(h)}
	r.History = append(r.History, hist)
	u := &historyReader{run: rn, resource: r, node: n, history: hist}
	for i := range hist.Entries {
		u.read(i)
	}
	hist.Start, hist.Stop = activeSince(hist.Entries)
	rn.readRecurring(r, hist)
	u.conclude()

	if r.Target != settings.RoleUnknown && (r.NextRole == settings.RoleUnknown || r.Target < r.NextRole) {
		r.NextRole = r.Target
	}
	r.Role = max(r.Role, before)
	return r
}

// sortedEntries sorts a history, oldest first. Entries that nothing tells apart
// keep the reverse order of the document.
func sortedEntries(h *cluster.ResourceHistory) []*cluster.HistoryEntry {
	entries := make([]*cluster.HistoryEntry, 0, len(h.Operations))
	for i := len(h.Operations) - 1; i >= 0; i-- {
		entries = append(entries, &h.Operations[i])
	}
	slices.SortStableFunc(entries, compareEntries)
	return entries
}

// compareEntries orders entries of one node in time.
func compareEntries(a, b *cluster.HistoryEntry) int { return compareEvents(a, b, true) }

// compareEvents tells which of two entries is newer, as far as that can be
// told; sameNode if both are of one node. Call ids order the entries of a node;
// pending ones have none and are placed by their transition.
func compareEvents(a, b *cluster.HistoryEntry, sameNode bool) int {
	if sameNode && a.ID == b.ID && a.ID != "" {
		return 0
	}
	pendingA, pendingB := a.CallID == -1, b.CallID == -1
	switch {
	case pendingA && pendingB:
		return 0
	case !pendingA && !pendingB:
		if sameNode && a.CallID != b.CallID {
			return sign(int64(a.CallID) - int64(b.CallID))
		}
		return compareTimes(a, b)
	}
	if !sameNode && !pendingA {
		return compareTimes(a, b)
	}
	keyA, okA := model.ParseTransitionKey(a.TransitionKey)
	keyB, okB := model.ParseTransitionKey(b.TransitionKey)
	if !okA || !okB {
		return 0
	}
	if keyA.UUID != keyB.UUID || keyA.Transition == keyB.Transition {
		if pendingB {
			return -1
		}
		return 1
	}
	switch { // -1 is a shutdown, which comes last
	case keyA.Transition >= 0 && keyA.Transition < keyB.Transition, keyB.Transition == -1:
		return -1
	case keyB.Transition >= 0 && keyA.Transition > keyB.Transition, keyA.Transition == -1:
		return 1
	}
	return 0
}

// compareTimes compares when results changed; an unknown time tells nothing.
func compareTimes(a, b *cluster.HistoryEntry) int {
	if a.LastRCChange < 0 || b.LastRCChange < 0 {
		return 0
	}
	return sign(a.LastRCChange - b.LastRCChange)
}

func sign(d int64) int {
	switch {
	case d < 0:
		return -1
	case d > 0:
		return 1
	}
	return 0
}

// activeSince returns the indices of the operation since which a resource is
// active, and of its last successful stop; -1 if there is none.
func activeSince(entries []*cluster.HistoryEntry) (start, stop int) {
	start, stop = -1, -1
	monitored, changed := -1, -1
	for i, e := range entries {
		switch e.Operation {
		case model.TaskStop:
			if e.Status == cluster.StatusDone {
				stop = i
				continue
			}
		case model.TaskStart, model.TaskMigrateFrom:
			start = i
			continue
		case model.TaskMonitor:
			if monitored <= stop && (e.RC == cluster.CodeOK || e.RC == cluster.CodePromoted) {
				monitored = i
			}
		case model.TaskPromote, model.TaskDemote:
			changed = i
		}
	}
	if start == -1 {
		switch {
		case changed != -1:
			start = changed
		case monitored != -1:
			start = monitored
		}
	}
	return start, stop
}

// readRecurring makes the recurring operations that are running existing,
// optional actions.
func (rn *Input) readRecurring(r *model.Resource, h *model.NodeHistory) {
	if !h.Node.Online {
		return
	}
	for i, e := range h.Entries {
		if h.Start < h.Stop && i <= h.Stop || i < h.Start || e.IntervalMS == 0 || e.Status == cluster.StatusPending {
			continue
		}
		rn.NewAction(r, e.Operation, e.IntervalMS, h.Node, true)
	}
}

// readShutdownLock reads a lock that keeps a resource for the node that shut
// down with it, or forgets one that has run out (SCHEDULER.md 31).
func (rn *Input) readShutdownLock(r *model.Resource, n *model.Node, h *cluster.ResourceHistory) {
	since := settings.IntOr(h.LockTime, 0, 0)
	if since == 0 {
		return
	}
	limit := settings.Seconds(rn.Options.ShutdownLockLimit.Milliseconds())
	if limit > 0 && rn.Now.Unix() > since+limit {
		rn.NewAction(r, model.TaskForget, 0, n, false)
		return
	}
	if limit > 0 {
		rn.Eval.RecheckAt(time.Unix(since+limit+1, 0))
	}
	r.LockNode, r.LockTime = n, since
}

// findInHistory finds the resource or instance that a node's history calls id,
// creating a surplus instance of an anonymous clone if need be; nil if nothing
// of that name is configured.
func (rn *Input) findInHistory(n *model.Node, id string) *model.Resource {
	r := rn.ByID[id]
	var parent *model.Resource
	if r == nil {
		first := rn.ByID[model.BaseID(id)+":0"]
		if first == nil || first.Unique {
			return nil
		}
		r, parent = first, first.TopInBundle()
	} else {
		if !r.IsPrimitive() {
			return nil
		}
		parent = r.TopInBundle()
	}
	if parent.IsClone() && !parent.Unique {
		if parent.Parent != nil { // inside a bundle: the replica with that node
			r = nil
			for _, rep := range parent.Parent.Bundle.Replicas {
				if rep.Node == n {
					r = rep.Child
				}
			}
		} else {
			r = rn.anonymousInstance(n, parent, model.BaseID(id))
		}
	}
	if r != nil && id != r.ID {
		r.HistoryName, r.Renamed = id, true
		rn.inHistory[id] = r
	}
	return r
}

// anonymousInstance chooses the instance of an anonymous clone that a node's
// history of the member base belongs to (SCHEDULER.md 8).
func (rn *Input) anonymousInstance(n *model.Node, clone *model.Resource, base string) *model.Resource {
	var found, inactive *model.Resource
	takeInactive := true
	for _, instance := range clone.Children {
		places := places(instance)
		if len(places) == 0 {
			if takeInactive && inactive == nil && !instance.Blocked {
				inactive = member(instance, base)
				if inactive != nil && inactive.PendingNode != nil && inactive.PendingNode != n {
					inactive = nil
				}
			}
			continue
		}
		if places[0] != n {
			continue
		}
		found = member(instance, base)
		if found != nil && len(found.Active) > 0 {
			// Several instances on one node, of a clone that was unique once:
			// the others are surplus.
			takeInactive, found = false, nil
		}
		if found != nil {
			break
		}
	}
	if found == nil && takeInactive {
		found = inactive
	}
	if found != nil && !found.Requires.Fencing() && (!n.Online || n.Unclean) && !n.IsGuest() && clone.Clone.Max != len(rn.Nodes) {
		found = nil // do not spend an instance on a dead node
	}
	if found == nil {
		instance := rn.surplusInstance(clone)
		found = member(instance, base)
	}
	return found
}

// surplusInstance adds an instance beyond clone-max, which is to go.
func (rn *Input) surplusInstance(clone *model.Resource) *model.Resource {
	instance := rn.newInstance(clone)
	rn.initialiseScores(instance)
	if clone.Clone.Total > clone.Clone.Max {
		markRemoved(instance)
	}
	return instance
}

func markRemoved(r *model.Resource) {
	r.Removed, r.RemovedInstance = true, true
	for _, c := range r.Children {
		markRemoved(c)
	}
}

func (rn *Input) initialiseScores(r *model.Resource) {
	rn.initialScoresOf(r)
	for _, c := range r.Children {
		rn.initialiseScores(c)
	}
}

// places are the nodes where r, or something in it, is active or has an
// operation in flight.
func places(r *model.Resource) []*model.Node {
	if r.IsPrimitive() {
		if r.PendingNode == nil || r.ActiveOn(r.PendingNode) {
			return r.Active
		}
		return append(append([]*model.Node(nil), r.Active...), r.PendingNode)
	}
	var all []*model.Node
	for _, c := range r.Children {
		for _, n := range places(c) {
			if !slices.Contains(all, n) {
				all = append(all, n)
			}
		}
	}
	return all
}

// member returns the primitive in an instance whose configured id is base.
func member(r *model.Resource, base string) *model.Resource {
	if r.IsPrimitive() {
		if r.Config.ID == base {
			return r
		}
		return nil
	}
	for _, c := range r.Children {
		if m := member(c, base); m != nil {
			return m
		}
	}
	return nil
}

// standIn creates a resource for history of something that is not configured, or
// not where the history is, such as an instance inside a bundle on a node that
// is none of the bundle's.
func (rn *Input) standIn(h *cluster.ResourceHistory) *model.Resource {
	c := &cluster.Resource{ID: h.ID, Kind: cluster.Primitive, Agent: h.Agent}
	if h.Stop != nil {
		c.Operations = []cluster.Operation{*h.Stop}
	}
	r := &model.Resource{ID: h.ID, Kind: cluster.Primitive, Config: c, Unique: true, HistoryName: h.ID, Removed: true}
	rn.evaluate(r) // a fence device counts as one, though removed
	named := rn.ByID[r.ID]
	rn.AddResource(r)
	if named != nil { // the name stays with what is configured
		rn.ByID[r.ID] = named
		rn.namesakes[r.ID] = append(rn.namesakes[r.ID], r)
	}
	rn.initialScoresOf(r)
	rn.Resources = append(rn.Resources, r)
	if r.IsConnection {
		if n := rn.Node(h.ID); n != nil && n.Connection == nil {
			n.Connection = r
			n.Shutdown = true // nothing will connect to it again
			r.RemoteName = n.Name
		}
	}
	r.RemovedFiller = h.Container != ""
	if rn.Options.StopRemoved {
		rn.Ban(r, nil, -model.Infinity, "removed")
	} else {
		r.Managed = false
	}
	return r
}
