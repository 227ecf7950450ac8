package suspicion

import (
	"time"

	"linuxha/internal/cluster"
)

// Case is one suspicion of one observer. Times are on its monotonic clock.
type Case struct {
	Began time.Duration // the silence
	Asked time.Duration // when the fence device was asked for the power state; 0: not yet
	Due   time.Duration // when the fencing begins, by the latest evidence

	state  *cluster.State // that the following are of
	stake  Stake
	proven time.Duration
}

// Facts returns FencingStake and ProvenTime, worked out once for each state.
func (c *Case) Facts(s *cluster.State, node string) (stake Stake, proven time.Duration) {
	if c.state != s {
		c.state, c.stake, c.proven = s, FencingStake(s, node), ProvenTime(s, node)
	}
	return c.stake, c.proven
}

// Cases are the open suspicions of one observer. The zero value is ready for use.
type Cases struct {
	open      map[string]*Case
	disturbed time.Duration
}

// Open returns the case of a node. A new one begins at began.
func (c *Cases) Open(node string, began time.Duration) *Case {
	if c.open[node] == nil {
		if c.open == nil {
			c.open = map[string]*Case{}
		}
		c.open[node] = &Case{Began: began}
	}
	return c.open[node]
}

// Keep closes the cases of all nodes but those that are still suspect.
func (c *Cases) Keep(suspect func(node string) bool) {
	for node := range c.open {
		if !suspect(node) {
			delete(c.open, node)
		}
	}
}

// Disturb notes that the observer cannot judge others just now.
func (c *Cases) Disturb(now time.Duration) { c.disturbed = now }

// Disturbed is the Evidence of that name for a case.
func (c *Cases) Disturbed(x *Case) time.Duration {
	if c.disturbed == 0 {
		return 0
	}
	return c.disturbed - x.Began
}

// Deadline returns when the next fencing falls due; 0: none does.
func (c *Cases) Deadline(now time.Duration) (next time.Duration) {
	for _, x := range c.open {
		if x.Due > now && (next == 0 || x.Due < next) {
			next = x.Due
		}
	}
	return next
}
