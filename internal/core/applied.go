package core

import (
	"slices"

	"linuxha/internal/cluster"
)

// changed follows the applied state from old to the present one; entry is nil
// when a snapshot replaced it.
func (c *Core) changed(old *cluster.State, entry *cluster.Entry, rejections []*cluster.Rejection) {
	c.out.State = c.state
	switch {
	case old.Config.Detection == c.state.Config.Detection:
	case c.online():
		c.detector.Approach(c.now.Mono, c.times())
	default:
		c.detector.SetTimes(c.times())
	}
	c.executor.Applied(c.state)
	c.executor.Follow(c.now, c.state.Agreed())
	c.noteApplied(entry)
	c.replies(entry, rejections)
	c.forgetEndedFailover(entry)
	c.followOwnMember()
	c.followLease(old)
	if c.identity.Forced != nil && c.state.Lineage.ID == c.identity.Lineage.ID {
		c.identity.Forced = nil
		c.disk.identity = true
	}
	c.engine.Observe(old, c.state, entry, c.lead.term != 0)
	if c.lead.term != 0 {
		c.noteStages(old)
		if !slices.EqualFunc(old.Fencings, c.state.Fencings, func(a, b cluster.Fencing) bool { return a.ID == b.ID && a.Result == b.Result }) {
			c.doubtDevices(old)
		}
		if c.material(old) {
			c.stateChanged(old)
		}
		c.refusedGrants(entry, rejections)
		c.engine.Applied(c.now, c.state)
	}
}

// more tells whether a part of the core has something to say at once.
func (c *Core) more() bool {
	return c.raft.HasOutput()
}

// material tells whether the applied state calls for a new plan.
func (c *Core) material(old *cluster.State) bool { return c.engine.Material(old, c.state) }
