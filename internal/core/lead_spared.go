package core

import (
	"fmt"

	"linuxha/internal/cluster"
	"linuxha/internal/core/heartbeat"
)

// This file has the open fencings for which no device is called, and how they end.

// spares reports whether no device may be called for f just now.
func (c *Core) spares(f *cluster.Fencing) bool {
	if c.hasDiverged() && f.Requested == "" {
		return true // Beside a diverged lineage, only an administrator fences.
	}
	restoresPower := f.Device != ""
	if restoresPower && c.pointless(f) {
		return true // The node is up again, and a later fencing may be switching its supplies off in turn.
	}
	return c.superseded(f) || c.costsQuorum(f)
}

// costsQuorum reports whether a call for f would take away this leader, or a voter that is back and
// that its majority needs. The leader hands over when it can. The voter's fencing ends without a
// call, as soon as no call of a former leader can be in progress.
func (c *Core) costsQuorum(f *cluster.Fencing) bool {
	m := c.state.Member(f.Target.Node)
	if f.Action == cluster.FenceOn || m == nil {
		return false
	}
	if m.Name == c.self.Node {
		return true
	}
	staysUnfenced := func(id uint64) bool {
		if id == c.identity.RaftID {
			return true
		}
		node := c.nodeOf(id)
		return c.peer(node).Reachable && c.state.OpenFencing(node) == nil
	}
	return c.isBack(m, f) && c.raft.IsVoter(m.RaftID) && !c.raft.HasQuorum(staysUnfenced)
}

// isBack reports whether the target of an open fencing has rebooted, or is about to be readmitted.
func (c *Core) isBack(m *cluster.Member, f *cluster.Fencing) bool {
	v := c.peer(m.Name)
	if hasRebooted(m.Incarnation, v) {
		return true
	}
	if c.fences.Halfway(f.ID) {
		return false // Only a fencing that succeeds switches its power supplies on again.
	}
	// A node learns of an inherited fencing from this leader's log, and needs time to yield.
	willYield := v.Reachable && c.state.MayBeReadmitted(m) && c.mayBeCalled(f)
	return willYield || c.returns(m, v)
}

// hasRebooted tells whether a node is reachable in a later boot than that of an incarnation.
func hasRebooted(i cluster.Incarnation, v heartbeat.View) bool {
	return v.Reachable && v.Packet.Counter > i.Counter && v.Packet.Boot != i.Boot
}

// pointless reports whether f would switch on or unfence a node that has changed its state since, or is to be fenced.
func (c *Core) pointless(f *cluster.Fencing) bool {
	if f.Action != cluster.FenceOn {
		return false
	}
	fitting := cluster.NodeOnline
	if f.Device != "" {
		fitting = cluster.NodeFenced
	}
	m := c.state.Member(f.Target.Node)
	return m == nil || !m.Incarnation.Same(f.Target) || m.State != fitting || c.state.OpenFencing(m.Name) != nil
}

// superseded tells whether f would unfence an earlier incarnation of a node that is up. The new one
// needs a call of its own, so this one would only delay it.
func (c *Core) superseded(f *cluster.Fencing) bool {
	isUnfencing := f.Action == cluster.FenceOn && f.Device == ""
	m := c.state.Member(f.Target.Node)
	if !isUnfencing || m == nil || !isStaying(m) {
		return false
	}
	isOfEarlierDaemon := m.Name == c.self.Node && c.self != f.Target
	return isOfEarlierDaemon || c.newestOf(m).Counter > f.Target.Counter || c.pointless(f)
}

// endPointless ends the pointless fencings, after any call in progress. While a former leader's call may
// be in progress, a superseded unfencing is replaced in one entry, so that a storage fencing still finds
// an open one to wait for.
func (c *Core) endPointless() {
	for i := range c.state.Fencings {
		f := &c.state.Fencings[i]
		if !f.Open() || !c.pointless(f) {
			continue
		}
		end := cluster.Command{FenceDone: &cluster.FenceEnd{
			ID: f.ID, Target: f.Target, Result: cluster.FencingFailed, Error: "the node is in another state now",
		}}
		switch busy, _ := c.fences.Busy(f.ID); {
		case busy:
		case !c.mayBeCalled(f):
			c.want(fencedKey(f.ID), end)
		case c.superseded(f):
			// With nothing proposed before it, the new one cannot be refused.
			last, _ := c.raft.Last()
			if m := c.state.Member(f.Target.Node); m.State == cluster.NodeOnline && c.raft.Applied() == last && len(c.lead.batch) == 0 {
				end.FenceDone.Result, end.FenceDone.Error = cluster.FencingAbandoned, "replaced by the unfencing of the new incarnation"
				c.want(fencedKey(f.ID), end, cluster.Command{Fence: &cluster.FenceBegin{
					Target: m.Incarnation, Action: f.Action, Reason: f.Reason, Caller: c.self.Node,
				}})
			}
		}
	}
}

// endNeedless ends a fencing whose target has rebooted, or has returned. A call that may still
// be under way is waited for first, so that it cannot hit the node once that is admitted
// (SAFETY.md#late-calls). A fencing that has its result ends with that.
func (c *Core) endNeedless(f *cluster.Fencing, why string) {
	busy, ever := c.fences.Busy(f.ID)
	if busy || c.fences.HasEnded(f.ID) || !c.settled() {
		return
	}
	if f.Watchdog && !ever { // Such a target does not return, so it has rebooted.
		c.want(fencedKey(f.ID), cluster.Command{FenceDone: &cluster.FenceEnd{ID: f.ID, Target: f.Target, Result: cluster.FencingOK}})
		return
	}
	result := cluster.FencingAbandoned
	if ever || f.Caller != c.self.Node || c.fencingOlder(f) {
		result = cluster.FencingFailed
	}
	if !ever && result == cluster.FencingFailed && c.mayBeCalled(f) {
		return
	}
	if !ever && result == cluster.FencingFailed && c.steps(f) > 1 {
		c.alarm(fencedKey(f.ID), f.Target.Node, fmt.Sprintf(
			"a former leader began to fence %s with several devices, and may have left one of them off: check its power supplies", f.Target.Node))
	}
	outcome := c.fences.Outcome(f.ID, why)
	c.want(fencedKey(f.ID), cluster.Command{FenceDone: &cluster.FenceEnd{
		ID: f.ID, Target: f.Target, Result: result, Error: outcome.Error, Failed: c.storable(outcome.Failed),
	}})
}
