package read

import (
	"slices"

	"linuxha/internal/scheduler/model"
)

// applySoftBans keeps resources from starting where they are banned. What runs there
// without a failure stays: a soft ban is no reason to interrupt a service that has recovered.
func (rn *Input) applySoftBans() {
	if len(rn.Status.SoftBans) == 0 {
		return
	}
	instances := map[string][]*model.Resource{} // by their name in histories
	for _, r := range rn.All {
		name := r.ID
		if r.AnonymousInstance() {
			name = r.ConfiguredID()
		}
		instances[name] = append(instances[name], r)
	}
	for _, ban := range rn.Status.SoftBans {
		n := rn.Node(ban.Node)
		recovered := func(r *model.Resource) bool { return runsOn(r, n) }
		if n == nil || slices.ContainsFunc(instances[ban.Resource], recovered) {
			continue
		}
		holds := ban.Cause != "" && (ban.Until.IsZero() || rn.Now.Before(ban.Until))
		for _, r := range instances[ban.Resource] {
			switch {
			case holds && !r.InClone(): // a clone's instance is better than none there
				rn.Ban(r, n, -model.Infinity, ban.Cause)
				rn.Eval.RecheckAt(ban.Until)
			case rn.Now.Before(ban.RestartAt):
				for _, node := range rn.backoffNodes(r, n) {
					rn.Ban(r, node, -model.Infinity, "restart backoff")
				}
			}
			rn.Eval.RecheckAt(ban.RestartAt)
		}
	}
}

// backoffNodes returns the nodes on which r does not start while it backs off on n. Unless it is
// in a clone, its ban was lifted because a move would stop another resource, so it waits everywhere.
func (rn *Input) backoffNodes(r *model.Resource, n *model.Node) []*model.Node {
	if r.InClone() || slices.ContainsFunc(rn.Nodes, func(other *model.Node) bool { return runsOn(r, other) }) {
		return []*model.Node{n}
	}
	return rn.Nodes
}

// runsOn reports whether r runs on n without a failure, or is starting there.
func runsOn(r *model.Resource, n *model.Node) bool {
	return r.ActiveOn(n) && !r.Failed || r.PendingNode == n && r.PendingTask == model.TaskStart
}
