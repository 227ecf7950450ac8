package core

import (
	"fmt"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/standby"
)

// endStandby takes 'ha node online' for this node while nothing can be committed.
func (c *Core) endStandby(e event.Requested) {
	reply := event.Reply{ID: e.ID, Index: c.state.Index}
	if c.canCommit() || !c.state.Standby(c.self.Node) {
		reply.Err = event.Refuse(cluster.RefusedConflict, "%s has quorum, or is not in standby: check 'ha status', and try again", c.self.Node)
	} else {
		c.noteStandbyEnd(standby.End{Revision: c.state.Revision, By: e.Request.By})
	}
	c.out.Replies = append(c.out.Replies, reply)
}

// canCommit reports whether this node has quorum, and a majority of the voters can write.
func (c *Core) canCommit() bool { return c.quorate() && !c.disksBlockCommits() }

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
	case end == standby.End{} || !c.leaderHeard() || c.disksBlockCommits() || c.state.Revision < end.Revision:
	case !c.standbyEnded():
		c.noteStandbyEnd(standby.End{})
		if node := c.self.Node; c.state.Standby(node) {
			dropped := &cluster.Event{Kind: "node", Severity: "warning", Node: node,
				Text: fmt.Sprintf("%s is in standby again: the standby was ended without quorum, but the configuration has changed; run 'ha node online %[1]s'", node)}
			c.requested(event.Requested{Request: event.Request{Commands: []cluster.Command{{Event: dropped}}, By: end.By}})
		}
	case c.now.Mono >= c.requests.standbyAt:
		c.requests.standbyAt = c.now.Mono + requestTime
		c.requested(event.Requested{Request: event.Request{Commands: end.Commands(c.state, c.self.Node), By: end.By}})
	}
}
