package ops

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// guestsCanBoot refuses the restart of a guest for which no node has a valid definition.
func guestsCanBoot(c *Change) error {
	s := c.env.State
	for _, id := range s.Agreed().VMs() {
		defines := func(m cluster.Member) bool { return m.VMDefinition(id).UUID != "" }
		if c.resource().Contains(id) && !slices.ContainsFunc(s.Members, defines) {
			return unchanged(cluster.RefusedConflict, "no node can read a valid definition of %s, so it would not start again; see 'ha ready'", id)
		}
	}
	return nil
}

func forgetDisks(c *Change) error {
	s, id := c.env.State, c.order.Resource
	var images []string
	for _, g := range s.GuestDisks {
		// The resource may have been renamed since the guest last ran.
		if g.Resource == id || slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return m.VMDefinition(id).UUID == g.UUID }) {
			c.add(cluster.Command{GuestDisks: &cluster.GuestDisksChange{GuestDisks: cluster.GuestDisks{UUID: g.UUID, Resource: id}}})
			for _, disk := range g.Disks {
				images = append(images, disk.Image)
			}
		}
	}
	if images == nil {
		return refusal(cluster.RefusedNotFound, "the cluster has no record of other disks for %s than those in its definition", id)
	}
	if slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return m.MayRun(id) }) {
		return refusal(cluster.RefusedConflict, "%s may be running; stop it first: ha resource stop %[1]s", id)
	}
	c.Result.Loss = fmt.Sprintf("%s will lose the writes that are only in %s", id, strings.Join(images, ", "))
	return nil
}
