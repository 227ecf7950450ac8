package cluster

import (
	"slices"
	"time"

	"linuxha/internal/cluster/settings"
)

// RuledMaintenance lists what is unmanaged or in maintenance, if a rule can change that. Rules depend
// on a clock and a time zone, so Apply cannot evaluate them. The leader commits their outcome before
// it plans (SAFETY.md#unsure-resources).
type RuledMaintenance struct {
	Resources []string `json:"resources,omitempty"` // primitives, sorted
	Nodes     []string `json:"nodes,omitempty"`
}

// coversInstance reports whether a clone's instance on a node is affected. Resources also lists whatever
// is active on Nodes, which says nothing about the instances on other nodes.
func (r RuledMaintenance) coversInstance(node, id string) bool {
	return slices.Contains(r.Nodes, node) || len(r.Nodes) == 0 && slices.Contains(r.Resources, id)
}

// RuledMaintenanceChange returns the outcome of the rules at the moment now, or nil if s has that.
func RuledMaintenanceChange(s *State, now time.Time) *RuledMaintenance {
	if s.FormatInUse() < FormatMaintenanceProbes {
		return nil
	}
	e := s.Config.At(now)
	next := &RuledMaintenance{Resources: e.ruledUnmanaged()}
	for i := range s.Members {
		m := &s.Members[i]
		if !e.ruledInMaintenance(m.Name) {
			continue
		}
		next.Nodes = append(next.Nodes, m.Name)
		for _, h := range m.History {
			if h.Active() {
				next.Resources = append(next.Resources, ConfiguredID(h.ID))
			}
		}
	}
	slices.Sort(next.Resources)
	next.Resources = slices.Compact(next.Resources)
	was := s.RuledMaintenance
	if slices.Equal(was.Resources, next.Resources) && slices.Equal(was.Nodes, next.Nodes) {
		return nil
	}
	return next
}

// ruledUnmanaged returns the primitives that are unmanaged or in maintenance, and whose options have a rule.
func (e *Evaluation) ruledUnmanaged() (ids []string) {
	everywhere := e.eval.Ruled(e.config.Options) && e.Cluster().Maintenance
	ruledDefaults := e.eval.Ruled(e.config.ResourceDefaults)
	ruled := func(r *Resource) bool { return ruledDefaults || e.eval.Ruled(e.references.Meta(r)) }
	e.config.EachPath(func(path []*Resource) {
		unmanaged := everywhere
		if !unmanaged && slices.ContainsFunc(path, ruled) {
			options := e.Resource(path)
			unmanaged = !options.Managed || options.Maintenance
		}
		if r := path[len(path)-1]; unmanaged && r.Kind == Primitive {
			ids = append(ids, r.ID)
		}
	})
	return ids
}

// ruledInMaintenance reports whether a node is in maintenance, and its attributes have a rule.
func (e *Evaluation) ruledInMaintenance(node string) bool {
	n := e.config.FindNode(node)
	if n == nil || !e.eval.Ruled(n.Attributes) {
		return false
	}
	attributes := settings.Values{}
	e.eval.Merge(n.Attributes, settings.Context{}, attributes)
	return settings.IsTrue(attributes[string(HoldMaintenance)])
}

func (a *applier) ruledMaintenance(next *RuledMaintenance) *Rejection {
	was := a.s.RuledMaintenance
	a.s.RuledMaintenance = *next
	a.distrustHistories(dropped(was.Resources, next.Resources), dropped(was.Nodes, next.Nodes))
	return nil
}

// dropped returns the names that are only in the first list.
func dropped(before, after []string) map[string]bool {
	names := map[string]bool{}
	for _, name := range before {
		names[name] = true
	}
	for _, name := range after {
		delete(names, name)
	}
	return names
}
