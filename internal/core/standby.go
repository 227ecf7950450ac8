package core

import (
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/standby"
)

// endStandby takes 'ha node online' for this node while there is no leader.
func (c *Core) endStandby(e event.Requested) {
	reply := event.Reply{ID: e.ID, Index: c.state.Index}
	if c.quorate() || !c.state.Standby(c.self.Node) {
		reply.Err = refuse(cluster.RefusedConflict, "%s has quorum, or is not in standby: check 'ha status', and try again", c.self.Node)
	} else {
		c.noteStandbyEnd(standby.End{Revision: c.state.Revision, By: e.Request.By})
	}
	c.out.Replies = append(c.out.Replies, reply)
}

func (c *Core) noteStandbyEnd(end standby.End) {
	if c.identity.StandbyEnd != end {
		c.identity.StandbyEnd, c.disk.identity, c.lastLocal = end, true, nil
	}
}

func (c *Core) standbyEnded() bool { return c.identity.StandbyEnd.Applies(c.state, c.self.Node) }

// submitStandbyEnd tells a leader, and keeps the services from plans that were made before that.
func (c *Core) submitStandbyEnd() {
	c.executor.KeepStateless(c.standbyEnded() && c.state.Stop == nil && !c.leave.asked)
	switch end := c.identity.StandbyEnd; {
	case end == standby.End{} || !c.leaderHeard() || c.state.Revision < end.Revision:
	case !c.standbyEnded():
		c.noteStandbyEnd(standby.End{})
	case c.now.Mono >= c.requests.standbyAt:
		c.requests.standbyAt = c.now.Mono + requestTime
		c.requested(event.Requested{Request: event.Request{Commands: end.Commands(c.state, c.self.Node), By: end.By}})
	}
}
