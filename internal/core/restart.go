package core

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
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
		c.graces[from.Node] = grace{from, c.now.Mono + restartGrace}
		c.trace("the daemon of %s restarts", from.Node)
	}
}

// heardAnew takes the first heartbeat of an incarnation.
func (c *Core) heardAnew(p *heartbeat.Packet) {
	switch g := c.graces[p.Node]; {
	case g.of.Boot != p.Boot:
		delete(c.graces, p.Node)
	case p.Counter > g.of.Counter:
		c.graces[p.Node] = grace{g.of, min(g.until, c.now.Mono+wakingGrace)}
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
