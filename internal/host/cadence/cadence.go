// Package cadence has the ways to wait: for a time, for a condition, and for a recurring chore.
package cadence

import "time"

var origin = time.Now()

// Next returns a channel that delivers at the next multiple of period since the process began.
// Chores thus fall on the same moments: waking up costs a quiet daemon more than any of them does.
func Next(period time.Duration) <-chan time.Time {
	return time.After(period - time.Since(origin)%period)
}
