package core

import (
	"slices"
	"time"

	"linuxha/internal/core/heartbeat"
)

// People's word that a node is off is refused while anyone hears it (SAFETY.md 3 and 7). In a
// large cluster most nodes do not listen for it, and heartbeats name only a few. So the node
// that takes such a word names it as sought: everybody watches it then, and says if it answers.

// seeks returns the members that people call off just now, as many as a heartbeat takes.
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
		add(c.requests.asked[i].wish.Confirm)
	}
	for _, q := range c.requests.list {
		if !c.leaderHeard() {
			add(q.wish.Confirm)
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

// searched tells whether everybody has said if it hears a node that people have called off at
// since. That moment is moved on while the node waits for its place in the heartbeats.
func (c *Core) searched(name string, since *time.Duration) bool {
	if c.large() && c.isPeer(name) && !slices.Contains(c.watch.seeks, name) {
		*since = c.now.Mono
	}
	return c.toldSince(*since + c.answerTime())
}

// searchedAll has the silent members sought that an order would leave out, some at a time, and
// tells whether that is done.
func (c *Core) searchedAll(o *forceRequest) bool {
	if len(o.sought) > 0 && c.toldSince(o.soughtAt+c.answerTime()) {
		o.sought, o.soughtAt = o.sought[min(len(o.sought), heartbeat.MaxSought):], c.now.Mono
	}
	return len(o.sought) == 0
}

// hearer returns who hears a node, "" if nobody does as far as is known here.
func (c *Core) hearer(name string) string {
	if v, _ := c.detector.Peer(c.now.Mono, name); v.Heard {
		return c.self.Node
	}
	for _, v := range c.detector.Peers(c.now.Mono) {
		if !v.Heard {
			continue
		}
		for _, h := range v.Packet.Heard {
			if h.Node == name {
				return v.Node
			}
		}
	}
	return ""
}

// toldSince tells whether everyone who is heard has said whom he hears in words
// sent after since.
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
