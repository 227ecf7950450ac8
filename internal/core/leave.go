package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

const (
	// leaveAlone is the least time that a leaving node waits for a leader.
	leaveAlone = 5 * time.Second
	// leavePatience is after how long an administrator is told what keeps a node
	// from leaving.
	leavePatience = 3 * time.Second
	// allAsked is how far apart the daemons of a cluster may be told to stop, for that to
	// be a stop of the whole cluster.
	allAsked = 2 * time.Second
	// stopShown is for how long at least a daemon shows that the whole cluster has stopped.
	stopShown = 500 * time.Millisecond
	// restartDelay is the longest that a restart waits for the fencing of the other of two voters.
	// It is below the 90 s that systemd gives a reload.
	restartDelay = 80 * time.Second
)

// leaving is this node's own orderly stop.
type leaving struct {
	asked   bool
	restart bool
	at      time.Duration
	led     time.Duration // when a leader was last heard
	alone   bool          // none is: it stops what it runs by itself
	unled   bool          // no leader knows of the stateless resources that it stops
	stopped time.Duration // since when this node knows that the whole cluster has stopped
	left    uint64        // index by which it is committed that this node has detached
	look    time.Duration // when to look again what keeps it
	told    string        // what the log was told of that
	delayed time.Duration // since when a restart waits, before it counts as asked; 0: none does
}

// shutsDown reports whether this daemon was asked to stop its services and exit, as opposed to a restart.
func (c *Core) shutsDown() bool { return c.leave.asked && !c.leave.restart }

// stopping begins a shutdown or a restart. A restart informs the other nodes and exits at once, while
// the services keep running. An administrator can therefore turn a shutdown that hangs into a restart.
func (c *Core) stopping(e event.Stopping) {
	turnsIntoRestart := c.shutsDown() && e.Restart
	if c.leave.asked && !turnsIntoRestart {
		return
	}
	if e.Restart && c.delaysRestart() {
		return
	}
	c.leave = leaving{asked: true, restart: e.Restart, at: c.now.Mono, led: c.now.Mono}
	for _, name := range c.appendPeers(nil) {
		c.send(name, event.Message{Leave: &event.Leave{Restart: e.Restart}})
	}
	if c.disk.first() {
		c.exit(event.Exit{Reason: "stopped before it took part"})
	}
	if e.Restart || c.over {
		return // keepLeaving ends it
	}
	if !c.takesPart() && !c.leftWithStateless() {
		c.exit(event.Exit{Reason: "stopped"})
	}
}

// takesPart tells whether a leader would stop this node's resources and let it go.
func (c *Core) takesPart() bool {
	m := c.state.Member(c.self.Node)
	return m != nil && m.IsUp()
}

// isStaying reports whether a member is up, and is not leaving.
func isStaying(m *cluster.Member) bool {
	return m.State == cluster.NodeOnline || m.State == cluster.NodeJoining
}

// leftWithStateless tells whether this node has to stop stateless resources that no leader knows of.
func (c *Core) leftWithStateless() bool {
	return !c.takesPart() && !c.detached() && c.executor.RunsStateless()
}

// delaysRestart holds a restart back while this node is about to fence the other of two voters.
// A new daemon goes last, so the peer would win the race meanwhile. It also waits while the
// node relies on the tie-breaker, or the next daemon could not keep a gate open.
func (c *Core) delaysRestart() bool {
	l := &c.leave
	if l.asked {
		return false
	}
	hasUnsentResults := l.delayed > 0 && len(c.executor.Results()) > 0 // They would end with this daemon.
	mustWait := c.races() || c.reliesOnTiebreaker() || c.restartClosesGate() || hasUnsentResults
	if !mustWait {
		return false
	}
	if l.delayed == 0 {
		l.delayed = c.now.Mono
		c.trace("the restart waits until the lost peer is fenced or back, and state disks work, for at most %v", restartDelay)
	}
	return c.now.Mono-l.delayed < restartDelay
}

// keepLeaving advances a restart or a shutdown. A restarting leader hands over first. A node that shuts
// down learns from the log when it may exit, and stops its services itself if it finds no leader.
func (c *Core) keepLeaving() {
	l := &c.leave
	if l.delayed > 0 {
		c.stopping(event.Stopping{Restart: true})
	}
	staysUnled := l.unled && !c.takesPart()
	l.unled = l.asked && (c.leftWithStateless() || staysUnled)
	switch {
	case !l.asked, c.state.HasStopped(): // keepStopped ends it
	case c.hasLeft() && c.detached():
		// The next daemon has to find that on the disk, or it would stop the services.
		if commit, _ := c.raft.Synced(); commit >= l.left {
			c.end("left the cluster; unmanaged resources and those in maintenance keep running")
		}
	case l.restart:
		if c.raft.Leads() && c.lead.active && c.now.Mono-l.at < c.detector.Times().Dead && c.nodeCanLead(nil) {
			return
		}
		c.exit(event.Exit{Reason: "restarting; services keep running"})
	case c.hasLeaderThatPlans() && !l.unled:
		l.led = c.now.Mono
		if l.alone {
			l.alone = false
			c.restrain()
		}
		c.sayWhatStays()
	case c.now.Mono-l.led < max(leaveAlone, 5*c.detector.Times().Dead) && !l.unled:
	case !l.alone:
		l.alone = true
		c.trace("no leader is reachable: this node stops its services by itself")
		c.restrain()
		c.takeExecutor()
	case !c.executor.Idle():
	case c.nothingRuns():
		c.exit(event.Exit{Reason: "stopped all services, but could not notify a leader"})
	default: // Only a leader could say what to look for. The watchdog stays armed.
		c.exit(event.Exit{Reason: "stopped what is known here; more may still be running, because the records of this boot were lost or a migration to this node is unconfirmed"})
	}
}

// hasLeaderThatPlans reports whether a leader, which may be this node, could stop this node's services.
func (c *Core) hasLeaderThatPlans() bool {
	if !c.lead.active && !c.followsLeader() {
		return false
	}
	return !c.hasDiverged() && !c.disksBlockCommits()
}

// sayWhatStays tells this node's own log, too, why its daemon does not end where nodes cannot
// detach.
func (c *Core) sayWhatStays() {
	l := &c.leave
	if c.state.FormatInUse() >= cluster.FormatDetach || c.now.Mono-l.at < leavePatience || c.now.Mono < l.look {
		return
	}
	l.look = c.now.Mono + leavePatience
	alone := c.state.LeftAlone(c.self.Node, c.now.Wall)
	if why := alone.Why(); why != l.told {
		l.told = why
		if why != "" {
			c.trace("%s; %s", why, alone.Remedy())
		}
	}
}

// followOwnMember exits or resets the host if the applied state demands that of this node.
func (c *Core) followOwnMember() {
	m := c.state.Member(c.self.Node)
	if m == nil {
		// The next daemon has to find the removal on the disk, or it would start the stateless resources.
		mayForget := c.state.Agreed().HasStateless() && c.raft.Settled() < c.state.Index && c.disk.failed == nil
		if c.hasAppliedRemoval() && !c.executor.RunsStateless() && !mayForget { // otherwise keepStateless comes back
			c.exit(event.Exit{Code: 1, Reason: fmt.Sprintf("%s was removed from the cluster", c.self.Node)})
		}
		return
	}
	if m.State == cluster.NodeFenced && m.Incarnation.Boot == c.self.Boot {
		// This node's resources may be running elsewhere, so only another boot can take part again.
		c.exit(event.Exit{Code: 1, Reset: true, FalseReport: c.state.SurvivedFencing(m),
			Reason: fmt.Sprintf("the cluster considers this boot of %s to be off (%s)", c.self.Node, m.Reason)})
		return
	}
	if c.state.MustReset(m) && m.Incarnation.Boot == c.self.Boot {
		reason := fmt.Sprintf("no fence device resets %s, so it does that itself (%s)", c.self.Node, m.Reason)
		if cluster.MustBoot(m) {
			reason = fmt.Sprintf("a volume was revoked from %s, so it resets itself (%s)", c.self.Node, m.Reason)
		}
		c.exit(event.Exit{Code: 1, Reset: true, Reason: reason})
		return
	}
	switch {
	case !c.leave.asked || !c.hasLeft() || c.state.HasStopped():
	case m.Detached:
		c.leave.left = cmp.Or(c.leave.left, c.state.Index) // keepLeaving ends it
	case c.leftWithStateless(): // keepLeaving stops them
	default:
		c.end("left the cluster")
	}
}

// end ends the daemon of a node that has left.
func (c *Core) end(reason string) {
	if c.soleVoter() && len(c.state.Members) > 1 {
		reason += ": only this node knows its newest state, so start it first (to stop all nodes: ha cluster stop)"
	}
	c.exit(event.Exit{Reason: reason})
}

// detached reports whether this boot has left the cluster with services running, and has had no lease
// since. No other node expects it to stop them, or its watchdog to reset it (SAFETY.md#detaching).
func (c *Core) detached() bool {
	m := c.memberOfThisBoot()
	if m == nil || !m.Detached {
		return false
	}
	return m.Incarnation == c.self || !c.lease.everHeld
}

// hasLeft reports whether it is committed that this node has stopped everything, or has detached. No
// other node relies on its watchdog then, even if a probe is still running here.
func (c *Core) hasLeft() bool { return c.isRecordedAs(cluster.NodeOffline) }

// isRecordedAs reports whether the applied state has this incarnation in the given state.
func (c *Core) isRecordedAs(state cluster.NodeState) bool {
	m := c.memberOfThisDaemon()
	return m != nil && m.State == state
}

// keepStopped ends this daemon when the whole cluster has stopped. It waits until its own disk has that
// entry, and for a limited time until the disks of all reachable nodes have it.
func (c *Core) keepStopped() {
	commit, _ := c.raft.Synced()
	stopIsOnDisk := c.state.HasStopped() && commit >= c.state.Stop.Done
	if c.over || !stopIsOnDisk || c.memberOfThisDaemon() == nil {
		c.leave.stopped = 0
		return
	}
	if c.leave.stopped == 0 {
		c.leave.stopped = c.now.Mono
	}
	behind := func(name string) bool {
		v := c.peer(name)
		return v.Reachable && v.Packet.Commit < c.state.Stop.Done
	}
	dead, waited := c.detector.Times().Dead, c.now.Mono-c.leave.stopped
	allHaveIt := waited > max(dead, stopShown) && !slices.ContainsFunc(c.appendPeers(nil), behind)
	if allHaveIt || waited > max(10*dead, leaveAlone) {
		c.exit(event.Exit{Reason: "the whole cluster has stopped"})
	}
}
