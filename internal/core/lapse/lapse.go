// Package lapse remembers the short faults that only the affected node can see. The others notice
// a silence at most, and would blame the network.
package lapse

import (
	"fmt"
	"time"
)

// every is how often the same kind of fault is reported at most.
const every = time.Minute

// Log collects lapses until they can be committed. The zero value is ready for use. Times are on
// the monotonic clock.
type Log struct {
	pending  []string
	reported map[string]time.Duration // by kind
	down     map[int]time.Duration    // links without carrier, and since when
}

// maxPending bounds what a node without quorum keeps; the oldest go first.
const maxPending = 8

// Paused notes that the daemon did not run for a while.
func (l *Log) Paused(now, took time.Duration) {
	l.add(now, "pause", "its daemon did not run for %v (the host was paused, or short of CPU or memory)", took)
}

// Stalled notes a write that took long.
func (l *Log) Stalled(now, took time.Duration) {
	l.add(now, "disk", "a write to its state disk took %v", took)
}

// Carrier notes that a link, counted from 0, has lost its carrier or has it again.
func (l *Log) Carrier(now time.Duration, link int, up bool) {
	since, down := l.down[link]
	switch {
	case up && down:
		delete(l.down, link)
		name := fmt.Sprint("link ", link+1)
		l.add(now, name, name+" had no carrier for %v", now-since)
	case !up && !down:
		if l.down == nil {
			l.down = map[int]time.Duration{}
		}
		l.down[link] = now
	}
}

func (l *Log) add(now time.Duration, kind, format string, took time.Duration) {
	if last, known := l.reported[kind]; known && now-last < every {
		return
	}
	if l.reported == nil {
		l.reported = map[string]time.Duration{}
	}
	l.reported[kind] = now
	l.pending = append(l.pending, fmt.Sprintf(format, took.Round(100*time.Millisecond)))
	l.pending = l.pending[max(0, len(l.pending)-maxPending):]
}

// Take returns what is to be reported, once.
func (l *Log) Take() (texts []string) {
	texts, l.pending = l.pending, nil
	return texts
}
