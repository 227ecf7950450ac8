package core

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
)

// countOn commits what a node says of its watchdog and lease. The caller makes sure that it
// was said to the leader of this term: within one, words come in order. It tells
// whether there is something to commit.
func (c *Core) countOn(from cluster.Incarnation, timeout, lease time.Duration) bool {
	m := c.state.Member(from.Node)
	if m == nil || m.Incarnation != from || m.State != cluster.NodeOnline || m.WatchdogTimeout == timeout && m.Lease >= lease || lease <= 0 {
		return false
	}
	return c.want("watchdog/"+from.Cause(), cluster.Command{Node: &cluster.NodeChange{
		Incarnation: from, State: cluster.NodeOnline, WatchdogTimeout: timeout, Lease: lease,
	}})
}

// watchdogKnown tells whether a report can say what the watchdog is: others count
// on it.
func (c *Core) watchdogKnown() bool {
	return c.wantedWatchdog() == nil || c.guard.state.Armed || c.guard.state.Err != nil
}

// timeCounts tells whether a lost node, heard or not, has to stop for time alone: of a
// pair none has to, and another history may have given it contact. When neither is so any
// more, time counts anew. That the voters applied here tell whether a lost node is one of
// two: it is from when it knows that change to be committed, which this leader has applied
// before; until it has the next one in its log (keepsAsPair), which is committed with its
// answer only, or after its boot has ended.
//
// The other member of a sole voter has to stop too: either it has no vote, or it has lost the
// tie-breaker (T2).
func (c *Core) timeCounts() bool {
	return (len(c.raft.Conf().GetVoters()) > 2 || c.soleVoter() && len(c.state.Members) == 2) && !c.frozen()
}

// countdown waits for what a lost node's watchdog must have done by then (SAFETY.md 8):
// counted from when this leader knows the loss to be committed, on its own clock.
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
	state := cluster.NodeOffline // it may come back in the same boot: everything is stopped there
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
		// A call that is under way goes on, and keeps the next boot out until it has ended.
		end := c.fences.Outcome(f.ID, cluster.WatchdogFirst)
		if end.Result == cluster.FencingOK && !end.Cut {
			return // that is about to be committed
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
		c.lead.wishes[fencedKey(f.ID)] = wish{until: c.now.Mono + c.detector.Times().Dead} // nothing is called for it any more
		commands = append([]cluster.Command{{FenceDone: &end}}, commands...)
	}
	c.want(lifeKey(m.Incarnation, state), commands...)
}

// mayOrderReset tells whether a plan may have m fenced by its watchdog. A lost node needs no
// order, and may yet return. A sole voter has nobody who could give it one.
func (c *Core) mayOrderReset(m *cluster.Member) bool {
	return c.state.WatchdogFences(m, cluster.FenceReboot) && m.State != cluster.NodeLost && (m.Name != c.self.Node || !c.soleVoter())
}
