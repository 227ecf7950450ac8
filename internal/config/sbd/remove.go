package sbd

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// removed is the set of the IDs that leave the configuration together with sbd's devices.
type removed map[string]bool

func (r removed) has(id string) bool { return r[id] }

// remove deletes the devices, and the references to them.
func (c *converter) remove(devices []device) {
	gone := removed{}
	for _, d := range devices {
		gone[d.ID] = true
	}
	c.cfg.Resources = gone.resources(c.cfg.Resources)
	c.cfg.Templates = slices.DeleteFunc(c.cfg.Templates, func(t cluster.Resource) bool {
		gone[t.ID] = isSBD(t.Agent)
		return gone[t.ID]
	})
	c.cfg.Tags = filter(c.cfg.Tags, func(t *cluster.Tag) bool {
		gone[t.ID] = gone.empties(&t.References)
		return !gone[t.ID]
	})
	c.removeConstraints(gone)
	if !slices.ContainsFunc(c.cfg.FenceDevices(), func(r *cluster.Resource) bool { return r.ID == implicitDevice }) {
		gone[implicitDevice] = true
	}
	c.removeLevels(gone)
}

// resources also removes the clones and groups that become empty.
func (r removed) resources(list []cluster.Resource) []cluster.Resource {
	return filter(list, func(each *cluster.Resource) bool {
		if len(each.Children) > 0 {
			each.Children = r.resources(each.Children)
			r[each.ID] = len(each.Children) == 0
		}
		return !r[each.ID]
	})
}

// empties deletes the removed IDs from a list, and tells whether it had no others.
func (r removed) empties(ids *[]string) bool {
	before := len(*ids)
	*ids = slices.DeleteFunc(*ids, r.has)
	return before > 0 && len(*ids) == 0
}

func (c *converter) removeConstraints(gone removed) {
	// keep edits a constraint's sets, and tells whether it still constrains anything. Where a
	// device runs does not matter, but other resources may have depended on it.
	keep := func(at string, kind config.RemarkKind, sets *[]cluster.ResourceSet, ids ...string) bool {
		named := slices.ContainsFunc(ids, gone.has)
		inSet := slices.ContainsFunc(*sets, func(s cluster.ResourceSet) bool { return slices.ContainsFunc(s.Resources, gone.has) })
		*sets = filter(*sets, func(s *cluster.ResourceSet) bool { return !gone.empties(&s.Resources) })
		switch {
		case named, inSet && len(*sets) == 0:
			c.remark(kind, at, "it is removed together with sbd's fence device")
			return false
		case inSet:
			c.remark(kind, at, "sbd's fence device is removed from its sets")
		}
		return true
	}
	c.cfg.Locations = filter(c.cfg.Locations, func(l *cluster.Location) bool {
		return keep("location "+l.ID, config.SpelledOut, &l.Sets, l.Resource)
	})
	c.cfg.Colocations = filter(c.cfg.Colocations, func(k *cluster.Colocation) bool {
		return keep("colocation "+k.ID, config.LeftOut, &k.Sets, k.Resource, k.With)
	})
	c.cfg.Orders = filter(c.cfg.Orders, func(o *cluster.Order) bool {
		return keep("order "+o.ID, config.LeftOut, &o.Sets, o.First, o.Then)
	})
	c.cfg.TicketRules = filter(c.cfg.TicketRules, func(t *cluster.TicketRule) bool {
		return keep("ticket "+t.ID, config.SpelledOut, &t.Sets, t.Resource)
	})
}

// removeLevels takes sbd out of the fencing levels. The watchdog is always the last one.
func (c *converter) removeLevels(gone removed) {
	all := slices.Clone(c.cfg.FencingLevels)
	isOther := func(id string) bool { return !gone[id] }
	c.cfg.FencingLevels = filter(c.cfg.FencingLevels, func(l *cluster.FencingLevel) bool {
		if !slices.ContainsFunc(l.Devices, gone.has) {
			return true
		}
		at := "fencing_level " + l.Target + l.Pattern + l.Attribute
		l.Devices = slices.DeleteFunc(slices.Clone(l.Devices), gone.has)
		later := slices.ContainsFunc(all, func(o cluster.FencingLevel) bool {
			return o.Target == l.Target && o.Pattern == l.Pattern && o.Attribute == l.Attribute && o.Value == l.Value &&
				o.Index > l.Index && slices.ContainsFunc(o.Devices, isOther)
		})
		switch {
		case len(l.Devices) > 0:
			c.remark(config.Differs, at, "level %d now succeeds with %s alone; check that this proves the node to be off", l.Index, strings.Join(l.Devices, ", "))
		case later:
			c.remark(config.Differs, at, "sbd was level %d, before other devices; the watchdog is the last level", l.Index)
		default:
			c.remark(config.SpelledOut, at, "level %d is not needed: the watchdog is always the last level", l.Index)
		}
		return len(l.Devices) > 0
	})
}

// filter returns the elements for which keep is true, as keep has changed them.
func filter[T any](list []T, keep func(*T) bool) (kept []T) {
	for _, each := range list {
		if keep(&each) {
			kept = append(kept, each)
		}
	}
	return kept
}
