package traffic

import (
	"slices"
	"time"
)

// An error status does not tell a deployment from an overload or a defect, so it never stops a
// failover. To keep the traffic from moving back and forth, each recent move delays the next one.
const (
	// delayStep is what each move adds to the delay.
	delayStep = 10 * time.Second
	// MaxDelay is the longest time from one move for an error status to the next.
	MaxDelay = 30 * time.Second
	// moveMemory is how long a move counts.
	moveMemory = 2 * time.Minute
)

// moves are the times at which one node has lost its traffic for an error status.
type moves []time.Time

// recent leaves out the moves that are too old, or older than the last cleanup.
func (all moves) recent(own Results) moves {
	return slices.DeleteFunc(slices.Clone(all), func(at time.Time) bool { return own.hasForgotten(at, moveMemory) })
}

func (all moves) shifted(shift func(time.Time) time.Time) (out moves) {
	for _, at := range all {
		out = append(out, shift(at))
	}
	return out
}

// noteMove records that this node has just lost its traffic, if an error status is among the causes.
func (c *Comparison) noteMove() {
	hasErrorStatus := func(x Check) bool { return x.Failed && x.Symptom.isStatus() }
	if slices.ContainsFunc(c.own.Checks, hasErrorStatus) {
		c.moves = append(c.moves.recent(c.own), c.own.Taken)
	}
}

// isDelayed reports whether a check's error status has to wait before it moves the traffic again.
func (c *Comparison) isDelayed(x Check) bool {
	if !c.own.HasTraffic || !x.Symptom.isStatus() {
		return false
	}
	all := c.moves.recent(c.own)
	for _, p := range c.peers {
		all = append(all, p.Moves.recent(c.own)...)
	}
	if len(all) == 0 {
		return false
	}
	last := slices.MaxFunc(all, time.Time.Compare)
	delay := min(time.Duration(len(all))*delayStep, MaxDelay)
	// The delay must not bring the traffic back to the node that it has just left. A tie for a moment, while the
	// nodes notice another fault one after the other, does not make the same failure a new one.
	hasCausedIt := slices.ContainsFunc(c.moves, last.Equal) && x.FirstFail.Before(last)
	return c.kept.After(last) && !hasCausedIt && c.own.Taken.Sub(last) < delay
}
