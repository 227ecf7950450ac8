package core

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// guard is this node's watchdog. What others count on is committed: it is armed
// before that, and not released or changed before others have agreed not to count
// on it any more.
type guard struct {
	state    event.WatchdogState
	asked    cluster.Watchdog // what the driver was last asked to arm
	arming   bool             // and has not answered yet
	retry    time.Duration    // Mono: when to try again to arm what could not be
	nextFeed time.Duration    // Mono
	// declared is the time-out that this node tells others, 0 for none; told, that it
	// may have reached somebody. Then it stays until it is committed, so that no
	// earlier word can be committed after a later one.
	declared time.Duration
	told     bool
}

// watchdogRetry is how long a watchdog that cannot be armed is left alone.
const watchdogRetry = 10 * time.Second

// wantedWatchdog returns the configured watchdog if the policy has a use for it:
// others than stop and fence keep what runs, and a reset would end it.
func (c *Core) wantedWatchdog() *cluster.Watchdog {
	if policy := c.noQuorumPolicy(); policy == "stop" || policy == "fence" {
		return c.state.Config.Watchdog
	}
	return nil
}

// keepWatchdog arms the watchdog that is wanted, and feeds it, only in contact or
// with everything stopped: arming begins the countdown anew, and the one that a former
// daemon of this boot began goes on. It stays armed until the daemon has stopped everything
// and ends, or the configuration wants another or none.
func (c *Core) keepWatchdog() {
	if c.over {
		return // the end has said what becomes of it
	}
	g := &c.guard
	now := c.now.Mono
	wanted := c.wantedWatchdog()
	stale := g.state.Armed && (wanted == nil || *wanted != g.asked)
	c.declareWatchdog(stale)
	if c.lead.active && c.settled() {
		c.countOn(c.self, c.tellWatchdog(), c.announceLease())
	}
	earned := c.lease.everHeld && c.holdsLease() || c.keepsAsPair()
	switch {
	case stale && g.declared == 0 && c.declaredAgreed():
		g.state = event.WatchdogState{}
		c.out.Watchdog = event.WatchdogRelease
		return
	case wanted != nil && !g.state.Armed && !g.arming && (g.state.Err == nil || now >= g.retry) && (earned || c.nothingRuns()):
		g.arming, g.asked = true, *wanted
		c.out.Watchdog = event.WatchdogArm
		return
	}
	if g.state.Armed && now >= g.nextFeed && (earned || c.nothingRuns()) {
		g.nextFeed = now + max(g.state.Timeout/5, 10*time.Millisecond)
		c.out.Watchdog = event.WatchdogFeed
	}
}

// declareWatchdog chooses what others are told: what is armed, unless it is to be
// released.
func (c *Core) declareWatchdog(stale bool) {
	g := &c.guard
	should := time.Duration(0)
	if g.state.Armed && !stale {
		should = g.state.Timeout
	}
	if g.declared != should && (!g.told || c.declaredAgreed()) {
		g.declared, g.told = should, false
	}
}

// declaredAgreed tells whether what was declared is what others count on.
func (c *Core) declaredAgreed() bool {
	return c.online() && c.state.Member(c.self.Node).WatchdogTimeout == c.guard.declared
}

// online tells whether this node is online, as far as it knows. Until then it says
// nothing of its watchdog but in its report: what it asks for while it catches up may
// reach the leader after that report is committed, and would take it back.
func (c *Core) online() bool { return c.isHeldFor(cluster.NodeOnline) }

// tellWatchdog returns what others are told; 0 until this node is online.
func (c *Core) tellWatchdog() time.Duration {
	if !c.online() {
		return 0
	}
	c.guard.told = true
	return c.guard.declared
}

// watchdogChanged takes what the driver did.
func (c *Core) watchdogChanged(w event.WatchdogState) {
	c.guard.state, c.guard.arming = w, false
	c.guard.nextFeed = 0 // What was due by a longer time-out would come too late.
	if w.Err != nil {
		c.guard.retry = c.now.Mono + watchdogRetry
		c.trace("watchdog: %v", w.Err)
	}
}
