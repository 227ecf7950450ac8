package postgres

import (
	"time"

	"linuxha/internal/cluster"
)

// replyInterval is how often an idle replica replies to its primary.
const replyInterval = time.Second

// confirmation follows whether a primary could confirm a commit. Waiting commits do not always show that,
// because a partition also keeps the clients away.
type confirmation struct {
	standbys  string    // the set that it concerns, or "" if commits need no replica
	possible  time.Time // when a replica last replied, or the set came into force
	inspected time.Time
}

// follow takes one inspection of a primary, with the time at which each replica's last reply was first seen.
func (c *confirmation) follow(standbys string, replies map[string]time.Time, now time.Time) {
	if standbys == "" || standbys != c.standbys {
		c.standbys, c.possible = standbys, now
	}
	for _, seen := range replies {
		c.possible = cluster.Later(c.possible, seen)
	}
	c.inspected = now
}

// lacking returns since when all replies are overdue, and whether that has lasted long enough to count.
func (c confirmation) lacking() (since time.Time, counts bool) {
	return c.possible.Add(replyInterval), c.inspected.Sub(c.possible) > hangsAfter
}
