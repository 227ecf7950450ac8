package config

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// What people set by a command.
const (
	Standby     = "standby"
	Maintenance = "maintenance"
	Moved       = "moved" // no attribute: cluster.Move
)

// Options that people set by a command.
var (
	MaintenanceMode = settings.MaintenanceMode.Name // of the cluster
	TargetRole      = settings.TargetRole.Name
	Managed         = settings.Managed.Name
)

// Kept is a value that was set by hand and that a file leaves as it is.
type Kept struct {
	Kind  string `json:"kind"` // cluster, node, resource, location
	Name  string `json:"name"`
	Set   string `json:"set"` // Standby, Maintenance, TargetRole, Managed, Moved, or any other attribute
	Value string `json:"value"`
}

// ByHand marks a value as one that people set by a command; "" stands for none.
func ByHand(value string) cluster.NVPair { return cluster.NVPair{ID: cluster.ByHand, Value: value} }

// SetNode sets a node's attribute, or removes it, and with it a block of the
// configuration that then says nothing.
func SetNode(cfg *cluster.Config, node, name string, value cluster.NVPair) {
	at := slices.IndexFunc(cfg.Nodes, func(n cluster.Node) bool { return strings.EqualFold(n.Name, node) })
	if at < 0 {
		if value.Value == "" {
			return
		}
		at = len(cfg.Nodes)
		cfg.Nodes = append(cfg.Nodes, cluster.Node{Name: node})
	}
	n := &cfg.Nodes[at]
	value.Name = name
	n.Attributes, _ = setPair(n.Attributes, value)
	if Silent(n) {
		cfg.Nodes = slices.Delete(cfg.Nodes, at, at+1)
	}
}

// SetOption sets an option of the cluster, or removes it.
func SetOption(cfg *cluster.Config, name string, value cluster.NVPair) {
	value.Name = name
	cfg.Options, _ = setPair(cfg.Options, value)
}

// ForgetNode removes what commands and agents have set for a node, and tells whether there
// was anything.
func ForgetNode(cfg *cluster.Config, node string) bool {
	var set []cluster.NVPair
	for _, n := range cfg.Nodes {
		if strings.EqualFold(n.Name, node) {
			set = handSet(n.Attributes)
		}
	}
	for _, p := range set {
		SetNode(cfg, node, p.Name, ByHand(""))
	}
	bans := slices.DeleteFunc(cfg.Holds(), func(h cluster.Hold) bool { return h.Kind != cluster.HoldBan || h.Node != node })
	for _, h := range bans {
		SetHold(cfg, h, false)
	}
	return len(set)+len(bans) > 0
}

// SetMeta sets a meta-attribute of a resource, or removes it, and returns what was set
// before.
func SetMeta(r *cluster.Resource, name string, value cluster.NVPair) (before cluster.NVPair) {
	value.Name = name
	r.Meta, before = setPair(r.Meta, value)
	return before
}

// plainBlock tells whether a block always counts, and is no reference to another.
func plainBlock(s cluster.AttrSet) bool { return s.Rule == nil && s.Ref == "" }

// setPair sets a pair (without a value: removes it) in the first block that always
// counts, and returns the one that it replaces.
func setPair(sets []cluster.AttrSet, pair cluster.NVPair) (out []cluster.AttrSet, before cluster.NVPair) {
	at := slices.IndexFunc(sets, plainBlock)
	if at < 0 {
		if pair.Value == "" {
			return sets, before
		}
		return append([]cluster.AttrSet{{Pairs: []cluster.NVPair{pair}}}, sets...), before
	}
	pairs := slices.Clone(sets[at].Pairs)
	i := slices.IndexFunc(pairs, func(p cluster.NVPair) bool { return p.Name == pair.Name })
	if i >= 0 {
		before = pairs[i]
	}
	switch {
	case i < 0 && pair.Value == "":
		return sets, before
	case i < 0:
		pairs = append(pairs, pair)
	case pair.Value == "":
		pairs = slices.Delete(pairs, i, i+1)
	default:
		pairs[i] = pair
	}
	out = slices.Clone(sets)
	if out[at].Pairs = pairs; len(pairs) == 0 {
		out = slices.Delete(out, at, at+1)
	}
	return out, before
}

// KeepByHand takes over into cfg what people have set by hand in the running
// configuration, but where cfg sets that very attribute, and returns what it took. What
// agents keep there is taken over without a word; KeepAgentRecords must run first.
func KeepByHand(running, cfg *cluster.Config) []Kept {
	var out []Kept
	keep := func(kind, name string, p cluster.NVPair) {
		if p.ID == cluster.ByHand {
			out = append(out, Kept{kind, name, p.Name, p.Value})
		}
	}
	for _, s := range running.Options {
		for _, p := range handSet([]cluster.AttrSet{s}) {
			if !says(cfg.Options, p.Name) {
				cfg.Options = setIn(cfg.Options, s.ID, p)
				keep("cluster", cfg.Name, p)
			}
		}
	}
	for _, n := range running.Nodes {
		for _, p := range handSet(n.Attributes) {
			i := slices.IndexFunc(cfg.Nodes, func(m cluster.Node) bool { return strings.EqualFold(m.Name, n.Name) })
			if i >= 0 && says(cfg.Nodes[i].Attributes, p.Name) {
				continue
			}
			SetNode(cfg, n.Name, p.Name, p)
			keep("node", n.Name, p)
		}
	}
	for _, l := range running.Locations {
		known := slices.ContainsFunc(cfg.Locations, func(x cluster.Location) bool { return x.ID == l.ID })
		gone := l.Resource != "" && cfg.FindResource(l.Resource) == nil // then it means nothing
		if !known && !gone && marked(running, l.ID) {
			cfg.Locations = append(cfg.Locations, l)
			MarkLocations(cfg, func(x *cluster.Location) bool { return x.ID == l.ID })
			out = append(out, Kept{"location", l.ID, "resource", l.Resource})
		}
	}
	var walk func(rs []cluster.Resource)
	walk = func(rs []cluster.Resource) {
		for i := range rs {
			for _, p := range handSet(rs[i].Meta) {
				r := cfg.FindResource(rs[i].ID)
				if r == nil || says(r.Meta, p.Name) {
					continue
				}
				r.Meta, _ = setPair(r.Meta, p)
				keep("resource", r.ID, p)
			}
			walk(rs[i].Children)
		}
	}
	walk(running.Resources)
	return out
}

// marked tells whether a constraint is one that tools have made, and no file.
func marked(cfg *cluster.Config, id string) bool {
	return slices.ContainsFunc(cfg.Tags, func(t cluster.Tag) bool { return t.ID == cluster.ByHandTag && slices.Contains(t.References, id) })
}

// MarkLocations marks location constraints as made by hand, and forgets the marks of
// those that are gone.
func MarkLocations(cfg *cluster.Config, made func(*cluster.Location) bool) {
	tag := cluster.Tag{ID: cluster.ByHandTag}
	for i := range cfg.Locations {
		if l := &cfg.Locations[i]; l.ID != "" && (made(l) || marked(cfg, l.ID)) {
			tag.References = append(tag.References, l.ID)
		}
	}
	cfg.Tags = slices.DeleteFunc(slices.Clone(cfg.Tags), func(t cluster.Tag) bool { return t.ID == tag.ID })
	if len(tag.References) > 0 {
		cfg.Tags = append(cfg.Tags, tag)
	}
}

// setIn adds a pair to the block with an id, which is made if it is missing.
func setIn(sets []cluster.AttrSet, id string, pair cluster.NVPair) []cluster.AttrSet {
	sets = slices.Clone(sets)
	at := slices.IndexFunc(sets, func(s cluster.AttrSet) bool { return s.ID == id && plainBlock(s) })
	if at < 0 {
		return append(sets, cluster.AttrSet{ID: id, Pairs: []cluster.NVPair{pair}})
	}
	sets[at].Pairs = append(slices.Clone(sets[at].Pairs), pair)
	return sets
}

// Silent tells whether a block says nothing of its node but the name.
func Silent(n *cluster.Node) bool {
	return len(n.Attributes)+len(n.Utilization) == 0 && n.ID == "" && n.Kind == "" && n.Score == "" && !n.Witness && !n.NoVote
}

// handSet lists the pairs that were set by hand, or by agents.
func handSet(sets []cluster.AttrSet) []cluster.NVPair {
	var out []cluster.NVPair
	for _, s := range sets {
		for _, p := range s.Pairs {
			if p.ID == cluster.ByHand || p.ID == cluster.ByAgent {
				out = append(out, p)
			}
		}
	}
	return out
}

// says tells whether any block sets name, be it under a condition.
func says(sets []cluster.AttrSet, name string) bool {
	return slices.ContainsFunc(sets, func(s cluster.AttrSet) bool {
		return slices.ContainsFunc(s.Pairs, func(p cluster.NVPair) bool { return p.Name == name })
	})
}

// KeepClusterBlock gives a configuration without a cluster block the running one.
func KeepClusterBlock(running, cfg *cluster.Config) {
	if cfg.Name == "" {
		cfg.Name, cfg.Detection, cfg.Watchdog, cfg.Options = running.Name, running.Detection, running.Watchdog, running.Options
	}
}
