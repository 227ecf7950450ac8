package core

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
)

// commitAnnouncement commits the watchdog timeout and the lease that a node has announced, and reports
// whether that was necessary. The caller checks that the announcement is from the present term,
// within which announcements arrive in order.
func (c *Core) commitAnnouncement(from cluster.Incarnation, timeout, lease time.Duration) bool {
	m := c.memberOf(from)
	if m == nil || m.State != cluster.NodeOnline || lease <= 0 {
		return false
	}
	if isKnown := m.WatchdogTimeout == timeout && m.Lease >= lease; isKnown {
		return false
	}
	return c.want("watchdog/"+from.Cause(), cluster.Command{Node: &cluster.NodeChange{
		Incarnation: from, State: cluster.NodeOnline, WatchdogTimeout: timeout, Lease: lease,
	}})
}

// watchdogKnown reports whether this node can state its watchdog in a report, on which other nodes rely.
func (c *Core) watchdogKnown() bool {
	return c.wantedWatchdog() == nil || c.guard.state.Armed || c.guard.state.Err != nil
}

// timeCounts reports whether elapsed time can prove that a lost node is off (SAFETY.md#watchdog).
// The countdown begins again after any period in which it cannot.
func (c *Core) timeCounts() bool {
	if c.hasDiverged() {
		return false // A leader of the diverged lineage may be giving that node leases.
	}
	// The other member beside a sole voter needs a lease: it has no vote, or has lost the tie-breaker (T2).
	if c.soleVoter() && len(c.state.Members) == 2 {
		return true
	}
	// One of two voters needs no lease. This leader's configuration tells whether the lost node is one:
	// the node applies a change to two voters only after this leader has. It stops counting as one
	// when its log has the next change (keepsAsPair), which commits only with its acknowledgement, or
	// after its boot has ended.
	return len(c.raft.Conf().GetVoters()) > 2
}

// countdown commits that a lost node is off once its watchdog must have reset it (SAFETY.md#watchdog).
// The time runs on this leader's clock, from when it knows that the loss is committed.
func (c *Core) countdown(m *cluster.Member) {
	if !c.timeCounts() || m.WatchdogTimeout <= 0 || m.Lease <= 0 {
		return
	}
	since, known := c.lead.lostSince[m.Incarnation]
	if !known {
		c.lead.lostSince[m.Incarnation] = c.now.Boot
		return
	}
	if c.now.Boot-since < m.WatchdogWait() {
		return
	}
	state := cluster.NodeOffline // It may return in the same boot, with everything stopped.
	if c.state.LossIsFinal(m) {
		state = cluster.NodeFenced
	}
	commands := []cluster.Command{{Node: &cluster.NodeChange{
		Incarnation: m.Incarnation, State: state,
		Reason: cluster.WatchdogWaited + m.WatchdogWait().String() + " without contact",
	}}}
	if f := c.state.OpenFencing(m.Name); f != nil {
		if c.fences.Halfway(f.ID) {
			return // Only a fencing that succeeds switches its power supplies on again.
		}
		// A call that is in progress continues, and keeps the next boot out until it has ended.
		end := c.fences.Outcome(f.ID, cluster.WatchdogFirst)
		if end.Result == cluster.FencingOK && !end.Cut {
			return // That success is about to be committed.
		}
		if c.fences.CallsOneOfSeveral(f.ID) { // Waiting for a device that hangs would delay the failover.
			c.alarm(fencedKey(f.ID), m.Name, fmt.Sprintf(
				"the watchdog of %s ended its fencing during the call of the first of several devices, which may stay off: check its power supplies", m.Name))
		}
		end = cluster.FenceEnd{ID: f.ID, Target: f.Target, Result: cluster.FencingFailed, Error: cluster.WatchdogFirst, Failed: c.storable(end.Failed)}
		if f.Watchdog {
			end.Result, end.Error = cluster.FencingOK, ""
			commands = nil
		}
		c.suppressCalls(f)
		commands = append([]cluster.Command{{FenceDone: &end}}, commands...)
	}
	c.want(stateKey(m.Incarnation, state), commands...)
}

// mayOrderReset reports whether a plan may have m fenced by its watchdog.
func (c *Core) mayOrderReset(m *cluster.Member) bool {
	if m.State == cluster.NodeLost {
		return false // Its countdown already runs, and it may still return.
	}
	if m.Name == c.self.Node && c.soleVoter() {
		return false // No other node could take over and commit the fencing.
	}
	return c.state.WatchdogFences(m, cluster.FenceReboot)
}
