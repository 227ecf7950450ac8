package cluster

// SyncGroupParam names the VRRP addresses that one node holds together. A node that held only a
// part of a group would keep its peers from taking the rest.
const SyncGroupParam = "vrrp_group"

// FollowsParam names the VRRP address whose holder is preferred for another one. Unlike in a sync
// group, a fault of the follower does not move the address that it follows.
const FollowsParam = "vrrp_follows"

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
