package core

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
)

// A shutdown never hangs because of a lost node (SAFETY.md 5). A lost node can hold up a leaving one
// in two ways: a plan may order its stops after those of the lost node, and the majority may need its vote.

// awaitedFencing returns the lost member whose fencing or watchdog a leaving member waits for, or "".
// The wait lasts for at most fencing_timeout, from the later of the loss and the request to leave.
func (c *Core) awaitedFencing(leaving *cluster.Member) string {
	isRecent := func(t time.Time) bool { return c.now.Wall.Sub(t).Abs() < c.state.Agreed().FenceTimeout }
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.State != cluster.NodeLost || !fencing.CanConfirmOff(c.state, m) {
			continue
		}
		if isRecent(leaving.Since) || isRecent(m.Since) {
			return m.Name
		}
	}
	return ""
}

// ignoresLostNodes reports whether some node is not known to be off, and a leaving member no longer waits for it.
func (c *Core) ignoresLostNodes(leaving *cluster.Member) bool {
	unconfirmed := func(m cluster.Member) bool { return m.State == cluster.NodeLost || m.Cut }
	return slices.ContainsFunc(c.state.Members, unconfirmed) && c.awaitedFencing(leaving) == ""
}

// shutdownIsStuck reports whether plans have stopped nothing for a while, and only a lost node can change that.
func (c *Core) shutdownIsStuck(m *cluster.Member) bool {
	d := c.departureOf(m)
	if c.engine.WorksTowardsShutdown(m.Name) {
		d.progress = c.now.Mono
	}
	planIsDue := c.schedule.dirty || c.schedule.waits || c.schedule.deferred
	return !planIsDue && c.now.Mono-d.progress >= leavePatience && c.ignoresLostNodes(m)
}

// dismiss tells a leaving member to stop its remaining services by itself, as it would without a leader.
func (c *Core) dismiss(m *cluster.Member) {
	c.departureOf(m).progress = c.now.Mono // the message is repeated if it has no effect
	if m.Name == c.self.Node {
		c.dismissed()
		return
	}
	c.send(m.Name, event.Message{For: m.Incarnation, Dismiss: &event.Dismiss{}})
}

// dismissed takes that message.
func (c *Core) dismissed() {
	if !c.leave.asked || c.leave.restart || c.leave.dismissed {
		return
	}
	c.leave.dismissed = true
	c.restrain()
}

// mayEndQuorum reports whether a voter may leave although the other reachable voters are no majority.
func (c *Core) mayEndQuorum(m *cluster.Member) bool {
	key := "leaves/" + m.Incarnation.Cause()
	if c.ignoresLostNodes(m) {
		c.alarm(key+"/quorum", m.Name, m.Name+" leaves although the majority needs its vote: the cluster has no quorum until it or a lost node is back")
		return true
	}
	lost := c.awaitedFencing(m)
	if lost != "" && c.now.Mono-c.departureOf(m).since >= leavePatience {
		c.alarm(key+"/vote", m.Name, fmt.Sprintf(
			"%s waits up to %v for the fencing of %s before it leaves, because the majority needs its vote", m.Name, c.state.Agreed().FenceTimeout, lost))
	}
	return false
}
