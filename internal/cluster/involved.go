package cluster

import "slices"

// Involved returns the top-level resources that a member may run, and all that constraints tie to
// those, directly or not. No other resource has to wait for its fencing. ok is false if that cannot
// be told: the member has not reported, or a name is not that of a configured resource.
func (s *State) Involved(m *Member) (ids []string, ok bool) {
	top := map[string]string{}
	var index func(r *Resource, id string)
	index = func(r *Resource, id string) {
		top[r.ID] = id
		for i := range r.Children {
			index(&r.Children[i], id)
		}
	}
	for i := range s.Config.Resources {
		index(&s.Config.Resources[i], s.Config.Resources[i].ID)
	}

	// Each name is tied to the first of its constraint. A tag or a template has the top "".
	ties := map[string][]string{}
	tie := func(sets []ResourceSet, names ...string) {
		for _, set := range sets {
			names = append(names, set.Resources...)
		}
		names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
		for _, name := range names {
			a, b := top[names[0]], top[name]
			ties[a], ties[b] = append(ties[a], b), append(ties[b], a)
		}
	}
	for _, o := range s.Config.Orders {
		tie(o.Sets, o.First, o.Then)
	}
	for _, k := range s.Config.Colocations {
		tie(k.Sets, k.Resource, k.With)
	}

	seen := map[string]bool{}
	var reach func(id string)
	reach = func(id string) {
		if !seen[id] {
			seen[id], ids = true, append(ids, id)
			for _, next := range ties[id] {
				reach(next)
			}
		}
	}
	for _, name := range s.mayRunOn(m) {
		if !s.Agreed().Stateless(name) && !s.Bypasses(m, name) {
			reach(top[ConfiguredID(name)])
		}
	}
	return ids, m.Reported && !seen[""] && ties[""] == nil
}

// Unprobed tells whether a member has no history of a primitive that can be trusted.
func (s *State) Unprobed(m *Member, id string) bool {
	if h := m.HistoryOf(id); h != nil {
		return h.Stale
	}
	instance := func(h ResourceHistory) bool { return ConfiguredID(h.ID) == id && !h.Stale }
	return !slices.ContainsFunc(m.History, instance)
}

// TestedAttribute is the transient attribute that names the resource which an administrator tests
// on a node. Such a start has no grant, and is in no history until the probe that follows.
const TestedAttribute = "#tested"

// mayRunOn returns the resources that a member has a grant for, or may run by its history.
func (s *State) mayRunOn(m *Member) []string {
	names := slices.Clone(m.Unsure)
	if tested := m.Attribute(TestedAttribute); tested != "" {
		names = append(names, tested)
	}
	for _, g := range s.Grants {
		if slices.ContainsFunc(g.Holders, func(h Incarnation) bool { return h.Node == m.Name }) {
			names = append(names, g.Resource)
		}
	}
	for i := range m.History {
		if id := m.History[i].ID; m.MayRun(id) {
			names = append(names, id)
		}
	}
	return names
}
