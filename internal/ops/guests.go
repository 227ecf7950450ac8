package ops

import (
	"slices"

	"linuxha/internal/cluster"
)

// guestsCanBoot refuses the restart of a guest for which no node has a valid definition.
func guestsCanBoot(c *Change) error {
	s := c.env.State
	for _, id := range s.Agreed().VMs() {
		defines := func(m cluster.Member) bool { return m.VMDefinition(id).UUID != "" }
		if c.resource().Contains(id) && !slices.ContainsFunc(s.Members, defines) {
			return refusal(cluster.RefusedConflict, "nothing was changed: no node can read a valid definition of %s, so it would not start again; see 'ha ready'", id)
		}
	}
	return nil
}
