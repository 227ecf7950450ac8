package gateway

import "time"

// Interval is the time between two probes of a gateway.
const Interval = 500 * time.Millisecond

// DetectionTime is how long after its last answer a gateway may count as lost.
const DetectionTime = (lostAfter + 2) * Interval

const (
	lostAfter = 3 // probes in a row without an answer
	// steadyAfter keeps an address from moving when a gateway returns for one node a moment earlier.
	steadyAfter = 3 * time.Second
)

// Record is the history of the probes of one gateway. One that has never answered may just ignore
// pings, so it is lost only if the record comes from Expected.
type Record struct {
	since, last time.Time // the first and the last of the answers in a row
	misses      int
	patience    int // the probes within which the first answer is due; 0: it need not come
}

// Expected returns the record of a gateway that is lost unless it first answers within the limit.
func Expected(limit time.Duration) Record { return Record{patience: int(limit / Interval)} }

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

// Lost tells whether the gateway no longer answers, or its first answer is overdue.
func (r Record) Lost() bool {
	if r.Known() {
		return r.Silent()
	}
	return r.patience > 0 && r.misses >= r.patience
}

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
