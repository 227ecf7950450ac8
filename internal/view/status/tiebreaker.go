package status

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster/tiebreaker"
)

// tiebreaker returns nil if none is configured or active.
func (v *View) tiebreaker() *client.Tiebreaker {
	store, active := v.State.TiebreakerStore(), v.State.Tiebreaker
	if store == nil {
		return nil
	}
	t := &client.Tiebreaker{Kind: store.Kind(), Address: store.Address(), Active: active != nil}
	if why := v.State.Config.TiebreakerUnused(v.State.Members); active == nil && why != "" {
		t.State, t.Summary = client.TiebreakerUnused, "unused, because "+why
		return t
	}
	r := cmp.Or(v.Local.Tiebreaker, &tiebreaker.Report{}) // the local view may be older than the state
	t.Error, t.Degraded = r.Error, r.Degraded
	if r.Error == "" || r.Error == r.Invalid { // otherwise it is from before the store failed
		t.Invalid = r.Invalid
	}
	for i := range v.State.Members {
		name, reach := v.State.Members[i].Name, r.Peer
		if name == v.Node {
			reach = r.Self
		}
		if reach.Good && reach.Excluded && slices.Contains(r.Listed, name) { // It has read something else than this node.
			reach = tiebreaker.Reach{}
		}
		t.Nodes = append(t.Nodes, storeAccess(name, reach))
	}
	if active != nil {
		t.Since, t.Listed, t.ListedSince = active.Since, r.Listed, r.Since
	}
	t.State, t.Summary = tiebreakerState(t)
	return t
}

func storeAccess(node string, r tiebreaker.Reach) client.TiebreakerNode {
	switch {
	case r.Failing:
		return client.TiebreakerNode{Name: node, Store: client.StoreUnreachable}
	case r.Good:
		return client.TiebreakerNode{Name: node, Store: client.StoreReachable, Latency: r.Latency}
	}
	return client.TiebreakerNode{Name: node, Store: client.StoreUnknown}
}

func tiebreakerState(t *client.Tiebreaker) (state client.TiebreakerState, summary string) {
	switch failing := t.With(client.StoreUnreachable); {
	case !t.Active:
		return client.TiebreakerInactive, "inactive"
	case t.Invalid != "":
		return client.TiebreakerInvalid, "no valid record"
	case failing != nil:
		return client.TiebreakerUnreachable, "unusable from " + strings.Join(failing, " and ")
	case len(t.Listed) == 1:
		return client.TiebreakerTaken, "only " + t.Listed[0] + " may continue alone"
	case len(t.Listed) == 0:
		return client.TiebreakerUnknown, "active, but its record has not been read yet"
	case t.With(client.StoreUnknown) != nil:
		return client.TiebreakerUnknown, "active, and its record lists both nodes"
	}
	return client.TiebreakerReady, "either node may continue alone"
}

// CannotTake returns why a node could not take the active tie-breaker now, or "" if it could.
func (v *View) CannotTake(node string) string {
	switch t := v.Tiebreaker; {
	case t == nil || !t.Active:
		return "no tie-breaker is active"
	case t.Invalid != "":
		return "the tie-breaker has no valid record"
	case slices.Contains(t.With(client.StoreUnreachable), node):
		return "the tie-breaker is unusable from " + node
	case t.Excludes(node):
		return "the tie-breaker's record does not list " + node
	case t.Listed == nil || !slices.Contains(t.With(client.StoreReachable), node):
		return node + " is not known to reach the tie-breaker"
	}
	return ""
}
