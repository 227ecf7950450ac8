package daemon

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// window is how long a measured delay is remembered at least.
const window = time.Minute

// measures are the delays that this machine causes: a preset is held against them.
type measures struct {
	sync peak[time.Duration] // from handing a batch over to its being durable
	loop peak[time.Duration] // of the loop's timer
	beat peak[time.Duration] // of the heartbeat thread

	dropped atomic.Int64 // heartbeats for which the loop had no room, since the last look
	drops   peak[int64]  // of those counts
}

// recurrences is how often a delay must occur to count. One pause of the whole machine delays each
// measure once, or twice if it ends between two looks.
const recurrences = 3

// peak has the largest values of the last one to two windows.
type peak[T ~int64] struct {
	mu       sync.Mutex
	since    time.Time
	now, old [recurrences]T // ascending
}

func (p *peak[T]) add(value T) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.turn(time.Now()); value > p.now[0] {
		p.now[0] = value
		slices.Sort(p.now[:])
	}
}

// get returns the largest value.
func (p *peak[T]) get() T { return p.largest()[recurrences-1] }

// recurring returns the largest value that was reached repeatedly.
func (p *peak[T]) recurring() T { return p.largest()[0] }

func (p *peak[T]) largest() []T {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.turn(time.Now())
	all := slices.Concat(p.now[:], p.old[:])
	slices.Sort(all)
	return all[recurrences:]
}

// turn begins a new window where the present one is over. Callers hold mu.
func (p *peak[T]) turn(now time.Time) {
	var none [recurrences]T
	switch age := now.Sub(p.since); {
	case age > 2*window:
		p.since, p.now, p.old = now, none, none
	case age > window:
		p.since, p.now, p.old = now, none, p.now
	}
}
