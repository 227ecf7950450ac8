package cluster

import (
	"cmp"
	"strings"

	"linuxha/internal/cluster/settings"
)

// Dependency says that the primitive Then starts after First, and stops before it.
type Dependency struct {
	First string `json:"first"`
	Then  string `json:"then"`
}

// dependencyGraph has the direct dependencies of each primitive, on either side.
type dependencyGraph map[string][]Dependency

// of returns the dependencies of a removed primitive. They extend past the primitives that are kept,
// because those may have no stop that would pass the order on.
func (g dependencyGraph) of(id string, kept func(id string) bool) (found []Dependency) {
	for _, d := range g[id] {
		if d.Then == id {
			found = append(found, d)
		}
	}
	seen := map[string]bool{id: true}
	for queue := []string{id}; len(queue) > 0; queue = queue[1:] {
		for _, d := range g[queue[0]] {
			if seen[d.Then] {
				continue
			}
			seen[d.Then], found = true, append(found, Dependency{id, d.Then})
			if kept(d.Then) {
				queue = append(queue, d.Then)
			}
		}
	}
	return found
}

// Dependents returns a lookup of the primitives that stop before a given one, directly or not.
func (c *Config) Dependents() func(id string) []string {
	graph := c.dependencies()
	return func(id string) (ids []string) {
		for _, d := range graph.of(id, func(string) bool { return true }) {
			if d.First == id {
				ids = append(ids, d.Then)
			}
		}
		return ids
	}
}

// dependencies returns those of groups and of orders that apply to stops.
// Apply stores them, so a change needs a new format.
func (c *Config) dependencies() dependencyGraph {
	primitives := map[string][]string{} // by any name that a constraint can use
	all := dependencyGraph{}
	link := func(first, then string) {
		for _, a := range primitives[first] {
			for _, b := range primitives[then] {
				all[a], all[b] = append(all[a], Dependency{a, b}), append(all[b], Dependency{a, b})
			}
		}
	}
	var walk func(r *Resource)
	walk = func(r *Resource) {
		for _, p := range r.Primitives() {
			primitives[r.ID] = append(primitives[r.ID], p.ID)
		}
		if r.Template != "" {
			primitives[r.Template] = append(primitives[r.Template], r.ID)
		}
		for i := range r.Children {
			if walk(&r.Children[i]); i > 0 && r.Kind == Group {
				link(r.Children[i-1].ID, r.Children[i].ID)
			}
		}
	}
	for i := range c.Resources {
		walk(&c.Resources[i])
	}
	for _, tag := range c.Tags {
		for _, id := range tag.References {
			primitives[tag.ID] = append(primitives[tag.ID], primitives[id]...)
		}
	}
	for i := range c.Orders {
		c.Orders[i].eachDependency(link)
	}
	return all
}

func (o *Order) eachDependency(link func(first, then string)) {
	if o.FirstAction == "stop" && cmp.Or(o.ThenAction, "stop") == "stop" {
		link(o.Then, o.First)
	}
	if !settings.IsTrue(cmp.Or(o.Symmetrical, "true")) || strings.EqualFold(o.Kind, "Serialize") {
		return
	}
	starts := func(action string) bool { return action != "stop" && action != "demote" }
	if starts(o.FirstAction) && starts(o.ThenAction) {
		link(o.First, o.Then)
	}
	var previous []string
	for _, set := range o.Sets {
		if !starts(set.Action) {
			previous = nil
			continue
		}
		for i, id := range set.Resources {
			for _, first := range previous {
				link(first, id)
			}
			if i > 0 && settings.IsTrue(cmp.Or(set.Sequential, "true")) {
				link(set.Resources[i-1], id)
			}
		}
		previous = set.Resources
	}
}
