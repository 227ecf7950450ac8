package core

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/autonomy"
	"linuxha/internal/core/event"
)

// This file connects the stateless resources to the core (SAFETY.md#stateless-resources).

// keepStateless lets this node manage them for as long as no leader can. It waits for the end of
// the lease, because an election takes less.
func (c *Core) keepStateless() {
	if c.state.Agreed().HasStateless() && c.hasAppliedRemoval() && !c.over {
		c.followOwnMember()
	}
	if !c.managesStatelessAlone() {
		if c.keeper != nil {
			c.keeper = nil
			c.executor.EndOwn(c.now)
		}
		return
	}
	if c.keeper == nil {
		c.keeper = &autonomy.Keeper{}
	}
	c.noteStandbyEnd(c.identity.StandbyEnd.OrExpiry(c.state, c.self.Node, c.now.Wall))
	c.keeper.IgnoreStandby(c.standbyEnded())
	if request := c.keeper.Ask(c.now, c.state, c.self, c.number+1); request != nil {
		c.number++
		c.out.Schedule = request
		if c.schedule.waits { // the driver answers only the newest request
			c.schedule.waits, c.schedule.dirty = false, true
		}
	}
	for _, op := range c.keeper.Next(c.now.Mono, c.executor.Instance) {
		c.executor.RunOwn(c.now, op)
	}
}

// managesStatelessAlone reports whether there are stateless resources that this node has to run without a leader.
func (c *Core) managesStatelessAlone() bool {
	if !c.state.Agreed().HasStateless() || !c.executor.Knows() {
		return false
	}
	if c.leave.asked || c.knowsRemoval() {
		return false
	}
	hasLostQuorum := !c.quorate() && !c.holdsLease()
	return hasLostQuorum || c.disksBlockCommits()
}

// knowsRemoval reports whether this node knows that it was removed. No reclassification waits for
// it then, so it stops its stateless resources.
func (c *Core) knowsRemoval() bool { return c.identity.RemovedBy != "" || c.hasAppliedRemoval() }

// provesRemoval reports whether a member's answer shows that this node was removed. A committed removal
// is final, so a member needs no quorum to tell of it. Another lineage may be one that is to be discarded.
func (c *Core) provesRemoval(e event.Looked) bool {
	if e.Sign == event.SignRemoved {
		return true
	}
	return e.Lineage == c.identity.Lineage.ID && slices.Contains(e.RemovedIDs, c.identity.RaftID)
}

// storeRemoval keeps a member's report of this node's removal for later boots, or forgets it for "".
// The stored report blocks no election, so that a leader can still refute it.
func (c *Core) storeRemoval(by string) {
	if (by == "") != (c.identity.RemovedBy == "") {
		c.identity.RemovedBy, c.disk.identity = by, true
	}
}

func (c *Core) hasAppliedRemoval() bool {
	return c.state.Member(c.self.Node) == nil && c.removed(c.identity.RaftID)
}

// hasUnreported reports whether the log may lack something that this node has done with the
// reclassified resources. Without the records of its boot, only a probe can tell.
func (c *Core) hasUnreported() bool {
	resources := c.state.Reclassified.Resources
	if c.executor.Unreported(resources) {
		return true
	}
	return c.executor.BeganLost() && slices.ContainsFunc(resources, c.isUnprobed)
}

// isUnprobed reports whether the log has no result of this daemon for a configured resource.
func (c *Core) isUnprobed(id string) bool {
	if c.state.Config.FindResource(id) == nil {
		return false
	}
	m := c.state.Member(c.self.Node)
	hasReported := m != nil && m.Incarnation == c.self && m.Reported
	if !hasReported {
		return true // the histories in the log are those of a former daemon
	}
	isOfResource := func(h cluster.ResourceHistory) bool { return cluster.ConfiguredID(h.ID) == id }
	return !slices.ContainsFunc(m.History, isOfResource)
}

// reviewReclassified ends the wait of the resources that are no longer stateless, once no member
// can act on the old configuration, and the log has all that they did under it.
func (c *Core) reviewReclassified() {
	r := c.state.Reclassified
	if r == nil || c.state.RunsRemovedStateless() {
		return
	}
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if !c.state.IsWitness(m) && !c.hasCompletedReclassification(m) {
			return
		}
	}
	c.want("reclassified", cluster.Command{Applied: &cluster.AppliedByAll{Index: r.Index}})
}

// hasCompletedReclassification reports whether a member has the new configuration on its disk, and has
// reported all that it did under the old one.
func (c *Core) hasCompletedReclassification(m *cluster.Member) bool {
	if m.State != cluster.NodeOnline || c.knownTo(m.Incarnation) < c.state.Reclassified.Index {
		return false
	}
	if m.Name == c.self.Node {
		return !c.hasUnreported()
	}
	return !c.peer(m.Name).Packet.Unreported
}
