package config

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// Editable returns a copy of cfg in which values can be set without changing cfg.
func Editable(cfg *cluster.Config) *cluster.Config {
	out := without(cfg, func(cluster.NVPair) bool { return false })
	out.Tags, out.Locations = slices.Clone(cfg.Tags), slices.Clone(cfg.Locations)
	return out
}

// SetHold begins a hold as one that was set by hand, or ends it.
func SetHold(cfg *cluster.Config, h cluster.Hold, on bool) {
	value := ByHand("")
	if on {
		value = ByHand("true")
	}
	switch {
	case h.Kind == cluster.HoldBan:
		id := h.Constraint()
		cfg.Locations = slices.DeleteFunc(cfg.Locations, func(l cluster.Location) bool { return l.ID == id })
		if on {
			cfg.Locations = append(cfg.Locations, cluster.Location{ID: id, Resource: h.Resource, Node: h.Node, Score: "-INFINITY"})
		}
		MarkLocations(cfg, func(l *cluster.Location) bool { return l.ID == id })
	case h.Resource != "":
		if r := cfg.FindResource(h.Resource); r != nil {
			SetMeta(r, Maintenance, value)
		}
	case h.Node != "":
		SetNode(cfg, h.Node, string(h.Kind), value)
	default:
		SetOption(cfg, MaintenanceMode, value)
	}
}

// ClearLocations removes what ban and crm_resource have said of a resource and a node ("":
// of any node), and returns the ids of those constraints.
func ClearLocations(cfg *cluster.Config, resource, node string) (cleared []string) {
	ban := cluster.Hold{Resource: resource, Node: node}.Constraint()
	return removeLocations(cfg, func(l cluster.Location) bool {
		banned := l.ID == ban || node == "" && strings.HasPrefix(l.ID, ban)
		preferred := l.ID == preference(resource) && (node == "" || locatesOn(&l, node))
		return l.Resource == resource && (banned || preferred)
	})
}

// preference is the id of the constraint that a move by Pacemaker's tools leaves behind.
func preference(resource string) string { return "cli-prefer-" + resource }

// ClearPreferences removes those constraints from a resource and from the rest of its group or
// clone, and returns their ids.
func ClearPreferences(cfg *cluster.Config, resource string) (cleared []string) {
	related := func(id string) bool {
		return slices.ContainsFunc(cfg.Resources, func(top cluster.Resource) bool { return top.Contains(resource) && top.Contains(id) })
	}
	return removeLocations(cfg, func(l cluster.Location) bool { return l.ID == preference(l.Resource) && related(l.Resource) })
}

func removeLocations(cfg *cluster.Config, matches func(cluster.Location) bool) (cleared []string) {
	cfg.Locations = slices.DeleteFunc(cfg.Locations, func(l cluster.Location) bool {
		if !matches(l) {
			return false
		}
		cleared = append(cleared, l.ID)
		return true
	})
	MarkLocations(cfg, func(*cluster.Location) bool { return false })
	return cleared
}

// locatesOn reports whether a constraint is for a node. One with a lifetime names it in a rule.
func locatesOn(l *cluster.Location, node string) bool {
	names := func(c cluster.Condition) bool {
		return c.Attribute != nil && c.Attribute.Attribute == "#uname" && c.Attribute.Value == node
	}
	return l.Node == node || slices.ContainsFunc(l.Rules, func(r cluster.Rule) bool { return slices.ContainsFunc(r.Conditions, names) })
}

// TakeBack returns the configuration before a trial, with what commands and agents have set
// or ended since. Nobody reads a plan of this change, so their word stands even against what
// the former file says (SAFETY.md#overrides).
func TakeBack(running, before *cluster.Config) *cluster.Config {
	out := Editable(before)
	merge := func(then, now []cluster.AttrSet) []cluster.AttrSet {
		then = slices.Clone(then)
		for i := range then {
			then[i].Pairs = slices.DeleteFunc(slices.Clone(then[i].Pairs), func(p cluster.NVPair) bool {
				ended := (p.ID == cluster.ByHand || p.ID == cluster.ByAgent) && !says(now, p.Name)
				return ended || slices.ContainsFunc(handSet(now), func(q cluster.NVPair) bool { return q.Name == p.Name })
			})
		}
		return slices.DeleteFunc(then, func(s cluster.AttrSet) bool { return len(s.Pairs) == 0 && s.ID == "" && plainBlock(s) })
	}
	out.Options = merge(out.Options, running.Options)
	nodes := out.Nodes
	out.Nodes = nil
	for _, n := range nodes {
		var now []cluster.AttrSet
		if i := slices.IndexFunc(running.Nodes, func(m cluster.Node) bool { return strings.EqualFold(m.Name, n.Name) }); i >= 0 {
			now = running.Nodes[i].Attributes
		}
		written := Silent(&n)
		if n.Attributes = merge(n.Attributes, now); written || !Silent(&n) {
			out.Nodes = append(out.Nodes, n)
		}
	}
	var walk func(rs []cluster.Resource)
	walk = func(rs []cluster.Resource) {
		for i := range rs {
			if now := running.FindResource(rs[i].ID); now != nil { // what the trial removed comes back as it was
				rs[i].Meta = merge(rs[i].Meta, now.Meta)
			}
			walk(rs[i].Children)
		}
	}
	walk(out.Resources)
	out.Locations = slices.DeleteFunc(out.Locations, func(l cluster.Location) bool {
		ended := !slices.ContainsFunc(running.Locations, func(x cluster.Location) bool { return x.ID == l.ID })
		removed := l.Resource != "" && running.FindResource(l.Resource) == nil
		return marked(before, l.ID) && (ended && !removed || marked(running, l.ID))
	})
	MarkLocations(out, func(*cluster.Location) bool { return false })
	KeepAgentRecords(running, out)
	KeepByHand(running, out)
	return out
}

// OfPeople returns cfg without what agents keep there, and with the marks of what commands
// have set.
func OfPeople(cfg *cluster.Config) *cluster.Config {
	cfg = WithoutAgentRecords(cfg)
	out := written(cfg)
	out.Tags, out.Locations = slices.Clone(cfg.Tags), slices.Clone(cfg.Locations)
	return out
}
