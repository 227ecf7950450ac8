package status

import "linuxha/internal/cluster"

// handedOver returns, by resource and source, the targets of the migrations whose migrate_to has
// succeeded and whose source has not been stopped. The resource is on the target by then, and the second
// half can wait long, as for a fencing. A node without quorum cannot know how such a migration went on.
func (v *View) handedOver() map[place]string {
	targets := map[place]string{}
	for _, g := range v.State.Grants {
		if !v.Quorate || len(g.Holders) < 2 {
			continue
		}
		source, target := v.State.Member(g.Holders[0].Node), v.State.Member(g.Holders[1].Node)
		if source == nil || target == nil {
			continue
		}
		if source.HistoryOf(g.Instance).MigratedTo() == target.Name && target.MayRun(g.Instance) {
			targets[place{g.Instance, source.Name}] = target.Name
		}
	}
	return targets
}

// whereIs returns the node that runs what a node's history shows as active, or "" if none does.
// The source of a migration that has failed may still have it.
func (v *View) whereIs(h *cluster.ResourceHistory, node string) string {
	if target := v.targets[place{h.ID, node}]; target != "" {
		if v.knowsOf(target, h.ID) {
			return ""
		}
		return target
	}
	if !h.Active() || v.State.Bypasses(v.State.Member(node), h.ID) || !h.Newest().Failed() && marked(v.survey.dangling, h.ID, node) {
		return ""
	}
	return node
}

// presence is State.Presence, with migrations taken into account.
func (v *View) presence(m *cluster.Member, part string) cluster.Presence {
	for from, target := range v.targets {
		if from.resource == part && target == m.Name && m.State != cluster.NodeLost && !v.knowsOf(target, part) && !v.State.Frozen(part) {
			return cluster.Present
		}
	}
	if at := (place{part, m.Name}); v.targets[at] != "" || v.survey.dangling[at] || v.mayHaveLeft(m.HistoryOf(part)) {
		return cluster.Absent
	}
	return v.State.Presence(m, part)
}

// knowsOf tells whether the target of a migration has a result of its own that shows the resource.
func (v *View) knowsOf(target, resource string) bool {
	h := v.State.Member(target).HistoryOf(resource)
	return h != nil && h.Active()
}

// mayHaveLeft tells whether only the target of a migration could say where the resource is.
func (v *View) mayHaveLeft(h *cluster.ResourceHistory) bool {
	return !v.Quorate && h != nil && h.Newest() != nil && h.Newest().Operation == "migrate_to"
}
