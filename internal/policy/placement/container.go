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
// later member of its group, or on every node where such a member could start again.
func wouldStopGroup(s *cluster.State, group, r *cluster.Resource) bool {
	if inHistory(s, r.ID) {
		return false
	}
	later := group.Children[1+slices.IndexFunc(group.Children, func(x cluster.Resource) bool { return x.ID == r.ID }):]
	available := false
	for i := range s.Members {
		switch m := &s.Members[i]; {
		case m.State != cluster.NodeOnline:
		case m.Image(r.ID, s.ImageOn(r, m.Name)).Present:
			available = available || !s.Standby(m.Name)
		case slices.ContainsFunc(later, func(x cluster.Resource) bool { return m.MayRun(x.ID) }):
			return true
		}
	}
	took := s.Facts.Service(s.Agreed().ServiceOf(r.ID)).Took // it outlasts the history of a fenced node
	hasRun := func(x cluster.Resource) bool {
		_, started := took[x.ID+" start"]
		_, stopped := took[x.ID+" stop"]
		return started || stopped || inHistory(s, x.ID)
	}
	return !available && !hasRun(*r) && slices.ContainsFunc(later, hasRun)
}

// inHistory reports whether some node may run a primitive, or remembers having run it.
func inHistory(s *cluster.State, id string) bool {
	ran := func(e cluster.HistoryEntry) bool {
		return e.Operation != "monitor" || e.IntervalMS > 0 || e.RC != cluster.CodeNotRunning
	}
	return slices.ContainsFunc(s.Members, func(m cluster.Member) bool {
		h := m.HistoryOf(id)
		return m.MayRun(id) || h != nil && slices.ContainsFunc(h.Operations, ran)
	})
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
