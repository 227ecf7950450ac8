package placement

import (
	"slices"

	"linuxha/internal/cluster"
)

// Replacement is a resource that keeps running until the image of a new container is pulled.
type Replacement struct {
	Former    string // equal to Container if only the agent has changed
	Container string
}

// AwaitedReplacements returns those that wait for an image.
func AwaitedReplacements(s *cluster.State) (awaited []Replacement) {
	if s.FormatInUse() < cluster.FormatSuccessions {
		return nil
	}
	add := func(x Replacement) {
		if !slices.Contains(awaited, x) {
			awaited = append(awaited, x)
		}
	}
	for _, r := range s.Config.Containers() {
		for i := range s.Members {
			m := &s.Members[i]
			h := m.HistoryOf(r.ID)
			if h != nil && h.Agent != cluster.ContainerAgent && mayKeep(s, m, r.ID) && awaitsImage(s, m, r.ID) {
				add(Replacement{Former: r.ID, Container: r.ID})
			}
		}
	}
	for i := range s.Grants {
		g := &s.Grants[i]
		if awaitsSuccessors(s, g) {
			for _, id := range g.Succession.Candidates {
				add(Replacement{Former: g.Resource, Container: id})
			}
		}
	}
	return awaited
}

// OnlyContainers reports whether there are candidates, and all are containers. Any other one may be
// needed at once, and cannot start before the removed resource has stopped.
func OnlyContainers(c *cluster.Config, candidates []string) bool {
	other := func(id string) bool {
		r := c.FindResource(id)
		return r == nil || r.Agent != cluster.ContainerAgent
	}
	return len(candidates) > 0 && !slices.ContainsFunc(candidates, other)
}

func awaitsSuccessors(s *cluster.State, g *cluster.Grant) bool {
	if !OnlyContainers(&s.Config, g.Succession.Candidates) || s.Config.FindResource(g.Resource) != nil {
		return false
	}
	holder := s.Member(g.Holders[0].Node)
	awaited := func(id string) bool { return awaitsImage(s, holder, id) }
	return holder != nil && mayKeep(s, holder, g.Instance) && slices.ContainsFunc(g.Succession.Candidates, awaited)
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

func keptForImages(s *cluster.State) (ids []string) {
	for _, x := range AwaitedReplacements(s) {
		ids = append(ids, x.Former)
	}
	return ids
}

// deferReplacements keeps a container stopped while the resource that it replaces runs under another
// name. What depends on the container still uses that resource, and so must not stop.
func deferReplacements(s *cluster.State, c *cluster.Config) {
	for _, x := range AwaitedReplacements(s) {
		path := cluster.PathTo(c.Resources, x.Container)
		if x.Former == x.Container || len(path) == 0 {
			continue
		}
		if len(path[0].Primitives()) > 1 {
			path = path[len(path)-1:]
			c.Resources = append(withoutMember(c.Resources, x.Container), *path[0])
		}
		c.Resources = withStopped(c.Resources, path[0].ID, false)
		for _, r := range path {
			untie(c, r.ID)
		}
	}
}

// untie takes a resource out of all orders and colocations.
func untie(c *cluster.Config, id string) {
	c.Orders = slices.DeleteFunc(slices.Clone(c.Orders), func(o cluster.Order) bool { return o.First == id || o.Then == id })
	for i := range c.Orders {
		c.Orders[i].Sets = setsWithout(c.Orders[i].Sets, id)
	}
	ties := func(k cluster.Colocation) bool { return k.Resource == id || k.With == id }
	c.Colocations = slices.DeleteFunc(slices.Clone(c.Colocations), ties)
	for i := range c.Colocations {
		c.Colocations[i].Sets = setsWithout(c.Colocations[i].Sets, id)
	}
}

func setsWithout(sets []cluster.ResourceSet, id string) (rest []cluster.ResourceSet) {
	for _, set := range sets {
		if slices.Equal(set.Resources, []string{id}) {
			continue
		}
		set.Resources = slices.DeleteFunc(slices.Clone(set.Resources), func(name string) bool { return name == id })
		rest = append(rest, set)
	}
	return rest
}
