package core

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/fencing"
)

// A shutdown never hangs because of a lost node (SAFETY.md#leaving). A lost node can hold up a leaving one
// in three ways: a plan may order its stops after those of the lost node, a migration may need a grant
// that the lost node shares, and the majority may need its vote.

// awaitedFencing returns the lost member whose fencing or watchdog a leaving member waits for, or nil.
// The wait lasts for at most fencing_timeout, from the later of the loss and the request to leave.
func (c *Core) awaitedFencing(leaving *cluster.Member) *cluster.Member {
	isRecent := func(t time.Time) bool { return c.now.Wall.Sub(t).Abs() < c.state.Agreed().FenceTimeout }
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.State != cluster.NodeLost || !fencing.CanConfirmOff(c.state, m) {
			continue
		}
		if isRecent(leaving.Since) || isRecent(m.Since) {
			return m
		}
	}
	return nil
}

// ignoresLostNodes reports whether some node is not known to be off, and a leaving member no longer waits for it.
func (c *Core) ignoresLostNodes(leaving *cluster.Member) bool {
	return slices.ContainsFunc(c.state.Members, isUnconfirmed) && c.awaitedFencing(leaving) == nil
}

func isUnconfirmed(m cluster.Member) bool { return m.State == cluster.NodeLost || m.Cut }

// replanAfterWait asks for a new plan when a leaving member's wait for a fencing ends.
func (c *Core) replanAfterWait(m *cluster.Member) {
	d, ignores := c.departureOf(m), c.ignoresLostNodes(m)
	if ignores && !d.ignoresLost {
		c.schedule.dirty, c.schedule.urgent = true, true
	}
	d.ignoresLost = ignores
}

// leavingBesideLostNodes returns the leaving members whose stops wait for no fencing any more.
func (c *Core) leavingBesideLostNodes() (nodes []string) {
	for i := range c.state.Members {
		if m := &c.state.Members[i]; m.State == cluster.NodeLeaving && c.ignoresLostNodes(m) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// unmigratable returns the instances that those members have to stop. A lost node keeps its half of
// the grant of their last migration, so no other migration can be granted.
func (c *Core) unmigratable() (instances []string) {
	leaving := c.leavingBesideLostNodes()
	for i := range c.state.Grants {
		g := &c.state.Grants[i]
		sharesIt := func(m cluster.Member) bool { return isUnconfirmed(m) && g.HeldBy(m.Name) }
		if slices.ContainsFunc(leaving, g.HeldBy) && slices.ContainsFunc(c.state.Members, sharesIt) {
			instances = append(instances, g.Instance)
		}
	}
	return instances
}

// mayEndQuorum reports whether a voter may leave although the other reachable voters are no majority.
func (c *Core) mayEndQuorum(m *cluster.Member) bool {
	key := "leaves/" + m.Incarnation.Cause()
	if c.ignoresLostNodes(m) {
		c.alarm(key+"/quorum", m.Name, m.Name+" leaves although the majority needs its vote: the cluster has no quorum until it or a lost node is back")
		return true
	}
	lost := c.awaitedFencing(m)
	if lost != nil && c.now.Mono-c.departureOf(m).since >= leavePatience {
		c.alarm(key+"/vote", m.Name, fmt.Sprintf(
			"%s waits up to %v for the fencing of %s before it leaves, because the majority needs its vote", m.Name, c.state.Agreed().FenceTimeout, lost.Name))
	}
	return false
}
