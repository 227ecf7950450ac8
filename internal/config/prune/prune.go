// Package prune removes resources from a configuration, together with the references to them.
package prune

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// Set holds the IDs that have left a configuration.
type Set map[string]bool

// Has reports whether id was removed.
func (r Set) Has(id string) bool { return r[id] }

// Agents removes the resources and templates whose agent matches. The remarks report the
// constraints that change, and call such a resource what.
func Agents(cfg *cluster.Config, matches func(cluster.Agent) bool, what string) (Set, []config.Remark) {
	return Resources(cfg, func(r *cluster.Resource) bool {
		agent, _ := cfg.ParamsOf(r)
		return matches(agent)
	}, what)
}

// Resources is like Agents, for any test of a resource or template.
func Resources(cfg *cluster.Config, matches func(*cluster.Resource) bool, what string) (Set, []config.Remark) {
	gone := Set{}
	for id, r := range cluster.NewReferences(cfg).Resources {
		gone[id] = matches(r)
	}
	cfg.Resources, cfg.Templates = gone.resources(cfg.Resources), gone.resources(cfg.Templates)
	cfg.Tags = Filter(cfg.Tags, func(t *cluster.Tag) bool {
		gone[t.ID] = gone.empties(&t.References)
		return !gone[t.ID]
	})
	cfg.Files = Filter(cfg.Files, func(set *cluster.FileSet) bool { return !gone[set.Resource] })
	return gone, constraints(cfg, gone, what)
}

// resources also removes the clones and groups that become empty.
func (r Set) resources(list []cluster.Resource) []cluster.Resource {
	return Filter(list, func(each *cluster.Resource) bool {
		if len(each.Children) > 0 {
			each.Children = r.resources(each.Children)
			r[each.ID] = len(each.Children) == 0
		}
		return !r[each.ID]
	})
}

// empties deletes the removed IDs from a list, and tells whether it had no others.
func (r Set) empties(ids *[]string) bool {
	before := len(*ids)
	*ids = slices.DeleteFunc(*ids, r.Has)
	return before > 0 && len(*ids) == 0
}

func constraints(cfg *cluster.Config, gone Set, what string) (remarks []config.Remark) {
	// keep edits a constraint's sets, and tells whether it still constrains anything. Where a
	// removed resource ran does not matter, but others may have depended on it.
	keep := func(at string, kind config.RemarkKind, sets *[]cluster.ResourceSet, ids ...string) bool {
		named := slices.ContainsFunc(ids, gone.Has)
		inSet := slices.ContainsFunc(*sets, func(s cluster.ResourceSet) bool { return slices.ContainsFunc(s.Resources, gone.Has) })
		*sets = Filter(*sets, func(s *cluster.ResourceSet) bool { return !gone.empties(&s.Resources) })
		switch {
		case named, inSet && len(*sets) == 0:
			remarks = append(remarks, config.Remark{Kind: kind, At: at, Text: "it is removed together with " + what})
			return false
		case inSet:
			remarks = append(remarks, config.Remark{Kind: kind, At: at, Text: what + " is removed from its sets"})
		}
		return true
	}
	cfg.Locations = Filter(cfg.Locations, func(l *cluster.Location) bool {
		return keep("location "+l.ID, config.SpelledOut, &l.Sets, l.Resource)
	})
	cfg.Colocations = Filter(cfg.Colocations, func(k *cluster.Colocation) bool {
		return keep("colocation "+k.ID, config.LeftOut, &k.Sets, k.Resource, k.With)
	})
	cfg.Orders = Filter(cfg.Orders, func(o *cluster.Order) bool {
		return keep("order "+o.ID, config.LeftOut, &o.Sets, o.First, o.Then)
	})
	cfg.TicketRules = Filter(cfg.TicketRules, func(t *cluster.TicketRule) bool {
		return keep("ticket "+t.ID, config.SpelledOut, &t.Sets, t.Resource)
	})
	return remarks
}

// Filter returns the elements for which keep is true, as keep has changed them.
func Filter[T any](list []T, keep func(*T) bool) (kept []T) {
	for _, each := range list {
		if keep(&each) {
			kept = append(kept, each)
		}
	}
	return kept
}
