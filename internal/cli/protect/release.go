package protect

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/config/prune"
)

// Removal is what leaves the cluster with a unit.
type Removal struct {
	Resources []string // the unit's primitive, then those of its virtual IPs
	Addresses []string
	Notes     []string // what else the clients lose
}

// resourceOf returns the primitive that runs a unit, or "".
func resourceOf(cfg *cluster.Config, unit string) string {
	for _, use := range config.Uses(cfg) {
		if use.Agent.MayBeUnit() && strings.TrimSuffix(use.Agent.Type, ".service") == strings.TrimSuffix(unit, ".service") {
			return use.Resource
		}
	}
	return ""
}

// Remove deletes a unit from cfg, with its virtual IPs and constraints. It refuses a unit that is
// tied to any other resource: the cluster might move a file system away from under it.
func Remove(cfg *cluster.Config, unit string) (*Removal, error) {
	id, agreed := resourceOf(cfg, unit), cluster.Agree(cfg)
	service := agreed.ServiceOf(id)
	if service == nil {
		return nil, fmt.Errorf("no resource runs the systemd unit %s; see 'ha config show'", unit)
	}
	r := &Removal{Resources: []string{id}}
	for _, ip := range cfg.VirtualIPs() {
		if agreed.ServiceOf(ip.ID) == service || agreed.ServiceOf(ip.Serves) == service {
			if r.Resources = append(r.Resources, ip.ID); ip.Address != "" {
				r.Addresses = append(r.Addresses, ip.Address)
			}
			if ip.Claimed || ip.Address == "" {
				r.Notes = append(r.Notes, "The provider keeps sending the clients to the last holder of "+ip.ID+".")
			}
		}
	}
	for _, x := range cluster.PathTo(cfg.Resources, id) {
		if x.HealthPort != 0 {
			r.Notes = append(r.Notes, fmt.Sprintf("The health port %d closes: first give the load balancer another check.", x.HealthPort))
		}
	}
	leaves := func(id string) bool { return slices.Contains(r.Resources, id) }
	for _, t := range ties(cfg) {
		if others := slices.DeleteFunc(slices.Clone(t.primitives), leaves); len(others) > 0 && len(others) < len(t.primitives) {
			return nil, fmt.Errorf("%s ties %s to %s, which the cluster could stop or move without it; "+
				"if %[2]s needs no storage or other resource of the cluster, first separate them with 'ha config edit'", t.name, unit, others[0])
		}
	}
	prune.Resources(cfg, func(r *cluster.Resource) bool { return leaves(r.ID) }, unit)
	return r, nil
}

// tie is a group or constraint, with the primitives that it joins.
type tie struct {
	name       string
	primitives []string
}

func ties(cfg *cluster.Config) (all []tie) {
	named := map[string][]string{} // primitives, by any name that a constraint can use
	cfg.EachPath(func(path []*cluster.Resource) {
		last := path[len(path)-1]
		if last.Kind != cluster.Primitive {
			return
		}
		for _, r := range path {
			named[r.ID] = append(named[r.ID], last.ID)
		}
		if last.Template != "" {
			named[last.Template] = append(named[last.Template], last.ID)
		}
	})
	expand := func(sets []cluster.ResourceSet, ids ...string) (primitives []string) {
		for _, set := range sets {
			ids = append(ids, set.Resources...)
		}
		for _, id := range ids {
			primitives = append(primitives, named[id]...)
		}
		return primitives
	}
	for _, tag := range cfg.Tags {
		named[tag.ID] = expand(nil, tag.References...)
	}
	for _, r := range cfg.Resources {
		all = append(all, tie{"the group " + r.ID, named[r.ID]})
	}
	for _, k := range cfg.Colocations {
		all = append(all, tie{"the colocation " + k.ID, expand(k.Sets, k.Resource, k.With)})
	}
	for _, o := range cfg.Orders {
		all = append(all, tie{"the order " + o.ID, expand(o.Sets, o.First, o.Then)})
	}
	return all
}
