package cluster

import (
	"slices"

	"linuxha/internal/cluster/settings"
)

// IsGuest tells whether the resource is a guest that is to be a node.
func (r *Resource) IsGuest() bool {
	return slices.ContainsFunc(r.Meta, func(s AttrSet) bool {
		return slices.ContainsFunc(s.Pairs, func(p NVPair) bool { return p.Name == settings.RemoteNode.Name && p.Value != "" })
	})
}

// ActedOn returns the configuration without the parts that this cluster keeps but does not support:
// remote nodes and their connections, guests as nodes (the guests themselves stay), and bundles, whose
// containers are nodes. Otherwise the scheduler would place resources where no daemon can start them.
func (c *Config) ActedOn() *Config {
	out := *c
	remote := func(n Node) bool { return n.Kind != NodeCluster }
	if slices.ContainsFunc(c.Nodes, remote) {
		out.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), remote)
	}
	templates := map[string]bool{} // whose resources are connections
	for i := range c.Templates {
		templates[c.Templates[i].ID] = c.Templates[i].Agent.IsConnection()
	}
	unreached := func(r *Resource) bool {
		return r.Kind == Bundle || r.Agent.IsConnection() || templates[r.Template] || r.IsGuest()
	}
	out.Templates = reached(c.Templates, unreached)
	out.Resources = reached(c.Resources, unreached)
	return &out
}

// reached returns the resources that are acted on: those themselves where that are
// all of them.
func reached(all []Resource, unreached func(*Resource) bool) []Resource {
	var any func(rs []Resource) bool
	any = func(rs []Resource) bool {
		return slices.ContainsFunc(rs, func(r Resource) bool { return unreached(&r) || any(r.Children) })
	}
	if !any(all) {
		return all
	}
	var out []Resource
	for _, r := range all {
		held := len(r.Children)
		r.Children = reached(r.Children, unreached)
		switch {
		case held > 0 && len(r.Children) == 0:
		case !unreached(&r):
			out = append(out, r)
		case r.Kind == Primitive && r.IsGuest() && !r.Agent.IsConnection():
			r.Meta = withoutPair(r.Meta, settings.RemoteNode.Name)
			out = append(out, r)
		}
	}
	return out
}

// withoutPair returns the blocks without the pairs of a name.
func withoutPair(sets []AttrSet, name string) []AttrSet {
	sets = slices.Clone(sets)
	for i := range sets {
		sets[i].Pairs = slices.DeleteFunc(slices.Clone(sets[i].Pairs), func(p NVPair) bool { return p.Name == name })
	}
	return sets
}
