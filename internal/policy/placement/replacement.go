package placement

import (
	"slices"

	"linuxha/internal/cluster"
)

// AwaitedReplacements returns the primitives that have become containers, and run with their former
// agent until the image is pulled. A removed one is not kept: no constraint or ticket would apply to it.
func AwaitedReplacements(s *cluster.State) (ids []string) {
	if s.FormatInUse() < cluster.FormatSuccessions {
		return nil
	}
	for _, r := range s.Config.Containers() {
		waits := func(m cluster.Member) bool {
			h := m.HistoryOf(r.ID)
			return h != nil && h.Agent != cluster.ContainerAgent && mayKeep(s, &m, r.ID) && awaitsImage(s, &m, r.ID)
		}
		if slices.ContainsFunc(s.Members, waits) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// mayKeep reports whether an instance runs on a member that is not being drained.
func mayKeep(s *cluster.State, m *cluster.Member, instance string) bool {
	present := m.State == cluster.NodeOnline || m.State == cluster.NodeJoining
	return present && !s.Standby(m.Name) && m.MayRun(instance)
}

// awaitsImage reports whether a container should run, and cannot yet take over from m for lack of its image.
func awaitsImage(s *cluster.State, m *cluster.Member, id string) bool {
	r, v := s.Config.FindResource(id), s.Agreed().ServiceOf(id)
	wanted := v != nil && !v.Stopped && slices.Contains(v.Parts, id)
	if !wanted || m.Image(id, r.Image()).Present {
		return false
	}
	if slices.ContainsFunc(v.Parts, func(part string) bool { return part != id && m.MayRun(part) }) {
		return true // a group does not move for an image
	}
	nodes, reports := s.ImageReports(r)
	elsewhere := false
	for i, report := range reports {
		elsewhere = elsewhere || report.Present && !s.Vacates(nodes[i], id)
	}
	return !elsewhere || slices.ContainsFunc(reports, cluster.ImageReport.Pending)
}
