package config

import (
	"path/filepath"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// PreventsStart reports whether a start would fail on the node that found a problem.
func PreventsStart(cfg *cluster.Config, p cluster.AgentProblem) bool {
	if p.Lacks != cluster.FromResource {
		return !p.Remark || p.Lacks == cluster.FromAdministrator
	}
	providers, _ := Prerequisites(cfg, p.Resource)
	return !slices.ContainsFunc(providers, func(id string) bool { return mayProvide(cfg, id, p.Path) })
}

// mayProvide reports whether a resource may supply a file. An empty path stands for any prerequisite.
func mayProvide(cfg *cluster.Config, id, path string) bool {
	r := cfg.FindResource(id)
	if r == nil || path == "" {
		return true
	}
	agent, _ := cfg.ParamsOf(r)
	directory := cfg.Param(r, "directory")
	switch {
	case agent == cluster.VolumeAgent, cluster.IsDRBDAgent(agent): // These supply only a device.
		return false
	case cluster.MountsDirectly(agent) && directory != "":
		return cluster.PathWithin(path, filepath.Clean(directory))
	}
	return true
}

// Prerequisites returns what starts before a resource and may provide its files or devices, and
// the virtual IPs that start before it.
func Prerequisites(cfg *cluster.Config, id string) (providers, addresses []string) {
	for _, id := range startsBefore(cfg, id) {
		r := cfg.FindResource(id)
		if r == nil { // a tag or a template
			providers = append(providers, id)
			continue
		}
		if agent, _ := cfg.ParamsOf(r); agent == cluster.VirtualIPAgent {
			addresses = append(addresses, id)
		} else if r.Kind == cluster.Primitive && !builtin.CapabilitiesOf(agent).ProvidesNothing {
			providers = append(providers, id)
		}
	}
	return providers, addresses
}

// startsBefore returns the ids of everything that groups and ordering constraints start before a
// resource, directly or not. The other members of an ordered set all count.
func startsBefore(cfg *cluster.Config, id string) []string {
	seen := []string{id}
	var add func(id string)
	add = func(id string) {
		if slices.Contains(seen, id) {
			return
		}
		seen = append(seen, id)
		if r := cfg.FindResource(id); r != nil {
			for i := range r.Children {
				add(r.Children[i].ID)
			}
		}
	}
	for i := 0; i < len(seen); i++ {
		names := []string{seen[i]} // by which a constraint may refer to it
		for parent := parentOf(cfg.Resources, nil, seen[i]); parent != nil; parent = parentOf(cfg.Resources, nil, parent.ID) {
			for j := 0; parent.Children[j].ID != names[len(names)-1]; j++ {
				add(parent.Children[j].ID)
			}
			names = append(names, parent.ID)
		}
		// A tag or a template may stand for it.
		meant := func(name string) bool {
			return slices.Contains(names, name) || name != "" && cfg.FindResource(name) == nil
		}
		for _, o := range cfg.Orders {
			if meant(o.Then) {
				add(o.First)
			}
			var members []string
			for _, set := range o.Sets {
				members = append(members, set.Resources...)
			}
			if slices.ContainsFunc(members, meant) {
				for _, member := range members {
					add(member)
				}
			}
		}
	}
	return seen[1:]
}

// parentOf returns the group or clone that directly contains a resource, or nil.
func parentOf(resources []cluster.Resource, parent *cluster.Resource, id string) *cluster.Resource {
	for i := range resources {
		if resources[i].ID == id {
			return parent
		}
		if found := parentOf(resources[i].Children, &resources[i], id); found != nil {
			return found
		}
	}
	return nil
}
