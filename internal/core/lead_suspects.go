package core

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/heartbeat"
)

// fencingIsDue tells whether the leader has waited long enough for an unreachable member.
func (c *Core) fencingIsDue(m *cluster.Member, v heartbeat.View) bool {
	x, e := c.suspect(m, v, slices.Contains(c.schedule.awaited, m.Name))
	return c.waited(m, x, c.waitPolicy().Wait(e))
}

// suspectMayReturn tells whether a suspect that matters to other services still has time. A plan
// takes it for dead, and would stop what depends on it, so none is carried out meanwhile.
func (c *Core) suspectMayReturn() bool {
	if c.ticketIsLost() {
		return false
	}
	if c.awaitsRevocation() {
		return true
	}
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.Name == c.self.Node || !c.state.Suspect(m) || c.asks(m) || c.mustFence(m) {
			continue
		}
		if _, e := c.suspect(m, c.peer(m.Name), slices.Contains(c.schedule.awaited, m.Name)); e.Awaited {
			return true
		}
	}
	return false
}

// ticketIsLost tells whether plans are urgent, because another site may count on their stops.
func (c *Core) ticketIsLost() bool {
	return slices.ContainsFunc(c.state.Tickets, func(t cluster.Ticket) bool { return !t.Granted || t.Standby })
}

// returns tells whether a member whose fencing has begun is reachable in the same boot, and has
// stopped its exclusive resources (SAFETY.md#readmission).
func (c *Core) returns(m *cluster.Member, v heartbeat.View) bool {
	isSameBoot := v.Packet.Boot == m.Incarnation.Boot && v.Packet.Counter >= m.Incarnation.Counter
	return v.Reachable && isSameBoot && v.Packet.Yielded && c.state.MayBeReadmitted(m)
}

// reachableAgain begins the error of a fencing that has ended because its target has returned.
// Stored fencings have this text, so it must not change.
const reachableAgain = "the node is reachable again"

// readmit takes such a member back, as soon as no call of a fence device can be under way.
func (c *Core) readmit(m *cluster.Member, heard cluster.Incarnation) {
	if f := c.state.OpenFencing(m.Name); f != nil {
		if call := c.fences.Overdue(c.now.Mono, f.ID, c.state); call != nil {
			c.out.CancelFences = append(c.out.CancelFences, *call)
		}
		if !c.fences.Halfway(f.ID) {
			c.endNeedless(f, reachableAgain)
		}
		return
	}
	inherited := func(f cluster.Fencing) bool { return f.Target.Node == m.Name && c.fencingOlder(&f) && c.callLasts(&f) }
	if !c.settled() || slices.ContainsFunc(c.state.Fencings, inherited) {
		return
	}
	c.want(stateKey(heard, cluster.NodeJoining), cluster.Command{Node: &cluster.NodeChange{
		Incarnation: heard, State: cluster.NodeJoining, Readmit: true, Reason: "it could not be fenced, and has stopped its services itself",
	}})
	c.fences.Forgive(m.Name)
}

// reviewAvoided keeps services away from nodes that are online but not to be relied on, while
// another node can run them.
func (c *Core) reviewAvoided() {
	joins := func(m cluster.Member) bool { return m.State == cluster.NodeJoining } // before it gets services
	if c.now.Mono < c.lead.avoidAt && !slices.ContainsFunc(c.state.Members, joins) {
		return
	}
	c.lead.avoidAt = c.now.Mono + diskStall
	if !c.disksWork() {
		return // the entry would be committed when it is no longer true
	}
	quarantined := c.state.Quarantined(c.now.Wall)
	for i := range c.state.Members {
		m, why := &c.state.Members[i], ""
		switch {
		case !isStaying(m):
			continue
		case c.diskIsDown(c.diskOf(m.Name)):
			why = cannotWrite
		case slices.Contains(quarantined, m.Name):
			why = "it was fenced three times within an hour"
		}
		if why == m.Attribute(cluster.AvoidAttribute) {
			continue
		}
		e := cluster.Event{Kind: "node", Node: m.Name, Text: m.Name + " is no longer avoided"}
		if why != "" {
			e.Severity, e.Text = "warning", fmt.Sprintf("%s is avoided while another node can run its services: %s", m.Name, why)
		}
		c.want("avoid/"+m.Name, cluster.Command{Attribute: &cluster.AttributeChange{Node: m.Name, Name: cluster.AvoidAttribute, Value: why, Delete: why == ""}}, cluster.Command{Event: &e})
	}
}
