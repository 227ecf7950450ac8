package config

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// followDRBDRename moves a fence constraint to the clone that manages the same DRBD resource in next.
// Its IDs end in the clone's name, by which DRBD's handler finds the constraint after the resync.
func followDRBDRename(l cluster.Location, running, next *cluster.Config) cluster.Location {
	old := running.FindResource(l.Resource)
	if old == nil || next.FindResource(l.Resource) != nil {
		return l
	}
	names := drbdResources(running, old)
	i := slices.IndexFunc(next.Resources, func(r cluster.Resource) bool {
		return isPromotable(&r) && slices.ContainsFunc(drbdResources(next, &r), func(name string) bool { return slices.Contains(names, name) })
	})
	if i < 0 {
		return l
	}
	l.Resource = next.Resources[i].ID
	rename := func(id *string) {
		if prefix, found := strings.CutSuffix(*id, "-"+old.ID); found {
			*id = prefix + "-" + l.Resource
		}
	}
	rename(&l.ID)
	l.Rules = slices.Clone(l.Rules) // the running configuration shares them
	for k := range l.Rules {
		rule := &l.Rules[k]
		rename(&rule.ID)
		rule.Conditions = slices.Clone(rule.Conditions)
		for n := range rule.Conditions {
			if c := &rule.Conditions[n]; c.Attribute != nil {
				c.Attribute = new(*c.Attribute)
				rename(&c.Attribute.ID)
			}
		}
	}
	return l
}

func drbdResources(cfg *cluster.Config, r *cluster.Resource) (names []string) {
	for _, p := range r.Primitives() {
		if name := cfg.Param(p, "drbd_resource"); name != "" {
			names = append(names, name)
		}
	}
	return names
}
