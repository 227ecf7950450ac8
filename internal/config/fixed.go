package config

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// OnCondition lists options that stand under a condition, though all nodes have to agree
// on them at any moment. A configuration that was stored by an earlier version may have
// some: the condition does not count then.
func OnCondition(cfg *cluster.Config) []Problem {
	var out []Problem
	e := cfg.At(time.Time{})
	look := func(at, block string, sets []cluster.AttrSet, table *settings.Table) {
		for i := range sets {
			set := &sets[i]
			if !e.Conditional(set) {
				continue
			}
			for _, p := range set.Pairs {
				if o := table.Find(p.Name); o != nil && o.Fixed {
					out = append(out, Problem{
						At: at, Member: block + " " + set.ID,
						Text: fmt.Sprintf("%s cannot depend on a condition: all nodes must agree on it at all times, even during a partition", o.Label()),
						Hint: "set it outside of " + block + " " + set.ID,
					})
				}
			}
		}
	}
	look("cluster "+cfg.Name, "options_set", cfg.Options, settings.ClusterOptions)
	look("defaults", "resource_set", cfg.ResourceDefaults, settings.MetaAttributes)
	for i := range cfg.Templates {
		look("template "+cfg.Templates[i].ID, "meta_set", cfg.Templates[i].Meta, settings.MetaAttributes)
	}
	var walk func(rs []cluster.Resource)
	walk = func(rs []cluster.Resource) {
		for i := range rs {
			look(title(&rs[i]), "meta_set", rs[i].Meta, settings.MetaAttributes)
			walk(rs[i].Children)
		}
	}
	walk(cfg.Resources)
	return out
}
