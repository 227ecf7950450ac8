package config

import (
	"slices"

	"linuxha/internal/cluster"
)

// written returns cfg without what agents keep there: that is no part of its text.
func written(cfg *cluster.Config) *cluster.Config {
	return without(cfg, func(p cluster.NVPair) bool { return p.ID == cluster.ByAgent })
}

// OfFiles returns cfg without what commands and agents have set: what its files say.
func OfFiles(cfg *cluster.Config) *cluster.Config {
	cfg = WithoutAgentRecords(cfg)
	out := without(cfg, func(p cluster.NVPair) bool { return p.ID == cluster.ByAgent || p.ID == cluster.ByHand })
	out.Locations = slices.DeleteFunc(slices.Clone(cfg.Locations), func(l cluster.Location) bool { return marked(cfg, l.ID) })
	return out
}

// WithoutOverrides returns cfg without the standbys, maintenances, bans, stops and unmanaged states
// that commands have set. Unlike OfFiles, it keeps the options and constraints of Pacemaker's tools.
func WithoutOverrides(cfg *cluster.Config) *cluster.Config {
	cfg = Editable(WithoutAgentRecords(cfg))
	for _, h := range cfg.Holds() {
		if h.Kind == cluster.HoldBan && marked(cfg, h.Constraint()) {
			SetHold(cfg, h, false)
		}
	}
	return without(cfg, func(p cluster.NVPair) bool {
		return p.ID == cluster.ByHand && slices.Contains([]string{Standby, Maintenance, MaintenanceMode, TargetRole, Managed}, p.Name)
	})
}

// without returns cfg without the values that gone holds for, and what is empty then.
func without(cfg *cluster.Config, gone func(cluster.NVPair) bool) *cluster.Config {
	prune := func(sets []cluster.AttrSet) []cluster.AttrSet { return pruned(sets, gone) }
	var resources func(rs []cluster.Resource) []cluster.Resource
	resources = func(rs []cluster.Resource) []cluster.Resource {
		rs = slices.Clone(rs)
		for i := range rs {
			rs[i].Meta, rs[i].Children = prune(rs[i].Meta), resources(rs[i].Children)
		}
		return rs
	}
	out := *cfg
	out.Tags = slices.DeleteFunc(slices.Clone(cfg.Tags), func(t cluster.Tag) bool { return t.ID == cluster.ByHandTag })
	out.Options, out.Resources = prune(cfg.Options), resources(cfg.Resources)
	out.Nodes = nil
	for _, n := range cfg.Nodes {
		had := len(n.Attributes)
		n.Attributes = prune(n.Attributes)
		if len(n.Attributes) > 0 || had == 0 || !Silent(&n) {
			out.Nodes = append(out.Nodes, n)
		}
	}
	return &out
}

// pruned returns sets without the values that gone holds for, and without the sets that this empties.
func pruned(sets []cluster.AttrSet, gone func(cluster.NVPair) bool) []cluster.AttrSet {
	if !slices.ContainsFunc(sets, func(s cluster.AttrSet) bool { return slices.ContainsFunc(s.Pairs, gone) }) {
		return sets
	}
	var out []cluster.AttrSet
	for _, s := range sets {
		had := len(s.Pairs)
		s.Pairs = slices.DeleteFunc(slices.Clone(s.Pairs), gone)
		if len(s.Pairs) > 0 || had == 0 {
			out = append(out, s)
		}
	}
	return out
}
