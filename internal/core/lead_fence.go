package core

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/revocation"
)

// beginFencing returns the command that begins the fencing of a member that is lost, or about to be. It
// returns nil if none may or can begin.
func (c *Core) beginFencing(m *cluster.Member, reason string) *cluster.FenceBegin {
	action := c.fenceAction()
	if c.hasDiverged() || !c.state.Agreed().Fencing || c.state.OpenFencing(m.Name) != nil || !c.fences.MayBegin(c.now.Mono, m.Name, action) {
		return nil
	}
	if len(fencing.Routes(c.state, m.Name, action)) == 0 || c.tooMany(m.Name) {
		return nil
	}
	return &cluster.FenceBegin{Target: m.Incarnation, Action: action, Reason: reason, Caller: c.self.Node}
}

// routes returns the ways of carrying a fencing out.
func (c *Core) routes(f *cluster.Fencing) []fencing.Route { return fencing.RoutesOf(c.state, f) }

// tooMany reports whether the fencing of one more node would exceed fencing_max_nodes. By default that is
// a minority, but at least one, until the membership has shrunk. A bug or a common cause must not
// fence the whole cluster, so beyond the limit the leader waits and raises an alarm.
func (c *Core) tooMany(node string) bool {
	if m := c.state.Member(node); m != nil && c.state.CountsAsFenced(m) {
		return false // It is counted already.
	}
	limit := c.state.FenceLimit()
	if c.fencingsUnderWay() < limit {
		c.lead.limited = 0
		delete(c.lead.alarmed, "too many fencings")
		return false
	}
	if c.lead.limited == 0 {
		c.lead.limited = c.now.Mono
	}
	if c.now.Mono-c.lead.limited < c.firstGrace() {
		return true // the membership is about to get smaller
	}
	c.alarm("too many fencings", node, fmt.Sprintf(
		"%s is not fenced: at most %d nodes are fenced before the membership shrinks (fencing_max_nodes); look for a common cause, or fence it yourself: ha fence %s", node, limit, node))
	return true
}

// fencingsUnderWay counts the nodes that count as fenced, or whose fencing is about to be committed.
func (c *Core) fencingsUnderWay() int {
	count := 0
	for i := range c.state.Members {
		m := &c.state.Members[i]
		lost, fence := c.lead.pending[stateKey(m.Incarnation, cluster.NodeLost)], c.lead.pending["fence/"+m.Name]
		losesVolume := slices.ContainsFunc(m.Gates, func(g cluster.Gate) bool { return g.Volume && c.isPending(revokeKey(m.Name, g.Resource)) })
		if c.state.CountsAsFenced(m) || lost.entry != 0 || fence.entry != 0 || losesVolume {
			count++
		}
	}
	return count
}

// fenceAction is what a lost node is fenced with.
func (c *Core) fenceAction() cluster.FencingAction {
	return fencing.Action(c.state)
}

// leadFencing begins the fencings that are due, carries out the open ones, and commits their results.
func (c *Core) leadFencing() {
	for i := range c.state.Members {
		c.reviewFencingOf(&c.state.Members[i])
	}
	for _, t := range c.fences.Review(c.now.Mono, c.state, c.routes, c.headStart) {
		c.trace("%s", t)
	}
	c.endPointless()
	for _, id := range c.fences.Due(c.now.Mono, c.callers) {
		c.callWhenConfirmed(id)
	}
	c.keepOrders()
	for _, end := range c.fences.Ended() {
		c.commitFenceEnd(end)
	}
	c.learnDevices()
}

// reviewFencingOf begins a member's fencing if that is due, or raises an alarm if nothing can fence it.
func (c *Core) reviewFencingOf(m *cluster.Member) {
	mayStillRun := m.State == cluster.NodeLost || fencing.Escalates(c.state, m)
	if !mayStillRun || m.Name == c.self.Node {
		return
	}
	if c.state.OpenFencing(m.Name) != nil || !c.mustFence(m) {
		return
	}
	if begin := c.beginFencing(m, m.Reason); begin != nil {
		c.want("fence/"+m.Name, cluster.Command{Fence: begin})
	}
	if !fencing.CanConfirmOff(c.state, m) && c.servicesWaitFor(m) {
		c.alarm("unfenceable/"+m.Incarnation.Cause(), m.Name, fmt.Sprintf(
			"%s is lost and no device can fence it, so its services are not recovered; verify that it is off, then run: ha fence confirm %s", m.Name, m.Name))
	}
}

// callWhenConfirmed makes the next call of a fencing once a majority has confirmed that this node still
// leads (SAFETY.md#proof-of-off).
func (c *Core) callWhenConfirmed(id uint64) {
	hold := func() { c.fences.Hold(id, c.now.Mono+c.detector.Times().Interval) }
	if f := c.fencingByID(id); f != nil && c.spares(f) {
		hold()
		return
	}
	c.confirmThen(func() {
		// The fencing may have ended meanwhile, or this leader may have proposed its end. The node's
		// next boot can be admitted as soon as that is committed, and a call must not hit it.
		f := c.fencingByID(id)
		if !isOpen(f) || c.ending(id) {
			return
		}
		if c.spares(f) || c.reportBackfire(f) {
			hold()
			return
		}
		if call := c.fences.Call(id); call != nil {
			c.callDevice(*call)
		}
	})
}

func isOpen(f *cluster.Fencing) bool { return f != nil && f.Open() }

// commitFenceEnd proposes the result of a fencing, and lets the transition continue after a success.
func (c *Core) commitFenceEnd(end cluster.FenceEnd) {
	f := c.fencingByID(end.ID)
	if f == nil {
		return
	}
	if revocation.Precedes(c.state, end) && !c.hasDiverged() {
		return
	}
	if f.Action == cluster.FenceOn && c.mayBeCalled(f) {
		// The extra attempt stands for the former leader's call, and tells the next leader to wait too.
		end.Attempts = max(end.Attempts, c.steps(f)) + 1
	}
	if f.Action != cluster.FenceOn && end.Result == cluster.FencingOK && f.Caller != c.self.Node {
		end.Caller = cmp.Or(end.Caller, c.self.Node) // So far the history names the former leader.
	}
	end.Failed = c.storable(end.Failed)
	commands := []cluster.Command{{FenceDone: &end}}
	if back := c.powerBack(f, &end); back != nil {
		commands = append(commands, cluster.Command{Fence: back})
	}
	if !c.want(fencedKey(end.ID), commands...) {
		return
	}
	c.trace("fencing %d of %s: %s %s", end.ID, end.Target.Node, end.Result, end.Error)
	if end.Result != cluster.FencingOK {
		c.fences.Failed(c.now.Mono, end.Target.Node, f.Action)
		return
	}
	c.fences.Succeeded(end.Target.Node, f.Action)
	if endsBoot(f, &end) && !c.hasDiverged() {
		c.engine.Fenced(c.now, end.Target)
	}
}

// servicesWaitFor reports whether a lost member holds a service that moves only once it is known to be off.
func (c *Core) servicesWaitFor(m *cluster.Member) bool {
	return slices.ContainsFunc(c.state.Grants, func(g cluster.Grant) bool {
		return cluster.GrantNeedsFencing(c.state, &g, m.Name) && !c.state.Bypasses(m, g.Resource)
	})
}

// reportBackfire raises the alarm about a device that resets this node instead of its target. After
// each boot this node would inherit the fencing, and call the device again.
func (c *Core) reportBackfire(f *cluster.Fencing) bool {
	if target := c.peer(f.Target.Node); !target.Reachable || target.Packet.Boot != f.Target.Boot {
		return false
	}
	alarm := c.state.Backfired(f, c.fences.Relies(f.ID), c.self.Node)
	if alarm == nil {
		return false
	}
	c.want("backfire/"+alarm.Resource, cluster.Command{Event: alarm})
	return true
}

// storable returns the failed devices of a fencing, if the format in use has a place for them.
func (c *Core) storable(failed []cluster.FailedDevice) []cluster.FailedDevice {
	if c.state.FormatInUse() < cluster.FormatFailedDevices || len(failed) == 0 {
		return nil
	}
	return failed
}

// fencedKey is the key of the proposal that ends a fencing.
func fencedKey(id uint64) string { return "fenced/" + strconv.FormatUint(id, 10) }

// ending tells whether the end of a fencing is on its way into the log.
func (c *Core) ending(id uint64) bool {
	return c.isPending(fencedKey(id))
}

// suppressCalls keeps devices from being called for a fencing whose end is being proposed.
func (c *Core) suppressCalls(f *cluster.Fencing) {
	c.lead.pending[fencedKey(f.ID)] = pending{until: c.now.Mono + c.detector.Times().Dead}
}

// callDevice has a device called, by this node or by another.
func (c *Core) callDevice(call event.FenceCall) {
	if !call.Asks() {
		c.trace("calls %s to %s %s, attempt %d %s", call.Device, call.Action, call.Target.Node, call.Attempt, call.Caller)
	}
	if call.Caller == "" {
		c.out.Fences = append(c.out.Fences, call)
		return
	}
	c.orderCall(call)
}

// powerBack is what follows a reboot by several devices: they were all switched
// off, which is what recovery waits for, and are switched on again.
func (c *Core) powerBack(f *cluster.Fencing, end *cluster.FenceEnd) *cluster.FenceBegin {
	if f.Action != cluster.FenceReboot || end.Result != cluster.FencingOK {
		return nil
	}
	for _, r := range c.routes(f) {
		if r.PowerBack != "" && r.Uses(end.Device) {
			return &cluster.FenceBegin{Target: f.Target, Action: cluster.FenceOn, Device: r.PowerBack, Reason: "after the fencing by " + r.PowerBack, Caller: c.self.Node}
		}
	}
	return nil
}

// mustFence reports whether a lost member has to be fenced now. That is not the case while it is a
// suspect, has returned, has rebooted, or asks to rejoin.
func (c *Core) mustFence(m *cluster.Member) bool {
	v := c.peer(m.Name)
	if c.state.LossIsFinal(m) {
		return !hasRebooted(m.Incarnation, v) && !c.returns(m, v)
	}
	return !v.Reachable && !c.asks(m) && !c.restarts(m.Name) && c.fencingIsDue(m, v)
}

func (c *Core) fencingByID(id uint64) *cluster.Fencing {
	for i := range c.state.Fencings {
		if c.state.Fencings[i].ID == id {
			return &c.state.Fencings[i]
		}
	}
	return nil
}

// headStart returns the delay before the first call of a fencing. That is the device's own delay, or
// the time for which a former leader's call to switch the node on may last. Such a call could undo a
// storage fencing, or restore one power supply before the next is off (SAFETY.md#storage-fencing).
func (c *Core) headStart(f *cluster.Fencing) time.Duration {
	if f.Action == cluster.FenceOn {
		return 0
	}
	routes := c.routes(f)
	base, extra := fencing.Delay(c.state, routes, f.Target.Node)
	wait := base + c.random.upTo(extra)
	if len(routes) == 0 || routes[0].Alone() {
		return wait
	}
	for i := range c.state.Fencings {
		on := &c.state.Fencings[i]
		if on.Action == cluster.FenceOn && on.Target.Node == f.Target.Node && c.maySwitchOnLate(on) {
			wait = max(wait, c.lead.since+c.longestCall(on)-c.now.Mono)
		}
	}
	return wait
}

// maySwitchOnLate reports whether a former leader's call for the action "on" may still be in progress.
// That holds even if this leader has repeated the call, and has ended the fencing.
func (c *Core) maySwitchOnLate(on *cluster.Fencing) bool {
	if c.wasRepeated(on) {
		return true
	}
	inherited := c.fencingOlder(on)
	return (on.Open() || inherited) && c.mayBeCalled(on)
}

// repeatedCounts is for how long the wall clock keeps a repeated call relevant: far longer than a
// call lasts, so that it does not matter if the clocks of two leaders differ.
const repeatedCounts = time.Hour

// wasRepeated tells whether a former leader ended f while an earlier call for it may have been
// under way, and that call may last until now.
func (c *Core) wasRepeated(f *cluster.Fencing) bool {
	return f.Attempts > c.steps(f) && f.ID < c.lead.fences && c.now.Wall.Sub(f.Ended) < c.longestCall(f)+repeatedCounts && c.callLasts(f)
}

// steps is how many calls f takes if none fails.
func (c *Core) steps(f *cluster.Fencing) int {
	if routes := c.routes(f); len(routes) > 0 {
		return len(routes[0].Steps)
	}
	return 1
}

// fenceCalled takes a device's answer.
func (c *Core) fenceCalled(e event.FenceCalled) {
	verdict := "succeeded"
	if !e.OK {
		verdict = "failed: " + e.Error
	}
	if e.Call.Caller == c.self.Node {
		c.helped(e)
		return
	}
	if !e.Call.Asks() {
		c.trace("%s %s of %s %s after %v", e.Call.Device, e.Call.Action, e.Call.Target.Node, verdict, e.Took)
	}
	switch {
	case e.Call.ID&localFence != 0:
		c.solo.calls.Called(c.now.Mono, e)
	case e.Call.ID&looking != 0:
		c.toldPower(e)
	case c.lead.term == 0:
	case e.Call.ID&learning != 0:
		c.learnt(e)
	default:
		c.lead.unable[e.Call.Device] = !e.OK
		c.fences.Called(c.now.Mono, e)
	}
}

// mayBeCalled tells whether a call that a former leader made, or ordered, for f may
// still be under way.
func (c *Core) mayBeCalled(f *cluster.Fencing) bool {
	return (f.Caller != c.self.Node || c.fencingOlder(f)) && c.callLasts(f)
}

// callLasts tells whether a call that was ordered for f before this node led may last
// until now.
func (c *Core) callLasts(f *cluster.Fencing) bool {
	return c.now.Mono-c.lead.since < c.longestCall(f) && c.othersMayCall(f)
}

// formerMayCall reports whether a former leader's call to fence m may still be in progress, although
// the fencing has ended. It could hit the node's next boot (SAFETY.md#late-calls).
func (c *Core) formerMayCall(m *cluster.Member) bool {
	for i := range c.state.Fencings {
		f := &c.state.Fencings[i]
		fencesThisBoot := f.Target.Node == m.Name && f.Target.Boot == m.Incarnation.Boot && f.Action != cluster.FenceOn
		isFormerLeaders := f.Caller != "" && f.ID < c.lead.fences
		if fencesThisBoot && isFormerLeaders && endedWithoutAnswer(f, m) && c.callLasts(f) {
			return true
		}
	}
	return false
}

// endedWithoutAnswer reports whether an administrator's confirmation or the watchdog has ended a fencing
// of m, instead of a device's answer.
func endedWithoutAnswer(f *cluster.Fencing, m *cluster.Member) bool {
	if f.Result == cluster.FencingConfirmed {
		return true
	}
	if strings.HasPrefix(f.Error, reachableAgain) {
		return false // endNeedless has waited for the call.
	}
	uncalled := f.Result == cluster.FencingFailed && f.Attempts == 0
	return uncalled && !f.Void && m.State == cluster.NodeFenced
}

// fencingOlder tells whether f began before this node led, or may replace an unfencing that did.
func (c *Core) fencingOlder(f *cluster.Fencing) bool {
	for _, id := range c.lead.inherited {
		if id == f.ID {
			return true
		}
		if old := c.fencingByID(id); old != nil && old.Action == cluster.FenceOn && f.Action == cluster.FenceOn && old.Target.Node == f.Target.Node {
			return true
		}
	}
	return false
}

// othersMayCall reports whether another daemon may still call a device for f: the former leader's, or
// that of a node that it has asked. A node that is off calls nothing, and none fences itself.
func (c *Core) othersMayCall(f *cluster.Fencing) bool {
	for i := range c.state.Members {
		m := &c.state.Members[i]
		wouldFenceItself := m.Name == f.Target.Node && f.Action != cluster.FenceOn
		if m.Name != c.self.Node && !m.Off() && !wouldFenceItself {
			return true
		}
	}
	return false
}

// longestCall bounds how long a call for f can last after a leader has requested it. Another node
// accepts the permission to call for two dead times.
func (c *Core) longestCall(f *cluster.Fencing) time.Duration {
	var longest time.Duration
	for _, r := range c.routes(f) {
		for _, s := range r.Steps {
			longest = max(longest, s.Call.Timeout)
		}
	}
	return longest + 2*c.detector.Times().Dead
}
