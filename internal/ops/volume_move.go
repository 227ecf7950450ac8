package ops

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/policy/fitness"
)

// hasTwoCurrentCopies refuses to move a resource whose volume could not follow it, also with force.
func hasTwoCurrentCopies(c *Change) error {
	s := c.env.State
	for _, below := range cluster.VolumesBelow(s, s.Agreed().ServiceOf(c.order.Resource)) {
		record := cluster.VolumeRecord(s, below.ID)
		if _, spare := volume.CopiesOf(record, record.Primary); spare.Node != "" && !spare.Current {
			return unchanged(cluster.RefusedConflict, "%s cannot move until the copy of %s on %s is current; 'ha status' shows the resync, or what prevents it",
				c.order.Resource, below.ID, spare.Node)
		}
		if why := fitness.In(s).WhyFrozen(below.ID); why != "" {
			return unchanged(cluster.RefusedConflict, "%s cannot move: %s; see 'ha status'", c.order.Resource, why)
		}
	}
	return nil
}
