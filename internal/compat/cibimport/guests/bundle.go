package guests

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// maxGroups bounds the output: each replica's options name the addresses of all others.
const maxGroups = 64

// monitor is what Pacemaker gives a bundle's containers and addresses.
var monitor = cluster.Operation{Name: "monitor", Interval: "60s"}

// bundles converts the bundles that have no primitive inside.
func (c *converter) bundles() {
	var resources []cluster.Resource
	for _, r := range c.cfg.Resources {
		if r.Bundle == nil || r.Bundle.Engine == "" || len(r.Children) > 0 {
			resources = append(resources, r)
		} else if why := c.obstacle(&r); why != "" {
			c.remark(config.Differs, "bundle "+r.ID, "it is not converted: %s", why)
			resources = append(resources, r)
		} else if alike(r.Bundle) {
			resources = append(resources, c.clone(&r))
		} else {
			resources = append(resources, c.groups(&r)...)
		}
	}
	c.cfg.Resources = resources
}

// alike reports whether all replicas have the same definition, and each has a node to itself.
func alike(b *cluster.BundleSpec) bool {
	ownDirectory := func(m cluster.StorageMapping) bool { return m.SourceRoot != "" }
	return b.IPRangeStart == "" && b.PerHost() == 1 && !slices.ContainsFunc(b.Storage, ownDirectory)
}

// obstacle returns why a bundle cannot be converted, or "".
func (c *converter) obstacle(r *cluster.Resource) string {
	b := r.Bundle
	if _, err := userOptions(b); err != nil {
		return "options: " + err.Error()
	}
	switch {
	case alike(b) || b.ReplicaCount() == 1:
		return ""
	case b.ReplicaCount() > maxGroups:
		return fmt.Sprintf("each replica needs a group of its own, and the import writes at most %d", maxGroups)
	case b.IPRangeStart != "" && slices.Contains(b.Addresses(), ""):
		return fmt.Sprintf("ip-range-start %s does not begin a range of %d IPv4 addresses", b.IPRangeStart, b.ReplicaCount())
	}
	for _, l := range c.cfg.Locations {
		if re, err := settings.CompilePattern(strings.TrimPrefix(l.Pattern, "!")); err == nil && re.MatchString(r.ID) != re.MatchString(replicaName(r, 0)) {
			return "the pattern of location " + l.ID + " tells the bundle from its groups, such as " + replicaName(r, 0) + "; name the bundle there, and import again"
		}
	}
	if at := c.dependentOn(r.ID); at != "" {
		return "each replica needs a group of its own, and " + at + " would then need all of them instead of any one; remove it from the CIB, and import again"
	}
	return ""
}

// dependentOn returns a constraint or tag whose meaning changes if id becomes a tag, or "".
func (c *converter) dependentOn(id string) string {
	inSet := func(s cluster.ResourceSet) bool { return slices.Contains(s.Resources, id) }
	for _, k := range c.cfg.Colocations {
		if k.With == id || slices.ContainsFunc(k.Sets, inSet) {
			return "colocation " + k.ID
		}
	}
	for _, o := range c.cfg.Orders {
		if o.First == id && o.Kind != "Optional" || slices.ContainsFunc(o.Sets, inSet) {
			return "order " + o.ID
		}
	}
	for _, t := range c.cfg.Tags {
		if slices.Contains(t.References, id) {
			return "tag " + t.ID
		}
	}
	return ""
}

func (c *converter) clone(r *cluster.Resource) cluster.Resource {
	c.remark(config.SpelledOut, "bundle "+r.ID, "it becomes a clone of ha:container")
	return cluster.Resource{
		ID: r.ID, Kind: cluster.Clone, Description: r.Description,
		Meta:     with(r.Meta, settings.CloneMax.Name, strconv.Itoa(r.Bundle.ReplicaCount())),
		Children: []cluster.Resource{c.readContainer(r).replica(r.ID+"-container", 0, "")},
	}
}

// groups returns a group for each replica. Constraints keep the bundle's name, which goes to the
// only group or to a tag of all.
func (c *converter) groups(r *cluster.Resource) (groups []cluster.Resource) {
	at, b, container := "bundle "+r.ID, r.Bundle, c.readContainer(r)
	var ids []string
	for i, address := range b.Addresses() {
		g := cluster.Resource{ID: replicaName(r, i), Kind: cluster.Group, Description: r.Description, Meta: r.Meta}
		if address != "" {
			params := with(with(nil, "address", address+"/"+cmp.Or(b.HostNetmask, "32")), "link", b.HostInterface)
			g.Children = append(g.Children, primitive(g.ID+"-ip", cluster.VirtualIPAgent, params))
		}
		g.Children = append(g.Children, container.replica(g.ID+"-container", i, address))
		groups, ids = append(groups, g), append(ids, g.ID)
	}
	c.remark(config.SpelledOut, at, "each replica becomes a group with an ha:container")
	if len(groups) == 1 {
		groups[0].ID = r.ID
		return groups
	}
	apart := "-INFINITY"
	if b.PerHost() > 1 {
		apart = "-1"
	}
	if b.PerHost() > 1 && b.PerHost() < len(groups) {
		c.remark(config.Differs, at, "replicas-per-host=%d is not enforced; use utilization to limit the groups on a node", b.PerHost())
	}
	c.cfg.Tags = append(c.cfg.Tags, cluster.Tag{ID: r.ID, References: ids})
	c.cfg.Colocations = append(c.cfg.Colocations, cluster.Colocation{ID: r.ID + "-apart", Score: apart, Sets: []cluster.ResourceSet{{Resources: ids}}})
	return groups
}

func replicaName(bundle *cluster.Resource, i int) string { return bundle.ID + "-" + strconv.Itoa(i) }

func primitive(id string, agent cluster.Agent, params []cluster.AttrSet) cluster.Resource {
	return cluster.Resource{ID: id, Kind: cluster.Primitive, Agent: agent, Params: params, Operations: []cluster.Operation{monitor}}
}
