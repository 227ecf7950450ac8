package speaker

import (
	"slices"
	"time"

	"linuxha/internal/agent/plugin"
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
// handover would interrupt the clients: for the time of a claim, or because no other node can route.
// Otherwise it does nothing, and keeps nothing.
func (e *election) pause() Tenure {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := gate.Now()
	prefersPause := func(s *speaker) bool { return (s.config.routed || s.isLastRouter()) && s.host.Restarting() }
	mustResign := func(s *speaker) bool {
		holds := s.router.HoldsUntil() > now && e.group.Priority(&s.router) != vrrp.Lowest
		return !holds || s.config.advert.Version == 2 // its backups accept no other interval
	}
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

// isLastRouter reports whether there are other nodes, and each has failed to route as the holder.
// Such a node would accept the addresses, because only a holder can repeat that test.
func (s *speaker) isLastRouter() bool {
	state, _ := s.host.Daemon.State()
	peers := slices.DeleteFunc(plugin.Members(s.host.Daemon), func(m plugin.Member) bool { return !m.Heard })
	canRoute := func(peer plugin.Member) bool {
		m := state.Member(peer.Name)
		return m == nil || m.Claim(s.config.Resource).RouteFailure == ""
	}
	return len(peers) > 0 && !slices.ContainsFunc(peers, canRoute)
}
