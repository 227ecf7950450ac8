package read

import (
	"slices"

	"linuxha/internal/scheduler/model"
)

// applyCrashLoops keeps resources from starting where they are in a crash loop. What runs there
// without a failure stays: a loop is no reason to interrupt a service that has recovered.
func (rn *Input) applyCrashLoops() {
	if len(rn.Status.CrashLoops) == 0 {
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
	for _, loop := range rn.Status.CrashLoops {
		n := rn.Node(loop.Node)
		recovered := func(r *model.Resource) bool { return runsOn(r, n) }
		if n == nil || slices.ContainsFunc(instances[loop.Resource], recovered) {
			continue
		}
		for _, r := range instances[loop.Resource] {
			switch {
			case rn.Now.Before(loop.BannedUntil) && !r.InClone(): // a clone's instance is better than none there
				rn.Ban(r, n, -model.Infinity, "crash loop")
				rn.Eval.RecheckAt(loop.BannedUntil)
			case rn.Now.Before(loop.RestartAt):
				for _, node := range rn.backoffNodes(r, n) {
					rn.Ban(r, node, -model.Infinity, "restart backoff")
				}
			}
			rn.Eval.RecheckAt(loop.RestartAt)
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
