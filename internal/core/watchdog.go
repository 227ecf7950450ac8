package core

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// guard is this node's watchdog (SAFETY.md#watchdog). The other nodes rely on the timeout that the log
// has. So the device is armed before that is announced, and is not released or changed before the
// announcement of "none" is committed.
type guard struct {
	state    event.WatchdogState
	asked    cluster.Watchdog // what the driver was last asked to arm
	arming   bool             // the driver has not answered that yet
	retry    time.Duration    // Mono: when to try again after arming has failed
	nextFeed time.Duration    // Mono

	// declared is the timeout that this node announces, or 0 for none. told is true once a leader
	// may have received it. It then stays until it is committed, so that an earlier announcement
	// cannot be committed after a later one.
	declared time.Duration
	told     bool
}

// watchdogRetry is the pause after a watchdog could not be armed.
const watchdogRetry = 10 * time.Second

// wantedWatchdog returns the configured watchdog, or nil if the no-quorum policy keeps services
// running, which a reset would end.
func (c *Core) wantedWatchdog() *cluster.Watchdog {
	if endsAllServices(c.noQuorumPolicy()) {
		return c.state.Config.Watchdog
	}
	return nil
}

// keepWatchdog arms, feeds and releases the watchdog. The device stays armed until the daemon has
// stopped everything and exits, or the configuration has another device or none.
func (c *Core) keepWatchdog() {
	if c.over {
		return // exit has decided what becomes of the device.
	}
	g, now := &c.guard, c.now.Mono
	wanted := c.wantedWatchdog()
	isOutdated := g.state.Armed && (wanted == nil || *wanted != g.asked)
	c.declareWatchdog(isOutdated)
	if c.settled() {
		c.commitAnnouncement(c.self, c.announceWatchdog(), c.announceLease())
	}
	switch {
	case isOutdated && g.declared == 0 && c.declarationIsCommitted():
		g.state = event.WatchdogState{}
		c.out.Watchdog = event.WatchdogRelease
	case wanted != nil && g.canBeArmed(now) && c.mayFeedWatchdog():
		g.arming, g.asked = true, *wanted
		c.out.Watchdog = event.WatchdogArm
	case g.state.Armed && now >= g.nextFeed && c.mayFeedWatchdog():
		g.nextFeed = now + max(g.state.Timeout/5, 10*time.Millisecond)
		c.out.Watchdog = event.WatchdogFeed
	}
}

// canBeArmed reports whether the device is idle, and the pause after a failed attempt has passed.
func (g *guard) canBeArmed(now time.Duration) bool {
	if g.state.Armed || g.arming {
		return false
	}
	return g.state.Err == nil || now >= g.retry
}

// mayFeedWatchdog reports whether this node may restart the watchdog's countdown. Arming counts as
// feeding, because an earlier daemon of this boot may have left a countdown running.
func (c *Core) mayFeedWatchdog() bool {
	return c.holdsConfirmedLease() || c.keepsAsPair() || c.nothingRuns()
}

// mayReleaseWatchdog reports whether an exiting daemon has a watchdog on which no other node relies.
func (c *Core) mayReleaseWatchdog() bool {
	if !c.guard.state.Armed && !c.guard.arming {
		return false
	}
	if c.hasLeft() {
		return true
	}
	return c.executor != nil && c.nothingRuns()
}

// declareWatchdog chooses the timeout to announce: that of the armed device, unless it is to be released.
func (c *Core) declareWatchdog(isOutdated bool) {
	g := &c.guard
	timeout := time.Duration(0)
	if g.state.Armed && !isOutdated {
		timeout = g.state.Timeout
	}
	if g.declared == timeout {
		return
	}
	if !g.told || c.declarationIsCommitted() {
		g.declared, g.told = timeout, false
	}
}

// declarationIsCommitted reports whether the log has the timeout that this node announces.
func (c *Core) declarationIsCommitted() bool {
	return c.online() && c.state.Member(c.self.Node).WatchdogTimeout == c.guard.declared
}

// online reports whether the applied state has this incarnation as online.
func (c *Core) online() bool { return c.isRecordedAs(cluster.NodeOnline) }

// announceWatchdog returns the timeout for a lease request. Until this node is online, only its report
// announces one: a request from that time could reach the leader after the report, and undo it.
func (c *Core) announceWatchdog() time.Duration {
	if !c.online() {
		return 0
	}
	c.guard.told = true
	return c.guard.declared
}

// watchdogChanged takes the driver's answer.
func (c *Core) watchdogChanged(w event.WatchdogState) {
	c.guard.state, c.guard.arming = w, false
	c.guard.nextFeed = 0 // A feed that was scheduled by a longer timeout would come too late.
	if w.Err != nil {
		c.guard.retry = c.now.Mono + watchdogRetry
		c.trace("watchdog: %v", w.Err)
	}
}
