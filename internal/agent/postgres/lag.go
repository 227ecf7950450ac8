package postgres

import (
	"slices"
	"time"
)

// calmFor is how long a replica stays within half of its limit before it no longer counts as lagging.
const calmFor = 10 * time.Second

// lag measures how long ago WAL existed that a replica has yet to replay. Unlike the time of the last
// replayed commit, that is 0 in an idle database, and needs no other host's clock.
type lag struct {
	marks    []mark // not replayed yet, oldest first
	exceeded bool
	high     time.Time // when it was last above half of the limit
}

type mark struct {
	offset uint64
	at     time.Time
}

// observe takes the end of the WAL as far as it is known, and the position of replay.
func (l *lag) observe(written, replayed uint64, limit time.Duration, now time.Time) {
	const resolution = 20 // marks within the limit
	l.marks = slices.DeleteFunc(l.marks, func(m mark) bool { return m.offset <= replayed })
	for len(l.marks) > 1 && now.Sub(l.marks[1].at) > limit { // it does not matter by how much
		l.marks = l.marks[1:]
	}
	if n := len(l.marks); written > replayed && (n == 0 || written > l.marks[n-1].offset && now.Sub(l.marks[n-1].at) >= limit/resolution) {
		l.marks = append(l.marks, mark{written, now})
	}
	var behind time.Duration
	if len(l.marks) > 0 {
		behind = now.Sub(l.marks[0].at)
	}
	if behind > limit/2 {
		l.high = now
	}
	l.exceeded = behind > limit || l.exceeded && now.Sub(l.high) < min(limit, calmFor)
}

// resumeLag returns the lag of a replica that was beyond its limit, until it has replayed what is written.
func resumeLag(written uint64, limit time.Duration, now time.Time) lag {
	return lag{marks: []mark{{written, now.Add(-limit)}}, exceeded: true}
}
