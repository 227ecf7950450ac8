package link

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"linuxha/internal/core/heartbeat"
)

const (
	minMissed   = 6                // probes in a row, before a path is blamed
	coincidence = 1e-6             // random loss must be less likely than this as their cause
	forgetAfter = 30 * time.Second // of silence on a path
)

// BlackHole is a path that delivers a peer's heartbeats, and drops its packets of full size.
type BlackHole struct {
	Peer string
	Link int
	Size int // bytes of IP packet
}

// holeFinder compares the MTU probes that peers announce with those that arrive.
type holeFinder struct {
	mu    sync.Mutex
	paths map[origin]*path
}

type origin struct {
	peer string
	link int
}

// path is what has arrived from an origin since its last probe did.
type path struct {
	counter  uint64   // the sender's incarnation
	first    mtuProbe // what was said when counting began
	sequence uint64   // of the heartbeat that said it
	received uint64   // ordinary heartbeats since
	heardAt  time.Time
	hole     bool
}

// note takes in a heartbeat that arrived on a link.
func (f *holeFinder) note(link int, p *heartbeat.Packet, m mtuProbe, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := origin{p.Node, link}
	if m.size == 0 { // A large cluster sends no probes.
		delete(f.paths, key)
		return
	}
	x := f.paths[key]
	if x == nil || m.padded || m.size != x.first.size || p.Counter != x.counter || now.Sub(x.heardAt) > forgetAfter {
		if f.paths == nil {
			f.paths = map[origin]*path{}
		}
		f.paths[key] = &path{counter: p.Counter, first: m, sequence: p.Sequence, heardAt: now}
		return
	}
	if p.Sequence <= x.sequence || m.number < x.first.number {
		return // it was overtaken
	}
	x.received++
	x.heardAt = now
	missed, sent := m.number-x.first.number, p.Sequence-x.sequence
	x.hole = x.hole || missed >= minMissed && !byChance(missed, sent, min(x.received, sent))
}

// byChance tells whether loss that ignores packet size can explain that all probes were missed
// while so many of the ordinary heartbeats were received (Fisher's exact test). The more of those
// are lost too, as in a cut, the more probes it takes.
func byChance(missed, sent, received uint64) bool {
	all := float64(missed + sent)
	lost := all - float64(received)
	probability := 1.0
	for i := 0.0; i < float64(missed) && probability >= coincidence; i++ {
		probability *= (lost - i) / (all - i)
	}
	return probability >= coincidence
}

// list returns the black holes, by peer and link.
func (f *holeFinder) list(now time.Time) (holes []BlackHole) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for key, x := range f.paths {
		if now.Sub(x.heardAt) > forgetAfter {
			delete(f.paths, key)
		} else if x.hole {
			holes = append(holes, BlackHole{key.peer, key.link, x.first.size})
		}
	}
	slices.SortFunc(holes, func(a, b BlackHole) int { return cmp.Or(cmp.Compare(a.Peer, b.Peer), cmp.Compare(a.Link, b.Link)) })
	return holes
}
