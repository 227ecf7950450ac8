package cluster

import (
	"slices"

	"linuxha/internal/cluster/settings"
)

// References finds what elements of a configuration stand for that refer to
// others by id, as those of a Pacemaker configuration may.
type References struct {
	settings.References
	Operations map[string]*Operation
	Resources  map[string]*Resource // at any depth, and templates
	// ResourceSets are those of all constraints.
	ResourceSets map[string]*ResourceSet
}

// NewReferences indexes a configuration, which must not change meanwhile.
func NewReferences(c *Config) *References {
	x := &References{
		References: settings.NewReferences(),
		Operations: map[string]*Operation{}, Resources: map[string]*Resource{}, ResourceSets: map[string]*ResourceSet{},
	}
	for _, sets := range [][]AttrSet{c.Options, c.ResourceDefaults, c.OperationDefaults} {
		x.AddSets(sets)
	}
	for i := range c.Nodes {
		x.AddSets(c.Nodes[i].Attributes)
		x.AddSets(c.Nodes[i].Utilization)
	}
	x.addResources(c.Resources)
	x.addResources(c.Templates)
	for i := range c.Locations {
		for j := range c.Locations[i].Rules {
			x.AddRule(&c.Locations[i].Rules[j])
		}
		x.addResourceSets(c.Locations[i].Sets)
	}
	for i := range c.Colocations {
		x.addResourceSets(c.Colocations[i].Sets)
	}
	for i := range c.Orders {
		x.addResourceSets(c.Orders[i].Sets)
	}
	for i := range c.TicketRules {
		x.addResourceSets(c.TicketRules[i].Sets)
	}
	return x
}

// Operation returns what an operation stands for, itself if it refers to no other; nil
// if that does not exist.
func (x *References) Operation(op *Operation) *Operation {
	return settings.Follow(op, x.Operations, func(op *Operation) string { return op.Ref })
}

// OperationsOf returns the operations of a resource, its own before those that it takes
// over from others.
func (x *References) OperationsOf(r *Resource) []Operation {
	var out []Operation
	for range maxTemplates {
		out = append(out, r.Operations...)
		if owner := x.Resources[r.OpsRef]; r.OpsRef != "" && owner != nil {
			out = append(out, owner.Operations...)
		}
		if r = x.Resources[r.Template]; r == nil {
			break
		}
	}
	return out
}

// maxTemplates bounds how many templates stand on each other; a circle ends there.
const maxTemplates = 8

// Meta returns the blocks of meta-attributes of a resource, those of its template first.
func (x *References) Meta(r *Resource) []AttrSet {
	blocks := r.Meta
	for range maxTemplates {
		if r.Template == "" {
			break
		}
		if r = x.Resources[r.Template]; r == nil {
			break
		}
		blocks = slices.Concat(r.Meta, blocks)
	}
	return blocks
}

// CanDiffer tells whether instances of r can differ from each other: not if the agent of
// anything inside knows nothing of instances.
func (x *References) CanDiffer(r *Resource) bool {
	if r.Kind == Group {
		return !slices.ContainsFunc(r.Children, func(c Resource) bool { return !x.CanDiffer(&c) })
	}
	agent := r.Agent
	if t := x.Resources[r.Template]; r.Template != "" && t != nil {
		agent = t.Agent
	}
	return agent.Class == "ocf" || agent.Class == "stonith" || agent.IsBuiltin()
}

func (x *References) addResources(resources []Resource) {
	for i := range resources {
		r := &resources[i]
		x.Resources[r.ID] = r
		x.AddSets(r.Meta)
		x.AddSets(r.Params)
		x.AddSets(r.Utilization)
		for j := range r.Operations {
			op := &r.Operations[j]
			if op.ID != "" {
				x.Operations[op.ID] = op
			}
			x.AddSets(op.Meta)
			x.AddSets(op.Params)
		}
		x.addResources(r.Children)
	}
}

func (x *References) addResourceSets(sets []ResourceSet) {
	for i := range sets {
		if s := &sets[i]; s.ID != "" && s.Ref == "" && x.ResourceSets[s.ID] == nil {
			x.ResourceSets[s.ID] = s
		}
	}
}
