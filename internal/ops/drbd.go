package ops

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// promoteDRBD deletes the constraint that reserves a DRBD resource for its last primary.
func promoteDRBD(c *Change) error {
	s, name := c.env.State, c.order.Resource
	mirrors := cluster.DRBDMirrors(s)
	i := slices.IndexFunc(mirrors, func(m cluster.DRBDMirror) bool { return m.Clone == name || m.Resource == name })
	if i < 0 {
		return refusal(cluster.RefusedInvalid, "%s is no promotable clone of ocf:linbit:drbd; a volume has 'ha volume promote', and a database 'ha postgres promote'", name)
	}
	mirror := mirrors[i]
	fences := cluster.DRBDFencesOf(&s.Config, mirror.Clone)
	if fences == nil {
		return refusal(cluster.RefusedConflict, "%s waits for no former primary; for a switchover, run: ha resource move %[1]s", mirror.Clone)
	}
	owner := cluster.DRBDFenceOwner(fences[0])
	if err := checkPrimaryIsGone(s, mirror, owner); err != nil {
		return err
	}
	isFence := func(l cluster.Location) bool { return cluster.IsDRBDFence(l) && l.Resource == mirror.Clone }
	config := &c.edit().Config
	config.Locations = slices.DeleteFunc(slices.Clone(config.Locations), isFence)
	c.Result.Loss = fmt.Sprintf("the writes to %s that only %s has will be lost", mirror.Clone, cmp.Or(owner, "its last primary"))
	return nil
}

// checkPrimaryIsGone refuses to give up the writes of a node that may still write, or can serve them.
func checkPrimaryIsGone(s *cluster.State, mirror cluster.DRBDMirror, node string) error {
	m := s.Member(node)
	switch {
	case m == nil:
		return nil
	case m.State == cluster.NodeOnline && cluster.InstanceOn(s, m, mirror.Resource).Runs():
		return refusal(cluster.RefusedConflict, "%s runs on %s, which has the newest data; wait for the resync", mirror.Clone, node)
	case cluster.HoldsPromotedRole(s, mirror.Resource, node):
		return refusal(cluster.RefusedUnsafe, "%s may still be the primary: wait for its fencing, or power it off and run: ha fence confirm %[1]s", node)
	}
	return nil
}
