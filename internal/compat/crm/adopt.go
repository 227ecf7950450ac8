package crm

import (
	"reflect"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// adoption takes over into a configuration what differs between two readings of its
// CIB, before and after a tool's change. All else stays as it is stored, since a CIB
// does not hold everything.
type adoption struct {
	agent bool // a resource agent makes the change
}

func (c *call) adopt(cfg, before, after *cluster.Config) {
	a := adoption{agent: c.getenv("OCF_RESOURCE_INSTANCE") != ""}
	file := func(string) string { return "" } // what files say counts
	cfg.Options = a.sets(cfg.Options, before.Options, after.Options, a.optionSetter)
	cfg.ResourceDefaults = a.sets(cfg.ResourceDefaults, before.ResourceDefaults, after.ResourceDefaults, file)
	cfg.OperationDefaults = a.sets(cfg.OperationDefaults, before.OperationDefaults, after.OperationDefaults, file)
	resources := func(r *cluster.Resource) string { return r.ID }
	known := cluster.NewReferences(cfg).Resources
	cfg.Resources = withChecks(adopted(cfg.Resources, before.Resources, after.Resources, resources, a.resource), known)
	cfg.Templates = withChecks(adopted(cfg.Templates, before.Templates, after.Templates, resources, a.resource), known)
	cfg.Locations = adopted(cfg.Locations, before.Locations, after.Locations, func(x *cluster.Location) string { return x.ID }, given)
	cfg.Colocations = adopted(cfg.Colocations, before.Colocations, after.Colocations, func(x *cluster.Colocation) string { return x.ID }, given)
	cfg.Orders = adopted(cfg.Orders, before.Orders, after.Orders, func(x *cluster.Order) string { return x.ID }, given)
	cfg.TicketRules = adopted(cfg.TicketRules, before.TicketRules, after.TicketRules, func(x *cluster.TicketRule) string { return x.ID }, given)
	cfg.FencingLevels = adopted(cfg.FencingLevels, before.FencingLevels, after.FencingLevels, func(x *cluster.FencingLevel) string { return x.ID }, given)
	cfg.Tags = adopted(cfg.Tags, before.Tags, after.Tags, func(x *cluster.Tag) string { return x.ID }, given)
	config.MarkLocations(cfg, func(l *cluster.Location) bool {
		return !slices.ContainsFunc(before.Locations, func(b cluster.Location) bool { return b.ID == l.ID })
	})
	stored := cfg.Nodes
	cfg.Nodes = adopted(stored, before.Nodes, after.Nodes, func(n *cluster.Node) string { return n.Name }, a.node)
	cfg.Nodes = slices.DeleteFunc(cfg.Nodes, func(n cluster.Node) bool { // it was there for an attribute
		return config.Silent(&n) && !slices.ContainsFunc(stored, func(o cluster.Node) bool { return o.Name == n.Name && config.Silent(&o) })
	})
}

// adopted returns after, with what is stored in the place of each thing that has not
// changed. What has is given to change, with what was there before (nil: nothing).
func adopted[T any](stored, before, after []T, name func(*T) string, change func(stored, before, after *T) *T) []T {
	var out []T
	for i := range after {
		same := slices.IndexFunc(before, func(b T) bool { return name(&b) == name(&after[i]) })
		switch {
		case same >= 0 && reflect.DeepEqual(before[same], after[i]):
			if same < len(stored) { // else it is only in the CIB
				out = append(out, stored[same])
			}
		case same >= 0 && same < len(stored):
			out = append(out, *change(&stored[same], &before[same], &after[i]))
		default:
			out = append(out, *change(nil, nil, &after[i]))
		}
	}
	return out
}

// withChecks restores the health checks, validate and health_port, which a CIB cannot hold. It goes by id, since a resource
// may have moved into or out of a group.
func withChecks(resources []cluster.Resource, known map[string]*cluster.Resource) []cluster.Resource {
	resources = slices.Clone(resources)
	for i := range resources {
		r := &resources[i]
		if r.Children = withChecks(r.Children, known); known[r.ID] != nil && r.Kind == known[r.ID].Kind {
			r.Checks, r.Validate, r.HealthPort = known[r.ID].Checks, known[r.ID].Validate, known[r.ID].HealthPort
		}
	}
	return resources
}

// given takes a thing as it is now.
func given[T any](_, _, after *T) *T { return after }

func (a adoption) resource(stored, before, after *cluster.Resource) *cluster.Resource {
	if stored == nil {
		return after
	}
	file := func(string) string { return "" }
	r := *after
	r.Meta = a.sets(stored.Meta, before.Meta, after.Meta, a.setter)
	r.Params = a.sets(stored.Params, before.Params, after.Params, file)
	r.Utilization = a.sets(stored.Utilization, before.Utilization, after.Utilization, file)
	r.Operations = adopted(stored.Operations, before.Operations, after.Operations, func(o *cluster.Operation) string { return o.ID }, given)
	r.Children = adopted(stored.Children, before.Children, after.Children, func(c *cluster.Resource) string { return c.ID }, a.resource)
	return &r
}

func (a adoption) node(stored, before, after *cluster.Node) *cluster.Node {
	if stored == nil {
		stored, before = &cluster.Node{Name: after.Name}, &cluster.Node{}
	}
	n := *stored
	n.Score = after.Score
	n.Attributes = a.sets(stored.Attributes, before.Attributes, after.Attributes, a.setter)
	n.Utilization = a.sets(stored.Utilization, before.Utilization, after.Utilization, a.setter)
	return &n
}

// sets takes over blocks of values; who marks each new value with who has set it.
func (a adoption) sets(stored, before, after []cluster.AttrSet, who func(name string) string) []cluster.AttrSet {
	emptied := func(s cluster.AttrSet) bool { return len(s.Pairs) == 0 && s.Ref == "" }
	return slices.DeleteFunc(adopted(stored, before, after, func(s *cluster.AttrSet) string { return s.ID }, func(stored, before, after *cluster.AttrSet) *cluster.AttrSet {
		set := *after
		if stored == nil {
			stored, before = &cluster.AttrSet{ID: after.ID}, &cluster.AttrSet{}
		}
		set.ID = stored.ID
		set.Pairs = adopted(stored.Pairs, before.Pairs, after.Pairs, func(p *cluster.NVPair) string { return p.Name }, func(_, _, p *cluster.NVPair) *cluster.NVPair {
			changed := *p
			changed.ID = who(p.Name)
			return &changed
		})
		return &set
	}), emptied)
}

func (a adoption) setter(string) string {
	if a.agent {
		return cluster.ByAgent
	}
	return cluster.ByHand
}

// optionSetter: an option that nothing here knows is one that agents keep for themselves.
func (a adoption) optionSetter(name string) string {
	if settings.ClusterOptions.Find(name) == nil {
		return cluster.ByAgent
	}
	return a.setter(name)
}
