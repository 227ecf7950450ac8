package cluster

import (
	"slices"
	"strings"
)

// FindResource returns the configured resource id, wherever it is nested, or nil.
func (c *Config) FindResource(id string) *Resource {
	if r, ok := c.index.find(c.Resources, id); ok {
		return r
	}
	for i := range c.Resources {
		if r := c.Resources[i].find(id); r != nil {
			return r
		}
	}
	return nil
}

// Contains reports whether id is r, or a member of it at any depth.
func (r *Resource) Contains(id string) bool { return r.find(id) != nil }

// Primitives returns the resources without members that r consists of.
func (r *Resource) Primitives() (out []*Resource) {
	if len(r.Children) == 0 {
		return []*Resource{r}
	}
	for i := range r.Children {
		out = append(out, r.Children[i].Primitives()...)
	}
	return out
}

func (r *Resource) find(id string) *Resource {
	if r.ID == id {
		return r
	}
	for i := range r.Children {
		if found := r.Children[i].find(id); found != nil {
			return found
		}
	}
	return nil
}

// Value returns the first value of name in sets of the highest score, by the
// order of SCHEDULER.md 3, looking only at blocks without a rule; "" if there is none.
func Value(sets []AttrSet, name string) string {
	value, score, found := "", 0, false
	for i := range sets {
		set := &sets[i]
		if set.Rule != nil || found && set.Score < score {
			continue
		}
		for _, p := range set.Pairs {
			if p.Name == name {
				value, score, found = p.Value, set.Score, true
				break
			}
		}
	}
	return value
}

// FenceDevices returns the configured fence devices, in order.
func (c *Config) FenceDevices() []*Resource {
	var devices []*Resource
	var walk func(rs []Resource)
	walk = func(rs []Resource) {
		for i := range rs {
			if rs[i].Kind == Primitive && rs[i].Agent.IsFence() {
				devices = append(devices, &rs[i])
			}
			walk(rs[i].Children)
		}
	}
	walk(c.Resources)
	return devices
}

// ConfiguredID returns the configured id of an instance: "web:0" is one of "web".
func ConfiguredID(instance string) string {
	i := strings.LastIndexByte(instance, ':')
	if i < 0 || i == len(instance)-1 || strings.Trim(instance[i+1:], "0123456789") != "" {
		return instance
	}
	return instance[:i]
}

// EachPath visits every resource after its members, with the path that leads to it from the top.
func (c *Config) EachPath(visit func(path []*Resource)) {
	var walk func(path []*Resource, resources []Resource)
	walk = func(path []*Resource, resources []Resource) {
		for i := range resources {
			path := append(slices.Clip(path), &resources[i])
			walk(path, resources[i].Children)
			visit(path)
		}
	}
	walk(nil, c.Resources)
}

// IsWitness tells whether m votes but runs no resources.
func (s *State) IsWitness(m *Member) bool {
	if m.Witness {
		return true
	}
	n := s.Config.FindNode(m.Name)
	return n != nil && n.Witness
}

// FindNode returns the configuration's entry for a node, or nil.
func (c *Config) FindNode(name string) *Node {
	for i := range c.Nodes {
		if c.Nodes[i].Name == name {
			return &c.Nodes[i]
		}
	}
	return nil
}

// PathTo returns a resource after those that contain it, or nil.
func PathTo(resources []Resource, id string) []*Resource {
	for i := range resources {
		r := &resources[i]
		if r.ID == id {
			return []*Resource{r}
		}
		if rest := PathTo(r.Children, id); rest != nil {
			return append([]*Resource{r}, rest...)
		}
	}
	return nil
}

// Overriding returns a block of attributes that counts before all others.
func Overriding(pairs ...NVPair) []AttrSet { return []AttrSet{{Score: 1_000_000, Pairs: pairs}} }
