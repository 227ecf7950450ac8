package protect

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/config/prune"
)

// Removal is what leaves the cluster with a unit.
type Removal struct {
	Resources []string // the primitives of the units and of their virtual IPs
	Addresses []string
	Notes     []string // what else the clients lose
}

// Remove deletes units from cfg, with their virtual IPs and constraints. It refuses units that are
// tied to any other resource: the cluster might move a file system away from under them.
func Remove(cfg *cluster.Config, units ...string) (*Removal, error) {
	r := &Removal{}
	for _, unit := range units {
		if err := r.add(cfg, unit); err != nil {
			return nil, err
		}
	}
	leaves := func(id string) bool { return slices.Contains(r.Resources, id) }
	for _, t := range ties(cfg) {
		if others := slices.DeleteFunc(slices.Clone(t.primitives), leaves); len(others) > 0 && len(others) < len(t.primitives) {
			return nil, fmt.Errorf("%s ties %s to %s, which the cluster could stop or move without it; name all units of the service or, "+
				"if %[2]s needs no storage or other resource of the cluster, first separate them with 'ha config edit'", t.name, units[0], others[0])
		}
	}
	prune.Resources(cfg, func(r *cluster.Resource) bool { return leaves(r.ID) }, units[0])
	return r, nil
}

func (r *Removal) add(cfg *cluster.Config, unit string) error {
	id, agreed := ResourceOf(cfg, unit), cluster.Agree(cfg)
	service := agreed.ServiceOf(id)
	if service == nil {
		return fmt.Errorf("no resource runs the systemd unit %s; see 'ha config show'", unit)
	}
	seen := slices.ContainsFunc(r.Resources, func(other string) bool { return agreed.ServiceOf(other) == service })
	r.Resources = append(r.Resources, id)
	if seen {
		return nil
	}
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
	return nil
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
