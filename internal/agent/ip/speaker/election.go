package speaker

import (
	"bytes"
	"cmp"
	"slices"
	"sync"
	"time"

	"linuxha/internal/driver/clock"
	"linuxha/internal/driver/gate"
	"linuxha/internal/policy/vrrp"
)

const (
	// healthPoll is the longest time between two looks at the service's health.
	healthPoll = 100 * time.Millisecond
	// handoverMargin is added to the longest wait of a backup that has heard a resignation.
	handoverMargin = 100 * time.Millisecond
	// maxHandover bounds how long an exiting daemon waits for a successor.
	maxHandover = 2 * time.Second
)

// election drives one sync group, or one speaker without a group. Its turns never wait for the
// kernel's network configuration, which can take longer than an interval.
type election struct {
	mu       sync.Mutex // also guards the speakers' fields that say so
	group    vrrp.Group
	speakers []*speaker
	leaving  bool
}

// update makes a change, and takes a turn.
func (e *election) update(change func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	change()
	e.turn()
}

// review takes a turn.
func (e *election) review() { e.update(func() {}) }

func (e *election) turn() {
	if len(e.speakers) == 0 {
		return
	}
	fitness, noLink := vrrp.Fit, false
	for _, s := range e.speakers {
		fitness, noLink = min(fitness, s.assess()), noLink || s.problem != nil
	}
	e.restrainPreemption()
	if e.leaving {
		fitness = vrrp.Unfit
	}
	// Read the clock first: after a stall, packets that arrived in time must not look late.
	now := gate.Now()
	for _, s := range e.speakers {
		s.listen()
	}
	sends := e.group.Step(now, fitness)
	for _, s := range e.speakers {
		s.setGate() // a resignation must find it closed
	}
	for _, s := range e.speakers {
		s.send(sends)
	}
	now = gate.Now()
	e.group.Sent(now)
	for _, s := range e.speakers {
		s.setGate()
		s.publish(e.group.State(), fitness, noLink)
	}
	e.speakers[0].timer.Set(clock.Mono() + min(e.group.Next()-now, healthPoll))
}

// restrainPreemption keeps a healthy holder from losing the addresses to a link that may be dead. It
// applies to the whole group, because the speaker on that link may not hear the holder.
func (e *election) restrainPreemption() {
	if !slices.ContainsFunc(e.speakers, func(s *speaker) bool { return s.suspectLink }) {
		return
	}
	for _, s := range e.speakers {
		s.router.Preempt = false
	}
}

// join adds a speaker. One that is holding has kept its addresses through a restart of the daemon.
func (e *election) join(s *speaker, holding bool) {
	e.update(func() {
		at, _ := slices.BinarySearchFunc(e.speakers, s, func(a, b *speaker) int {
			return cmp.Or(cmp.Compare(a.config.advert.ID, b.config.advert.ID),
				bytes.Compare(a.config.primary.AsSlice(), b.config.primary.AsSlice()))
		})
		e.speakers = slices.Insert(e.speakers, at, s)
		e.group.Insert(gate.Now(), at, &s.router)
		if holding {
			e.group.Resume(gate.Now())
		}
	})
}

// quit removes a speaker, which resigns if it is the master.
func (e *election) quit(s *speaker) {
	e.update(func() {
		sends := e.group.Remove(gate.Now(), &s.router)
		s.setGate()
		s.send(sends)
		e.speakers = slices.DeleteFunc(e.speakers, func(other *speaker) bool { return other == s })
	})
}

// handOver resigns for a daemon that exits, and reports whether this host must keep the addresses
// because no other takes them. The keepers have ended, so the addresses are still in place.
func (e *election) handOver() (keep bool) {
	var patience time.Duration
	holding, alone := false, true
	e.update(func() {
		e.leaving = true
		for _, s := range e.speakers {
			holding = holding || s.guarded && s.router.HoldsUntil() > gate.Now()
			alone = alone && !s.config.foreign && s.reachable() == 0
			patience = max(patience, s.router.Interval+handoverMargin)
		}
		for _, s := range e.speakers {
			s.guarded = s.guarded && !(holding && alone) // no successor is expected, so clients need not wait
		}
	})
	for end := gate.Now() + min(patience, maxHandover); holding; time.Sleep(time.Millisecond) {
		late := gate.Now() > end
		e.review()
		if e.hasRival() {
			return false
		}
		if late {
			return alone || patience <= maxHandover
		}
	}
	return false
}

func (e *election) hasRival() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.speakers, func(s *speaker) bool { return s.router.HasRival(gate.Now()) })
}
