package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"linuxha/internal/settings"
)

// This file decides which resources are stateless (SAFETY.md 14), and how the scheduler sees them.

// The parameters of ha:ip that decide how the cluster runs it.
const (
	TakeoverParam = "takeover"
	ServesParam   = "serves"
	TakeoverVRRP  = "vrrp"
)

// VirtualIPAgent is ha:ip.
var VirtualIPAgent = Agent{Class: "ha", Type: "ip"}

// Param returns the value that a parameter of a primitive has under no condition, or "".
func (c *Config) Param(r *Resource, name string) string {
	_, params := c.FenceParams(r)
	if i := slices.IndexFunc(params, func(p NVPair) bool { return p.Name == name }); i >= 0 {
		return params[i].Value
	}
	return ""
}

// UsesVRRP reports whether r is a virtual IP whose holder is elected by VRRP.
func (c *Config) UsesVRRP(r *Resource) bool {
	if r.Kind != Primitive || r.Agent != VirtualIPAgent && r.Template == "" {
		return false
	}
	agent, _ := c.FenceParams(r)
	return agent == VirtualIPAgent && c.Param(r, TakeoverParam) == TakeoverVRRP
}

// Stateless reports whether a resource or an instance belongs to a stateless clone, or is a VRRP speaker.
func (a *Agreed) Stateless(id string) bool {
	v := a.ServiceOf(id)
	return v != nil && v.Stateless
}

// HasStateless reports whether any service is stateless.
func (a *Agreed) HasStateless() bool { return a.stateless > 0 }

// OnlyStateless reports whether there are services, and none of them needs fencing.
func (a *Agreed) OnlyStateless() bool { return a.stateless > 0 && a.stateless == len(a.services) }

// classify decides whether the service of a top-level resource is stateless. An earlier version
// may have stored the option on any resource, so it counts only where validation allows it.
func (a *agreement) classify(v *Service, top *Resource, says *settings.Resource) {
	v.VRRP = a.config.UsesVRRP(top)
	v.Stateless = v.VRRP || a.format >= FormatStateless && top.Kind == Clone && says.Stateless &&
		!says.Unique && !says.Promotable && !top.LegacyPromotable
}

// speakersSuffix cannot be part of a configured name.
const speakersSuffix = ":vrrp"

// SpeakersOf returns the id of the clone as which the scheduler runs a VRRP address.
func SpeakersOf(address string) string { return address + speakersSuffix }

// WrittenID undoes SpeakersOf, and returns other ids unchanged.
func WrittenID(id string) string { return strings.TrimSuffix(id, speakersSuffix) }

// ForScheduler returns a configuration that no cluster has stored as the scheduler would get it.
func (c *Config) ForScheduler() *Config {
	out := c.ActedOn()
	out.Locations = slices.Concat(out.Locations, out.syncGroupLocations())
	agreed := Agree(c)
	agreed.adaptStateless(out)
	agreed.adaptVMs(out, func(string) VMDefinition { return VMDefinition{} })
	return out
}

// adaptStateless turns each VRRP address of c into an anonymous clone, and frees all stateless
// resources from fencing.
func (a *Agreed) adaptStateless(c *Config) {
	if !a.HasStateless() {
		return
	}
	options := c.At(time.Time{})
	resources, orders := slices.Clone(c.Resources), slices.Clone(c.Orders)
	for i := range resources {
		r := &resources[i]
		if !a.Stateless(r.ID) {
			continue
		}
		if *r = options.withoutFencing(*r); !a.ServiceOf(r.ID).VRRP {
			continue
		}
		id := SpeakersOf(r.ID)
		// The speaker follows the health of what it serves by itself. So the order is optional, and for stops only.
		if served := a.ServiceOf(c.Param(r, ServesParam)); served != nil {
			orders = append(orders, Order{ID: id, First: id, FirstAction: "stop", Then: served.ID, ThenAction: "stop", Kind: "Optional", Symmetrical: "false"})
		}
		*r = Resource{ID: id, Kind: Clone, Children: []Resource{*r}, Meta: overriding(
			settings.GloballyUnique.As("false"), settings.Promotable.As("false"), settings.CloneMax.As("-1"),
		)}
	}
	c.Resources, c.Orders = resources, orders
}

// withoutFencing returns r so that its starts wait for no fencing, and a failed stop causes none
// unless the configuration asks for it.
func (e *Evaluation) withoutFencing(r Resource) Resource {
	r.Meta = append(overriding(settings.Requires.As(string(settings.RequireNothing))), r.Meta...)
	r.Children = slices.Clone(r.Children)
	for i := range r.Children {
		r.Children[i] = e.withoutFencing(r.Children[i])
	}
	if r.Kind != Primitive {
		return r
	}
	if stop := *e.configured(&r, "stop"); e.operation(&r, &stop).OnFail == "" {
		stop.ID, stop.Attrs = r.ID+"-stop-0s", append(slices.Clip(stop.Attrs), settings.OnFailure.As(string(settings.FailBlock)))
		others := slices.DeleteFunc(slices.Clone(r.Operations), func(op Operation) bool { return op.Name == "stop" })
		r.Operations = append(others, stop)
	}
	return r
}

func overriding(pairs ...NVPair) []AttrSet { return []AttrSet{{Score: maxScore, Pairs: pairs}} }

// Alone returns the scheduler's input for a node without quorum: only the stateless resources,
// and only that node, on which nothing has run or failed yet.
func (s *State) Alone(self Incarnation, now time.Time) (*Config, *Status) {
	bare := *s
	bare.Restarts, bare.Culprits, bare.Grants = nil, nil, nil // only a leader could end them
	bare.Members = make([]Member, len(s.Members))
	for i, m := range s.Members {
		bare.Members[i] = Member{Name: m.Name, Witness: m.Witness, State: NodeOffline}
		if m.Name != self.Node {
			continue
		}
		if bare.Members[i].State = NodeOnline; m.Incarnation.Boot == self.Boot {
			bare.Members[i].Attributes = slices.DeleteFunc(slices.Clone(m.Attributes), func(p NVPair) bool { return strings.HasPrefix(p.Name, "fail-count-") })
		}
	}
	config, status := bare.SchedulerConfig(), bare.Status(now)
	config.Resources = slices.DeleteFunc(slices.Clone(config.Resources), func(r Resource) bool { return !s.Agreed().Stateless(WrittenID(r.ID)) })
	s.Agreed().narrowLocations(config)
	status.Quorate, status.SoftBans, status.StartBans = true, nil, nil
	return config, status
}

// narrowLocations takes what is not stateless out of the tags and the location sets of c. The
// scheduler would ignore every member after the first that it does not know.
func (a *Agreed) narrowLocations(c *Config) {
	kept := map[string]bool{} // templates and tags that still stand for something
	c.eachPath(func(path []*Resource) { kept[path[len(path)-1].Template] = true })
	narrow := func(ids []string) []string {
		return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !kept[id] && !a.Stateless(id) })
	}
	c.Tags = slices.Clone(c.Tags)
	for i := range c.Tags {
		t := &c.Tags[i]
		t.References = narrow(t.References)
		kept[t.ID] = len(t.References) > 0
	}
	shared := NewReferences(c).ResourceSets
	c.Locations = slices.Clone(c.Locations)
	for i := range c.Locations {
		l := &c.Locations[i]
		l.Sets = slices.Clone(l.Sets)
		for j := range l.Sets {
			set := *cmp.Or(shared[l.Sets[j].Ref], &l.Sets[j])
			set.Resources = narrow(set.Resources)
			l.Sets[j] = set
		}
	}
}
