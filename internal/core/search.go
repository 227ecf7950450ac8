package core

import (
	"slices"
	"time"

	"linuxha/internal/core/heartbeat"
)

// An administrator's confirmation that a node is off is refused while any node hears it
// (SAFETY.md#proof-of-off and #forced-quorum). In a large cluster most nodes do not listen for it, and
// heartbeats name only a few. So the node that takes the confirmation names it as sought. Every node
// then watches it, and reports whether it answers.

// seeks returns the members that an administrator is declaring off, as many as a heartbeat can name.
func (c *Core) seeks() (names []string) {
	add := func(name string) {
		if len(names) < heartbeat.MaxSought && c.isPeer(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if o := c.forcing; o != nil {
		for _, name := range o.sought {
			add(name)
		}
	}
	for i := range c.requests.asked {
		add(c.requests.asked[i].body.Confirm)
	}
	for _, q := range c.requests.list {
		if !c.leaderHeard() {
			add(q.body.Confirm)
		}
	}
	return names
}

// answerTime is how long a node of a large cluster gets to answer one that begins to watch it.
// The first heartbeats of both leave at once, whatever the interval is.
func (c *Core) answerTime() time.Duration {
	if !c.large() {
		return 0
	}
	return min(c.detector.Times().Dead, time.Second)
}

// searched reports whether every node has said if it hears a member that was declared off at since.
// That moment advances while the member waits for its place in the heartbeats.
func (c *Core) searched(name string, since *time.Duration) bool {
	if c.large() && c.isPeer(name) && !slices.Contains(c.watch.seeks, name) {
		*since = c.now.Mono
	}
	return c.toldSince(*since + c.answerTime())
}

// searchedAll seeks the members that forced quorum would exclude, a few at a time, and reports whether that is done.
func (c *Core) searchedAll(o *forceRequest) bool {
	if len(o.sought) > 0 && c.toldSince(o.soughtAt+c.answerTime()) {
		o.sought, o.soughtAt = o.sought[min(len(o.sought), heartbeat.MaxSought):], c.now.Mono
	}
	return len(o.sought) == 0
}

// hearer returns a node that hears the named one, as far as this node knows.
func (c *Core) hearer(name string) (who string, isHeard bool) {
	if v, _ := c.detector.Peer(c.now.Mono, name); v.Heard {
		return c.self.Node, true
	}
	for _, v := range c.detector.Peers(c.now.Mono) {
		if !v.Heard {
			continue
		}
		for _, h := range v.Packet.Heard {
			if h.Node == name {
				return v.Node, true
			}
		}
	}
	return "", false
}

// toldSince reports whether every node that is heard has sent a heartbeat, with its list of heard nodes, after since.
func (c *Core) toldSince(since time.Duration) bool {
	sent := since + 2*c.detector.Times().Interval
	if c.now.Mono < sent {
		return false
	}
	for _, v := range c.detector.Peers(c.now.Mono) {
		if v.Heard && v.HeardAt < sent {
			return false
		}
	}
	return true
}
