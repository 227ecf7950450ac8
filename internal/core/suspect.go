package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/core/suspicion"
)

// This file gathers the evidence by which package suspicion decides when a fencing begins.

func (c *Core) waitPolicy() suspicion.Policy {
	return suspicion.PolicyOf(c.state)
}

// keepSuspects closes the cases of nodes that are back or off, and notes when this node is in no
// position to judge. One of two voters never has a majority while it suspects the other.
func (c *Core) keepSuspects() {
	c.suspects.Keep(func(node string) bool {
		m := c.state.Member(node)
		return m != nil && !m.Off() && !c.peer(node).Reachable
	})
	if !c.raft.Pair() && !c.hearsMajority() {
		c.suspects.Disturb(c.now.Mono)
	}
	c.reviewGraces()
}

// suspect returns the case of a member that is not reachable, and the evidence on it. awaited
// says that something waits for its fencing, whatever it holds.
func (c *Core) suspect(m *cluster.Member, v heartbeat.View, awaited bool) (*suspicion.Case, suspicion.Evidence) {
	x := c.suspects.Open(m.Name, c.now.Mono-max(v.Lasted, c.detector.Times().Dead))
	stake, proven := x.Facts(c.state, m.Name)
	e := suspicion.Evidence{Stake: stake, Disturbed: c.suspects.Disturbed(x)}
	e.Awaited = e.Awaited || awaited
	var status time.Duration
	if s := c.boot.signs[m.Name]; x.Asked > 0 && s.powerAt >= x.Asked && s.power != "" {
		status, e.NoPower = max(s.powerAt-x.Asked, 1), s.power == "off"
	}
	if status > 0 && c.raft.Pair() && c.contender(c.self.Node, m.Name).Outranks(c.contender(m.Name, c.self.Node)) {
		status = suspicion.Favoured(status)
	}
	e.Device = suspicion.DeviceTime(proven, status)
	if c.raft.Pair() { // Both must count on the same time, whichever device is the slower one.
		own := suspicion.ProvenTime(c.state, c.self.Node)
		e.Device = max(e.Device, suspicion.DeviceTime(own, status))
		e.Agreed = max(suspicion.DeviceTime(proven, 0), suspicion.DeviceTime(own, 0))
	}
	return x, e
}

// waited tells whether a suspect has been silent for as long as wait. Until then its fence device
// is asked, once, whether waiting is of any use. The question never competes with a fencing for
// a device that takes one call at a time.
func (c *Core) waited(m *cluster.Member, x *suspicion.Case, wait time.Duration) bool {
	if x.Due = x.Began + wait; c.now.Mono >= x.Due {
		if x.Asked > 0 {
			c.cancelPowerQuery(m.Name)
		}
		return true
	}
	if x.Asked > 0 {
		return false
	}
	if routes := c.endingRoutes(m.Name, c.fenceAction()); len(routes) > 0 && c.mayAsk(routes[0]) {
		x.Asked = c.now.Mono
		c.askPower(m, routes[0])
	}
	return false
}

// maxQueries bounds the power queries that are open at once.
const maxQueries = 16

// mayAsk tells whether this node can ask the devices of a route for the power state just now.
func (c *Core) mayAsk(r fencing.Route) bool {
	for _, step := range r.Steps {
		device, open, all := step.Call.Device, 0, 0
		for _, s := range c.boot.signs {
			all += len(s.queries)
			if slices.ContainsFunc(s.queries, func(q event.FenceCall) bool { return q.Device == device }) {
				open++
			}
		}
		busy := step.Limit >= 0 && open+c.fences.Calls(device) >= max(step.Limit, 1)
		isBanned := c.state.Config.Bans(device, c.self.Node) && !c.raft.Pair() // One of two voters has no other caller.
		if busy || all >= maxQueries || !step.Status || isBanned {
			return false
		}
	}
	return true
}

// cancelPowerQuery ends the open question about a node's power.
func (c *Core) cancelPowerQuery(name string) {
	s := c.boot.signs[name]
	c.out.CancelFences = append(c.out.CancelFences, s.queries...)
	s.queries, s.asked = nil, nil
}
