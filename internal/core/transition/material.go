package transition

import (
	"slices"

	"linuxha/internal/cluster"
)

// Material reports whether the change from old to new calls for a new plan. The expected effects of
// the present transition do not.
func (e *Engine) Material(old, new *cluster.State) bool {
	if old == new {
		return false
	}
	if old.Revision != new.Revision || old.Stop != new.Stop || old.Lineage != new.Lineage {
		return true
	}
	// The comparisons below go by index.
	if len(old.Members) != len(new.Members) || len(old.Tickets) != len(new.Tickets) {
		return true
	}
	if !slices.Equal(unfencingDevices(old), unfencingDevices(new)) || !slices.Equal(old.Culprits, new.Culprits) {
		return true
	}
	for i := range new.Tickets {
		if !old.Tickets[i].SameState(new.Tickets[i]) {
			return true
		}
	}
	if materialMoves(old, new) || !cluster.SameRestarts(old, new) || (old.Reclassified == nil) != (new.Reclassified == nil) {
		return true
	}
	if e.materialCandidates(old, new) || materialVolumes(old, new) {
		return true
	}
	if len(new.Members) == 0 || &old.Members[0] == &new.Members[0] {
		return false
	}
	for i := range new.Members {
		if e.materialMember(&old.Members[i], &new.Members[i], &new.Config) {
			return true
		}
	}
	return false
}

func (e *Engine) materialMember(o, n *cluster.Member, c *cluster.Config) bool {
	isAnotherNode := o.Name != n.Name || o.Witness != n.Witness
	cutHasEnded := o.Cut && !n.Cut
	if isAnotherNode || cutHasEnded || materialGates(o, n) {
		return true
	}
	if o.State != n.State {
		switch {
		case n.State == cluster.NodeFenced && e.fencing(n.Name):
			return false // its stops are implied by this
		case n.State == cluster.NodeJoining && o.Off():
			return false // nothing may run there yet
		default:
			return true
		}
	}
	if o.Incarnation != n.Incarnation || o.Reported != n.Reported || len(o.Declined) != len(n.Declined) {
		return true
	}
	for _, x := range n.Arriving {
		if o.Awaits(x.Resource) && !n.Awaits(x.Resource) && !e.migratesTo(x.Resource, n.Name) {
			return true // what has arrived has to be looked for
		}
	}
	before, after := o.Attributes, n.Attributes
	if e.unfencing(n.Name) { // it waits for this
		before, after = withoutUnfenced(before), withoutUnfenced(after)
	}
	before, after = onlyIn(before, after), onlyIn(after, before)
	if watched := func(p cluster.NVPair) bool { return c.Watches(p.Name) }; slices.ContainsFunc(after, watched) ||
		slices.ContainsFunc(before, watched) && !e.forgetting(n.Name) {
		return true
	}
	if sameArray(o.History, n.History) {
		return false
	}
	changes := changedHistories(o.History, n.History)
	erasesFailure := func(c historyChange) bool { return c.erasesFailure(o.LastCall != n.LastCall) }
	isCleanup := len(n.History) < len(o.History) || slices.ContainsFunc(changes, erasesFailure)
	if isCleanup && !e.forgetting(n.Name) {
		return true
	}
	unexpected := func(entry cluster.HistoryEntry) bool { return entry.CallID > o.LastCall && !e.expected(&entry) }
	return slices.ContainsFunc(changes, func(c historyChange) bool { return slices.ContainsFunc(c.after, unexpected) })
}

// historyChange is what a node had recorded of one resource before and after an entry.
type historyChange struct{ before, after []cluster.HistoryEntry }

// changedHistories compares two lists that are sorted by resource. States share the operations that
// have not changed, so most are passed over without being read.
func changedHistories(old, new []cluster.ResourceHistory) (changes []historyChange) {
	for len(old) > 0 || len(new) > 0 {
		switch both := len(old) > 0 && len(new) > 0; {
		case both && sameArray(old[0].Operations, new[0].Operations):
			old, new = old[1:], new[1:]
		case both && old[0].ID == new[0].ID:
			changes = append(changes, historyChange{old[0].Operations, new[0].Operations})
			old, new = old[1:], new[1:]
		case len(new) == 0 || both && old[0].ID < new[0].ID:
			changes = append(changes, historyChange{before: old[0].Operations})
			old = old[1:]
		default:
			changes = append(changes, historyChange{after: new[0].Operations})
			new = new[1:]
		}
	}
	return changes
}

// sameArray reports whether two slices are the same non-empty one.
func sameArray[T any](a, b []T) bool { return len(a) > 0 && len(a) == len(b) && &a[0] == &b[0] }

// erasesFailure reports whether a cleanup has removed the resource's failures. A failed probe has no
// fail count, so no attribute shows that. Before a demotion, the executor withdraws the old failure of a
// recurring monitor by a result (withdrawRecovered), and that must not abort the demotion's plan.
func (c historyChange) erasesFailure(byResult bool) bool {
	failed := func(e cluster.HistoryEntry) bool {
		mayBeWithdrawn := byResult && e.IntervalMS > 0
		return e.Failed() && !mayBeWithdrawn
	}
	return slices.ContainsFunc(c.before, failed) && !slices.ContainsFunc(c.after, failed)
}

// materialGates reports whether a revocation has begun or ended.
func materialGates(o, n *cluster.Member) bool {
	differs := func(g cluster.Gate) bool { return o.Revoked(g.Resource) != n.Revoked(g.Resource) }
	return slices.ContainsFunc(o.Gates, differs) || slices.ContainsFunc(n.Gates, differs)
}

// migratesTo tells whether the plan under way migrates a resource to a node.
func (e *Engine) migratesTo(name, node string) bool {
	return e.isWalking() && e.walk.kinds[cluster.ActionMigrateTo] > 0 && slices.ContainsFunc(e.walk.steps, func(s step) bool {
		return s.Kind == cluster.ActionMigrateTo && s.Name == name && e.walk.journeys[s.Instance][1] == node
	})
}

// fencing tells whether the plan under way knows that node is being fenced.
func (e *Engine) fencing(node string) bool {
	return e.walks(node, func(action string) bool { return action != "on" })
}

// unfencing tells whether the plan under way unfences node.
func (e *Engine) unfencing(node string) bool {
	return e.walks(node, func(action string) bool { return action == "on" })
}

// walks tells whether the plan under way has a matching fencing action on node.
func (e *Engine) walks(node string, match func(action string) bool) bool {
	return e.walk != nil && e.walk.aborted == "" && e.walk.kinds[cluster.ActionFence] > 0 && slices.ContainsFunc(e.walk.steps, func(s step) bool {
		return s.Kind == cluster.ActionFence && s.Node == node && match(s.Detail)
	})
}

// unfencingDevices returns the fence devices that nodes are unfenced by.
func unfencingDevices(s *cluster.State) (ids []string) {
	for i := range s.Devices {
		if s.Devices[i].Unfences {
			ids = append(ids, s.Devices[i].ID)
		}
	}
	return ids
}

// withoutUnfenced returns attributes without the one that says since when a node is unfenced.
func withoutUnfenced(attributes []cluster.NVPair) []cluster.NVPair {
	return slices.DeleteFunc(slices.Clone(attributes), func(p cluster.NVPair) bool { return p.Name == cluster.UnfencedAttribute })
}

// forgetting tells whether the plan under way erases something on node.
func (e *Engine) forgetting(node string) bool {
	if w := e.walk; w == nil || w.kinds[cluster.ActionCleanup]+w.kinds[cluster.ActionClearFailcount]+w.kinds[cluster.ActionForget] == 0 {
		return false
	}
	for i := range e.walk.steps {
		switch s := &e.walk.steps[i]; s.Kind {
		case cluster.ActionCleanup, cluster.ActionClearFailcount, cluster.ActionForget:
			if s.Node == node {
				return true
			}
		}
	}
	return false
}

// expected tells whether a history entry is what the plan under way wanted.
func (e *Engine) expected(entry *cluster.HistoryEntry) bool {
	if e.walk == nil || entry.Failed() {
		return false
	}
	if !e.walk.keys[entry.TransitionKey] {
		return false
	}
	if entry.Operation == "monitor" && entry.IntervalMS == 0 {
		return entry.RC == entry.Expected()
	}
	return true
}

// onlyIn returns those of some attributes that others do not have, or have with another value.
func onlyIn(some, others []cluster.NVPair) []cluster.NVPair {
	if sameArray(some, others) {
		return nil
	}
	var out []cluster.NVPair
	for _, p := range some {
		if !slices.Contains(others, p) {
			out = append(out, p)
		}
	}
	return out
}
