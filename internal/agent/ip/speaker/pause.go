package speaker

import (
	"slices"
	"time"

	"linuxha/internal/driver/gate"
	"linuxha/internal/policy/vrrp"
)

// pauseInterval is the least interval in the advertisement before a pause. Backups wait for three of
// them, and then take over as after a crash.
const pauseInterval = 3 * time.Second

// Tenure is what a daemon that exits as the holder leaves to the next one.
type Tenure struct {
	Kept bool `json:"kept,omitempty"` // the addresses are still in place
	// PausedUntil is how long the backups wait for the next daemon, on the gate's clock.
	PausedUntil time.Duration `json:"paused_until,omitempty"`
}

// pause ends the election of a fit holder without a resignation, if the daemon only restarts and a
// handover could interrupt the clients: a claim takes time, only a holder can test its routes, and a
// follower may need those of the address that it follows.
// Otherwise it does nothing, and keeps nothing.
func (e *election) pause() Tenure {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := gate.Now()
	movesAtACost := func(s *speaker) bool {
		return s.config.routed || len(s.addresses.Routes()) > 0 || s.config.follows != ""
	}
	mustResign := func(s *speaker) bool {
		holds := s.router.HoldsUntil() > now && e.group.Priority(&s.router) != vrrp.Lowest
		return !holds || s.config.advert.Version == 2 // its backups accept no other interval
	}
	prefersPause := func(s *speaker) bool { return movesAtACost(s) && s.host.Restarting() }
	if !slices.ContainsFunc(e.speakers, prefersPause) || slices.ContainsFunc(e.speakers, mustResign) {
		return Tenure{}
	}
	for _, s := range e.speakers {
		for range 3 { // no later one makes up for a loss
			s.advertise(s.router.Priority, max(s.router.Interval, pauseInterval))
		}
	}
	e.speakers = nil
	return Tenure{Kept: true, PausedUntil: now + 3*pauseInterval}
}
