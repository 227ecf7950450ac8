package protect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/config/prune"
)

// Removal is what leaves the cluster with a unit.
type Removal struct {
	Resources []string // the primitives of the units, and of their virtual IPs and mounts
	Addresses []string
	Kept      []string // the virtual IPs that stay without their service
	Notes     []string // what else the clients lose

	Mounts map[string][]string // the mount resources that each unit needs
	Fstab  map[string]string   // the line that replaces each of those
}

// Remove deletes units from cfg, with their mounts, constraints and own virtual IPs. It refuses units that
// are tied to any other resource: the cluster might move their storage away from under them.
func Remove(cfg *cluster.Config, units ...string) (*Removal, error) {
	r := &Removal{Mounts: map[string][]string{}, Fstab: map[string]string{}}
	for _, unit := range units {
		if err := r.add(cfg, unit); err != nil {
			return nil, err
		}
	}
	leaves := func(id string) bool { return slices.Contains(r.Resources, id) }
	// An address that stays counts too, because the unit may be tied to its storage only through it.
	isOfService := func(id string) bool { return leaves(id) || slices.Contains(r.Kept, id) }
	for _, t := range ties(cfg) {
		if others := slices.DeleteFunc(slices.Clone(t.primitives), isOfService); len(others) > 0 && len(others) < len(t.primitives) {
			return nil, fmt.Errorf("%s ties %s to %s, which the cluster could stop or move without it; %s", t.name, units[0], others[0], untying(cfg, units, others))
		}
	}
	r.detachKept(cfg)
	prune.Resources(cfg, func(r *cluster.Resource) bool { return leaves(r.ID) }, units[0])
	return r, nil
}

// untying advises how units that are tied to other primitives can leave.
func untying(cfg *cluster.Config, units, others []string) string {
	all := slices.Clone(units)
	for _, id := range others {
		agent, _ := cfg.ParamsOf(cfg.FindResource(id))
		if agent == cluster.ComposeAgent {
			all = append(all, id)
			continue
		}
		if !agent.MayBeUnit() {
			return "name the units of all services on a disk together; if it needs anything else, stop the service with 'ha resource stop' and then remove it; otherwise first separate them with 'ha config edit'"
		}
		all = append(all, ShortName(agent.Type))
	}
	return "to hand back all of them: ha unprotect " + settings.QuoteIfNeeded(all...)
}

func (r *Removal) add(cfg *cluster.Config, unit string) error {
	id, agreed := ResourceOf(cfg, unit), cluster.Agree(cfg)
	service := agreed.ServiceOf(id)
	if service == nil {
		kind := "systemd unit"
		if cluster.NamesProject(unit) {
			kind = "Compose project in"
		}
		return fmt.Errorf("no resource runs the %s %s; see 'ha config show'", kind, unit)
	}
	seen := slices.ContainsFunc(r.Resources, func(other string) bool { return agreed.ServiceOf(other) == service })
	r.Resources = append(r.Resources, id)
	providers, _ := config.Prerequisites(cfg, id)
	r.addMounts(cfg, unit, providers)
	if service.Kind == cluster.Group {
		r.addMounts(cfg, unit, service.Parts)
	}
	if seen {
		return nil
	}
	for _, mount := range r.Mounts[unit] {
		if service.Kind == cluster.Group && slices.Contains(service.Parts, mount) {
			r.Resources = append(r.Resources, mount)
		}
	}
	r.addAddresses(cfg, agreed, service)
	for _, x := range cluster.PathTo(cfg.Resources, id) {
		if x.HealthPort != 0 {
			r.Notes = append(r.Notes, fmt.Sprintf("The health port %d closes: first give the load balancer another check.", x.HealthPort))
		}
	}
	return nil
}

// addMounts leaves out mount units, which are named like other units.
func (r *Removal) addMounts(cfg *cluster.Config, unit string, members []string) {
	for _, id := range members {
		member := cfg.FindResource(id)
		if member == nil || slices.Contains(r.Mounts[unit], id) {
			continue
		}
		if agent, _ := cfg.ParamsOf(member); cluster.MountsDirectly(agent) {
			r.Mounts[unit] = append(r.Mounts[unit], id)
			r.Fstab[id] = fstabLine(cfg, member)
		}
	}
}

func fstabLine(cfg *cluster.Config, mount *cluster.Resource) string {
	field := func(name string) string { return strings.ReplaceAll(cfg.Param(mount, name), " ", `\040`) }
	device := strings.NewReplacer(`-U\040`, "UUID=", `-L\040`, "LABEL=").Replace(field("device"))
	return fmt.Sprintf("%s %s %s %s 0 0", device, field("directory"), cmp.Or(field("fstype"), "auto"), cmp.Or(field("options"), "defaults"))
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
