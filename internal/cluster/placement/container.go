package placement

import (
	"slices"

	"linuxha/internal/cluster"
)

// deferNewContainers keeps a new container stopped and outside its group until its image is where
// the group runs. The members after it would otherwise be down during the pull.
func deferNewContainers(s *cluster.State, c *cluster.Config) {
	for _, r := range s.Config.Containers() {
		if path := cluster.PathTo(c.Resources, r.ID); len(path) > 1 && wouldStopGroup(s, path[len(path)-2], r) {
			alone := withStopped([]cluster.Resource{*path[len(path)-1]}, r.ID, false)
			c.Resources = append(withoutMember(c.Resources, r.ID), alone...)
		}
	}
}

// wouldStopGroup reports whether a container that has never run lacks its image on a node that runs a
// later member of its group.
func wouldStopGroup(s *cluster.State, group, r *cluster.Resource) (stops bool) {
	later := group.Children[1+slices.IndexFunc(group.Children, func(x cluster.Resource) bool { return x.ID == r.ID }):]
	hasRun := func(e cluster.HistoryEntry) bool {
		return e.Operation != "monitor" || e.IntervalMS > 0 || e.RC != cluster.CodeNotRunning
	}
	for i := range s.Members {
		m := &s.Members[i]
		if h := m.HistoryOf(r.ID); m.MayRun(r.ID) || h != nil && slices.ContainsFunc(h.Operations, hasRun) {
			return false
		}
		serves := m.State == cluster.NodeOnline && slices.ContainsFunc(later, func(x cluster.Resource) bool { return m.MayRun(x.ID) })
		stops = stops || serves && !m.Image(r.ID, s.ImageOn(r, m.Name)).Present
	}
	return stops
}

func withoutMember(resources []cluster.Resource, id string) (rest []cluster.Resource) {
	for _, r := range resources {
		if r.ID != id {
			r.Children = withoutMember(r.Children, id)
			rest = append(rest, r)
		}
	}
	return rest
}
