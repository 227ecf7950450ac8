// Package cadence lets a daemon's recurring chores fall on the same moments. Waking up costs
// a quiet daemon more than any of them does.
package cadence

import "time"

var origin = time.Now()

// Next returns a channel that delivers at the next multiple of period since the process began.
func Next(period time.Duration) <-chan time.Time {
	return time.After(period - time.Since(origin)%period)
}
