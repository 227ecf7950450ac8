package core

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/mutant"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/core/suspicion"
)

// This file gathers the evidence by which package suspicion decides when a fencing begins.

func (c *Core) waitPolicy() suspicion.Policy {
	p := suspicion.PolicyOf(c.state)
	if mutant.Is("fence a suspect at once") {
		p.Fixed = 0
	}
	return p
}

// keepSuspects closes the cases of nodes that are back or off, and notes when this node is in no
// position to judge. One of two voters never has a majority while it suspects the other.
func (c *Core) keepSuspects() {
	c.suspects.Keep(func(node string) bool {
		m := c.state.Member(node)
		return m != nil && !m.Off() && !c.peer(node).Reachable
	})
	if !c.raft.Pair() && !c.hearsMajority() && !mutant.Is("count the time without a majority") {
		c.suspects.Disturb(c.now.Mono)
	}
}

// suspect returns the case of a member that is not reachable, and the evidence on it. awaited
// says that something waits for its fencing, whatever it holds.
func (c *Core) suspect(m *cluster.Member, v heartbeat.View, awaited bool) (*suspicion.Case, suspicion.Evidence) {
	x := c.suspects.Open(m.Name, c.now.Mono-max(v.Lasted, c.detector.Times().Dead))
	e := suspicion.Evidence{Stake: x.Stake(c.state, m.Name), Disturbed: c.suspects.Disturbed(x)}
	e.Awaited = e.Awaited || awaited
	var status time.Duration
	if s := c.boot.signs[m.Name]; x.Asked > 0 && s.powerAt >= x.Asked && s.power != "" {
		status, e.NoPower = max(s.powerAt-x.Asked, 1), s.power == "off"
	}
	var proven time.Duration
	if routes := fencing.Routes(c.state, m.Name, c.fenceAction()); len(routes) > 0 {
		proven, _ = fencing.Took(c.state, m.Name, routes[0])
	}
	e.Device = suspicion.DeviceTime(proven, status)
	return x, e
}

// waited tells whether a suspect has been silent for as long as wait. If not, its fence device is
// asked, once, whether waiting is of any use.
func (c *Core) waited(m *cluster.Member, x *suspicion.Case, wait time.Duration) bool {
	if x.Due = x.Began + wait; c.now.Mono >= x.Due {
		return true
	}
	if x.Asked > 0 {
		return false
	}
	if routes := c.endingRoutes(m.Name, c.fenceAction()); len(routes) > 0 {
		x.Asked = c.now.Mono
		c.askPower(m, routes[0])
	}
	return false
}
