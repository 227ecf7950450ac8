package cluster

// SyncGroupParam names the VRRP addresses that one node holds together.
const SyncGroupParam = "vrrp_group"

// syncGroupLocations repeats the location constraints of each member of a sync group for the other
// members. A node that held only a part of a group would keep its peers from taking the rest.
func (c *Config) syncGroupLocations() (repeated []Location) {
	groupOf, members := map[string]string{}, map[string][]string{}
	for i := range c.Resources {
		if r := &c.Resources[i]; c.UsesVRRP(r) {
			if group := c.Param(r, SyncGroupParam); group != "" {
				groupOf[r.ID], members[group] = group, append(members[group], r.ID)
			}
		}
	}
	for _, l := range c.Locations {
		named := l.Resource
		for _, l.Resource = range members[groupOf[named]] {
			if l.Resource != named {
				repeated = append(repeated, l)
			}
		}
	}
	return repeated
}
