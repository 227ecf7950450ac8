package core

import (
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// results takes ended operations of a node.
func (c *Core) results(from cluster.Incarnation, done []event.OrderResult) {
	if c.lead.term == 0 {
		return
	}
	m := c.state.Member(from.Node)
	if m == nil || m.Incarnation != from {
		return
	}
	for i := range done {
		c.stageResult(&done[i])
	}
	c.engine.Results(c.now, from, done)
}

// missed tells whether a result that came before these was lost on its way, as one may be
// where only new ones are sent: then all of them come again.
func (c *Core) missed(from cluster.Incarnation, r *event.Results) bool {
	m := c.state.Member(from.Node)
	return r.After > 0 && (m == nil || r.After > max(m.LastCall, c.engine.Newest(from)))
}
