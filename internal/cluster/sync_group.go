package cluster

import (
	"maps"
	"slices"
)

// SyncGroupParam names the VRRP addresses that one node holds together. A node that held only a
// part of a group would keep its peers from taking the rest.
const SyncGroupParam = "vrrp_group"

// SyncGroups returns for each address in a sync group the members of that group.
func (c *Config) SyncGroups() map[string][]string {
	groupOf, members := map[string]string{}, map[string][]string{}
	for i := range c.Resources {
		if r := &c.Resources[i]; c.UsesVRRP(r) {
			if group := c.Param(r, SyncGroupParam); group != "" {
				groupOf[r.ID], members[group] = group, append(members[group], r.ID)
			}
		}
	}
	groups := map[string][]string{}
	for id, group := range groupOf {
		groups[id] = members[group]
	}
	return groups
}

// syncGroupLocations repeats the location constraints of each member of a sync group for the other members.
func (c *Config) syncGroupLocations() (repeated []Location) {
	groups := c.SyncGroups()
	for _, l := range c.Locations {
		named := l.Resource
		for _, l.Resource = range groups[named] {
			if l.Resource != named {
				repeated = append(repeated, l)
			}
		}
	}
	return repeated
}

// banBrokenSyncGroups keeps the rest of a group from a node where a member has failed to start or
// stop, for as long as another node can run the whole group.
func (s *State) banBrokenSyncGroups(c *Config) {
	failed := func(m *Member, id string) bool {
		return s.Presence(m, id) == Absent && m.Attribute("fail-count-"+id+"#start_0")+m.Attribute("fail-count-"+id+"#stop_0") != ""
	}
	groups := c.SyncGroups()
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		broken := func(m *Member) bool {
			return slices.ContainsFunc(groups[id], func(id string) bool { return failed(m, id) })
		}
		able := func(m Member) bool {
			return m.State == NodeOnline && !s.IsWitness(&m) && !broken(&m) && !s.Vacates(m.Name, id)
		}
		for i := range s.Members {
			if m := &s.Members[i]; broken(m) && !failed(m, id) && slices.ContainsFunc(s.Members, able) {
				c.Locations = append(slices.Clip(c.Locations), Location{ID: "broken-group-" + id + "-" + m.Name, Resource: id, Node: m.Name, Score: "-" + Infinity})
			}
		}
	}
}
