package model

import (
	"slices"

	"linuxha/internal/cluster"
)

// Keeps reports whether r goes on running on n although it has another agent now (SCHEDULER.md 18).
func (rn *Run) Keeps(r *Resource, n *Node) bool {
	if len(rn.Status.Kept) == 0 || !slices.Contains(rn.Status.Kept, cluster.ConfiguredID(r.ID)) {
		return false
	}
	mustStop := r.Failed || r.RemovedInstance || rn.Options.StopAll
	if mustStop || !r.ActiveOn(n) || !n.Available() {
		return false
	}
	formerAgent := func(h *NodeHistory) bool { return h.Node == n && h.Source.Agent != r.Agent }
	return slices.ContainsFunc(r.History, formerAgent)
}
