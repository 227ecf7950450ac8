package placement

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// blockInsteadOfFencing gives the scheduler a definition of r, which has cost a node, that costs no
// other: what cannot be stopped is blocked, and other failures are recovered from by a
// stop, on which a fencing was to follow.
func blockInsteadOfFencing(s *cluster.State, c *cluster.Culprit, r *cluster.Resource) {
	block := settings.OnFailure.As(string(settings.FailBlock))
	operations := slices.Clone(r.Operations)
	stops := false
	for i := range operations {
		op := &operations[i]
		isStop, policy := op.Name == "stop", op.Attr(settings.OnFailure.Name)
		stops = stops || isStop
		if policy != string(settings.FailFence) && (policy != "" || !isStop) {
			continue
		}
		op.Attrs = slices.DeleteFunc(slices.Clone(op.Attrs), func(p cluster.NVPair) bool { return p.Name == settings.OnFailure.Name })
		if isStop {
			op.Attrs = append(op.Attrs, block)
		}
	}
	if !stops {
		operations = append(operations, cluster.Operation{ID: r.ID + "-stop-0s", Name: "stop", Interval: "0s", Attrs: []cluster.NVPair{block}})
	}
	r.Operations = operations
	if c.Blocked != "" && !blocksOneInstance(s, c) {
		r.Meta = append(cluster.Overriding(settings.Managed.As("false")), r.Meta...)
	}
}

// withoutAgents returns the resources of which an operation has failed because its agent was removed.
// That is no evidence against the host, so it costs none (SAFETY.md#mistakes).
func withoutAgents(s *cluster.State) map[string]bool {
	ids := map[string]bool{}
	for i := range s.Members {
		for k := range s.Members[i].History {
			if h := &s.Members[i].History[k]; cluster.FailedWithoutAgent(h) && h.Active() {
				ids[cluster.ConfiguredID(h.ID)] = true
			}
		}
	}
	return ids
}

// blockRemovedWithoutAgent does the same for resources that have left the configuration.
func blockRemovedWithoutAgent(histories []cluster.ResourceHistory) []cluster.ResourceHistory {
	for i := range histories {
		if cluster.FailedWithoutAgent(&histories[i]) {
			block := settings.OnFailure.As(string(settings.FailBlock))
			histories = slices.Clone(histories)
			histories[i].Stop = &cluster.Operation{Name: "stop", Interval: "0s", Attrs: []cluster.NVPair{block}}
		}
	}
	return histories
}

// blocksOneInstance tells whether the failed stop is block enough: the other instances of a clone
// go on, since no node has been fenced for it.
func blocksOneInstance(s *cluster.State, c *cluster.Culprit) bool {
	m, path := s.Member(c.Blocked), cluster.PathTo(s.Config.Resources, c.Resource)
	return c.Fenced == "" && m != nil && m.CannotStop(c.Resource) && len(path) > 0 && path[0].Kind == cluster.Clone
}

// blockedHistory leaves out what is blocked and not configured any more: for the
// scheduler it would be something to stop, and its failure a reason to fence.
func blockedHistory(s *cluster.State, histories []cluster.ResourceHistory) []cluster.ResourceHistory {
	blocked := func(h cluster.ResourceHistory) bool {
		known := s.Culprit(cluster.ConfiguredID(h.ID))
		return known != nil && known.Blocked != "" && s.Config.FindResource(known.Resource) == nil
	}
	if !slices.ContainsFunc(histories, blocked) {
		return histories
	}
	return slices.DeleteFunc(slices.Clone(histories), blocked)
}
