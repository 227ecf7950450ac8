package config

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// stateless checks what SAFETY.md#stateless-resources relies on: such resources need nothing that requires
// quorum, and nothing relies on where a VRRP address is.
func (v *validator) stateless() {
	agreed, options := cluster.Agree(v.cfg), v.cfg.At(time.Time{})
	v.misplacedStateless("defaults", v.cfg.ResourceDefaults)
	for i := range v.cfg.Templates {
		t := &v.cfg.Templates[i]
		v.misplacedStateless("template "+t.ID, t.Meta)
		v.takeover("template "+t.ID, t, true)
	}
	var walk func(path []*cluster.Resource)
	walk = func(path []*cluster.Resource) {
		top, r := path[0], path[len(path)-1]
		v.takeover(title(r), r, false)
		if r.Kind != cluster.Clone {
			v.misplacedStateless(title(r), r.Meta)
		}
		if v.cfg.UsesVRRP(r) {
			v.vrrpAddress(r, top, agreed)
		}
		if r.Kind == cluster.Clone && settings.Says(r.Meta, settings.Stateless.Name) || agreed.Stateless(r.ID) {
			v.statelessOptions(r, options.Resource(path))
		}
		for i := range r.Children {
			walk(append(slices.Clip(path), &r.Children[i]))
		}
	}
	for i := range v.cfg.Resources {
		walk([]*cluster.Resource{&v.cfg.Resources[i]})
	}
	if agreed.HasStateless() {
		v.statelessConstraints(agreed)
	}
}

func (v *validator) misplacedStateless(at string, meta []cluster.AttrSet) {
	if settings.IsTrue(cluster.Value(meta, settings.Stateless.Name)) {
		v.add(at, "meta", "set it in the clone block that contains the resource", "stateless is an option of clones")
	}
}

func (v *validator) statelessOptions(r *cluster.Resource, says *settings.Resource) {
	refuse := func(why string) {
		v.add(title(r), "meta", "remove one of the two settings", "a stateless resource %s", why)
	}
	switch clone := r.Kind == cluster.Clone; {
	case clone && !says.Stateless:
	case clone && (says.Promotable || r.LegacyPromotable):
		refuse("cannot be promotable: a primary needs quorum and fencing")
	case clone && says.Unique:
		refuse("cannot have unique instances (globally_unique, clone_node_max): each must run only once")
	case clone && says.Notify:
		refuse("cannot use notify: without quorum, instances start and stop without a notification")
	case r.Agent.IsFence():
		refuse("cannot be a fence device")
	case says.Container != "":
		refuse("cannot run inside another resource (container)")
	case r.Kind == cluster.Primitive && says.Requires == settings.RequireUnfencing:
		refuse("cannot require unfencing: it also starts on a node that has not been unfenced")
	}
}

// takeover refuses a takeover parameter that nodes could evaluate differently.
func (v *validator) takeover(at string, r *cluster.Resource, template bool) {
	if agent, _ := v.cfg.ParamsOf(r); agent != cluster.VirtualIPAgent {
		return
	}
	refuse := func(how string) {
		v.add(at, ParamMember(cluster.TakeoverParam), "write its value once, in the params of the resource itself",
			"takeover cannot %s: all nodes must agree on it, also without quorum", how)
	}
	for _, op := range r.Operations {
		if settings.Says(op.Params, cluster.TakeoverParam) {
			refuse("be set for one operation")
		}
	}
	sets, references, times := r.Params, v.references, 0
	for i := range sets {
		set := cmp.Or(references.Set(&sets[i]), &sets[i])
		for _, p := range set.Pairs {
			if target := references.Pairs[p.Ref]; p.Ref != "" && target != nil {
				p.Name = cmp.Or(p.Name, target.Name)
			}
			if p.Name != cluster.TakeoverParam {
				continue
			}
			switch times++; {
			case template:
				refuse("come from a template")
			case set.Rule != nil:
				refuse("depend on a condition")
			case p.File != "":
				refuse("come from a file")
			case p.Ref != "" || sets[i].Ref != "":
				refuse("refer to another block")
			case times > 1:
				refuse("be set twice")
			}
		}
	}
}

func (v *validator) vrrpAddress(r, top *cluster.Resource, agreed *cluster.Agreed) {
	if r != top {
		v.add(title(r), "", fmt.Sprintf("remove it from %s; serves = \"CLONE\" ties it to a stateless clone", top.ID),
			"an address with takeover = \"vrrp\" cannot be in a %s: it moves by itself, without the other members", top.Kind)
		return
	}
	served := v.cfg.Param(r, cluster.ServesParam)
	if s := agreed.ServiceOf(served); s != nil && (!s.Stateless || s.VRRP) {
		v.add(title(r), ParamMember(cluster.ServesParam), "if it keeps no data, clone it with meta = { stateless = true }; otherwise use takeover = \"fence\"",
			"%s is not a stateless clone, and with takeover = \"vrrp\" two nodes may hold the address at once", served)
	}
}

func (v *validator) statelessConstraints(agreed *cluster.Agreed) {
	inSets := func(sets []cluster.ResourceSet) (names []string) {
		for i := range sets {
			names = append(names, cmp.Or(v.references.ResourceSets[sets[i].Ref], &sets[i]).Resources...)
		}
		return names
	}
	// In sets, each member counts as depending on all the others.
	check := func(at, dependent, prerequisite string, sets []cluster.ResourceSet) {
		dependents, prerequisites := v.meant(append(inSets(sets), dependent)), v.meant(append(inSets(sets), prerequisite))
		for _, id := range slices.Concat(dependents, prerequisites) {
			if s := agreed.ServiceOf(id); s != nil && s.VRRP {
				v.add(at, "", "remove the constraint; serves = \"CLONE\" ties the address to a stateless clone",
					"%s has takeover = \"vrrp\", so the cluster does not decide where it is or when it moves", id)
				return
			}
		}
		i := slices.IndexFunc(dependents, agreed.Stateless)
		if j := slices.IndexFunc(prerequisites, func(id string) bool { return !agreed.Stateless(id) }); i >= 0 && j >= 0 {
			v.add(at, "", "remove the constraint, or the option stateless",
				"%s is stateless and also runs without quorum, so it cannot depend on %s, which is not", dependents[i], prerequisites[j])
		}
	}
	for _, o := range v.cfg.Orders {
		check("order "+o.ID, o.Then, o.First, o.Sets)
	}
	for _, c := range v.cfg.Colocations {
		check("colocation "+c.ID, c.Resource, c.With, c.Sets)
	}
	for _, t := range v.cfg.TicketRules {
		ids := v.meant(append(inSets(t.Sets), t.Resource))
		if i := slices.IndexFunc(ids, agreed.Stateless); i >= 0 {
			v.add("ticket "+t.ID, "", "remove it from the rule", "%s is stateless and also runs without quorum, so it cannot depend on a ticket", ids[i])
		}
	}
}

// meant returns the resources that names stand for, with tags and templates expanded.
func (v *validator) meant(names []string) (ids []string) {
	for _, name := range names {
		if v.resources[name] != nil {
			ids = append(ids, name)
			continue
		}
		for _, t := range v.cfg.Tags {
			if t.ID == name {
				ids = append(ids, v.meant(slices.DeleteFunc(slices.Clone(t.References), func(ref string) bool { return v.tags[ref] }))...)
			}
		}
		for _, id := range v.names {
			if r := v.resources[id]; r != nil && name != "" && r.Template == name {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// CheckStateless checks the stateless resources of cfg against the running cluster, and remarks on
// what a VRRP address does not guarantee.
func CheckStateless(cfg *cluster.Config, s *cluster.State) (out []Problem) {
	cfg = &s.WithConfig(*cfg).Config // that has an index of its resources
	agreed := cluster.Agree(cfg)
	absent := slices.IndexFunc(s.Members, func(m cluster.Member) bool { return m.State != cluster.NodeOnline && !s.IsWitness(&m) })
	released, groups, explained := s.Config.VRRPAddressesNotIn(cfg), cfg.SyncGroups(), false
	for _, service := range agreed.Services() {
		at := title(cfg.FindResource(service.ID))
		changes := slices.ContainsFunc(service.Parts, func(id string) bool {
			return s.Agreed().ServiceOf(id) != nil && s.Agreed().Stateless(id) != service.Stateless ||
				!service.Stateless && len(released) > 0 && cfg.HasAddress(cfg.FindResource(id), released)
		})
		switch {
		case service.Stateless && s.FormatInUse() < cluster.FormatStateless:
			out = append(out, Problem{At: at, Text: "stateless clones and takeover = \"vrrp\" need a newer version of ha on every node", Hint: "upgrade all nodes first; 'ha status' shows their versions"})
		case changes && absent >= 0:
			m := &s.Members[absent]
			out = append(out, Problem{
				At: at, Text: fmt.Sprintf("stateless and takeover cannot change while %s is %s: that node would still act on the old setting", m.Name, m.State),
				Hint: fmt.Sprintf("bring it back, or remove it permanently: ha node remove %s", m.Name),
			})
		case service.VRRP:
			if was := s.Agreed().ServiceOf(service.ID); !explained && (was == nil || !was.VRRP) { // once for all new addresses, or it would bury the other warnings
				out = append(out, Problem{
					At: at, Remark: true, Code: cluster.VRRPCaveat,
					Text: "takeover = \"vrrp\" does not guarantee a single holder: nodes that cannot exchange VRRP advertisements both answer for the address, " +
						"and any host on that network can claim it",
					Hint: "use it only for services that keep no data, and let IP protocol 112 pass between the nodes",
				})
				explained = true
			}
			if !slices.ContainsFunc(append([]string{service.ID}, groups[service.ID]...), func(id string) bool {
				r := cfg.FindResource(id)
				return cfg.Param(r, cluster.ServesParam) != "" || len(cfg.ChecksOf(r)) > 0
			}) {
				out = append(out, Problem{
					At: at, Remark: true, Text: "the address stays on a node whose service is down, because it has neither serves nor a check",
					Hint: "set serves to the clone of the service",
				})
			}
		}
	}
	return out
}
