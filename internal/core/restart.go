package core

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/core/revocation"
)

const (
	// restartGrace is how long an announced restart of a daemon may take.
	restartGrace = 30 * time.Second
	// wakingGrace is how much of that is left from its first heartbeat on: it still has its
	// log to read, and may not answer meanwhile.
	wakingGrace = 5 * time.Second
)

// grace is the time in which the silence of a daemon that restarts is no loss.
type grace struct {
	of    cluster.Incarnation // that announced it
	until time.Duration
}

// leaves takes a peer's announcement.
func (c *Core) leaves(from cluster.Incarnation, l *event.Leave) {
	delete(c.graces, from.Node)
	if l.Restart {
		wait := restartGrace
		if g := revocation.PrimaryGate(c.state, from.Node); g != nil && c.raft.Pair() && c.state.HoldsOnlyRevocable(c.state.Member(from.Node)) {
			wait = min(wait, g.Expiry()) // a pair cannot revoke before it has decided on the whole node
		}
		c.graces[from.Node] = grace{from, c.now.Mono + wait}
		c.trace("the daemon of %s restarts", from.Node)
	}
}

// outlastsGate reports whether a restarting primary serves no client any more, and can be replaced.
func (c *Core) outlastsGate(m *cluster.Member, v heartbeat.View) bool {
	g := revocation.PrimaryGate(c.state, m.Name)
	return g != nil && !c.raft.Pair() && c.now.Mono-v.HeardAt >= g.Expiry() && c.state.CheckRevocable(g.Resource, m.Name) == nil
}

// heardNewIncarnation takes the first heartbeat of an incarnation.
func (c *Core) heardNewIncarnation(p *heartbeat.Packet) {
	switch g := c.graces[p.Node]; {
	case g.of.Boot != p.Boot:
		delete(c.graces, p.Node)
	case p.Counter > g.of.Counter:
		c.graces[p.Node] = grace{g.of, min(g.until, c.now.Mono+wakingGrace)}
	}
}

// reviewGraces ends the grace of a daemon whose host has lost power meanwhile. The node that would
// fence it asks the device, once the daemon has been unreachable for the dead time.
func (c *Core) reviewGraces() {
	wouldFence := c.lead.active || c.raft.Pair()
	if len(c.graces) == 0 || !wouldFence {
		return
	}
	for i := range c.state.Members {
		m := &c.state.Members[i]
		v := c.peer(m.Name)
		if m.Off() || !c.restarts(m.Name) || v.Reachable || c.now.Mono-v.HeardAt < c.detector.Times().Dead {
			continue
		}
		if x, e := c.suspect(m, v, false); e.NoPower {
			delete(c.graces, m.Name)
		} else {
			c.waited(m, x, c.graces[m.Name].until-x.Began)
		}
	}
}

// restarts tells whether a node announced that its daemon restarts, still has time, and has
// not reported back.
func (c *Core) restarts(name string) bool {
	g := c.graces[name]
	if c.now.Mono >= g.until {
		return false
	}
	m := c.state.Member(name)
	return m == nil || m.Incarnation.Counter <= g.of.Counter || m.State == cluster.NodeJoining
}
