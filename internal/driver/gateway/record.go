package gateway

import "time"

// Interval is the time between two probes of a gateway.
const Interval = 500 * time.Millisecond

const (
	lostAfter = 3 // probes in a row without an answer
	// steadyAfter keeps an address from moving when a gateway returns for one node a moment earlier.
	steadyAfter = 3 * time.Second
)

// Record is the history of the probes of one gateway. One that has never answered is never lost:
// it may just ignore pings.
type Record struct {
	since, last time.Time // the first and the last of the answers in a row
	misses      int
}

// Add records a probe.
func (r *Record) Add(now time.Time, answered bool) {
	switch {
	case !answered:
		r.misses++
	case r.misses > 0 || !r.Known():
		*r = Record{since: now, last: now}
	default:
		r.last = now
	}
}

// Lost tells whether the gateway used to answer, and no longer does.
func (r Record) Lost() bool { return r.Known() && r.Silent() }

// Silent tells whether the last probes got no answer.
func (r Record) Silent() bool { return r.misses >= lostAfter }

// Steady tells whether the gateway has answered every probe for a while, up to now.
func (r Record) Steady(now time.Time) bool {
	return r.misses == 0 && r.last.Sub(r.since) >= steadyAfter && now.Sub(r.last) <= 2*Interval
}

// Known tells whether the gateway has ever answered.
func (r Record) Known() bool { return !r.last.IsZero() }

// Lost returns the record of a gateway that is known to be lost.
func Lost(now time.Time) Record { return Record{since: now, last: now, misses: lostAfter} }
