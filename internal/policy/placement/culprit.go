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
