package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/fencing"
)

// solo is the fencing that a node does without a majority. It has three causes: the deciding vote of
// two voters (pair.go), a boot (boot.go), and forced quorum (force.go).
type solo struct {
	calls  *fencing.Coordinator
	open   []cluster.Fencing // one for each target
	nextID uint64
	began  time.Duration // of the newest fencing, after its priority delay
	reason string        // why its target was not reachable

	hitAt    time.Duration // when a call last ended that may have hit a newer boot than it was meant for
	submitAt time.Duration // before which no records of calls are submitted again
}

// localFence marks the ids of these fencings.
const localFence = uint64(1) << 62

// keepAlone does all that a node may do without a majority.
func (c *Core) keepAlone() {
	c.followVoters()
	if c.fork == nil {
		c.makeSure()
		c.askToAbstain()
		c.keepSurveys()
		c.keepForcing()
	}
	c.keepTiebreaker()
	if c.fork == nil {
		c.continueToReadmit()
	}
	if c.fork != nil {
		c.tryFork()
		return
	}
	c.keepSolo()
}

// keepSolo begins and carries out the fencings of this node's targets.
func (c *Core) keepSolo() {
	s := &c.solo
	targets := c.soloTargets()
	c.withdrawSolo(targets)
	if m := c.other(); m != nil && targets == nil && c.peer(m.Name).Reachable {
		s.calls.Forgive(m.Name)
	}
	for _, end := range c.fences.Ended() {
		// A fencing that was committed while there still was a majority is as good a vote.
		f := c.fencingByID(end.ID)
		if endsBoot(f, &end) && slices.Contains(targets, end.Target) {
			s.began, s.reason = c.now.Mono-max(c.now.Wall.Sub(f.Begun), 0), f.Reason
			c.soloEnded(end, targets)
			return
		}
	}
	for _, t := range targets {
		if !c.hasCallFor(t.Node) && c.soloIsDue(t.Node) {
			c.beginSolo(t)
		}
	}
	for _, t := range s.calls.Review(c.now.Mono, &cluster.State{Fencings: s.open}, c.soloRoutes, c.soloHeadStart) {
		c.trace("%s", t)
	}
	if c.disk.identity || c.disk.out {
		return // The record of a call must be on the disk first.
	}
	for _, id := range s.calls.Due(c.now.Mono, onlySelf) {
		if call := s.calls.Call(id); call != nil {
			c.trace("calls %s to %s %s, attempt %d", call.Device, call.Action, call.Target.Node, call.Attempt)
			c.out.Fences = append(c.out.Fences, *call)
		}
	}
	for _, end := range s.calls.Ended() {
		c.soloEnded(end, targets)
	}
}

// endsBoot reports whether the end of the fencing f, which may be nil, proves that its target's boot is over.
func endsBoot(f *cluster.Fencing, end *cluster.FenceEnd) bool {
	if f == nil || f.Action == cluster.FenceOn {
		return false
	}
	return end.Result == cluster.FencingOK && !end.Cut
}

// hasCallFor reports whether this node is already working on a node's power. The answer to a committed
// fencing may be the vote, and a call to switch the node on could undo the vote.
func (c *Core) hasCallFor(node string) bool {
	for _, f := range []*cluster.Fencing{c.state.OpenFencing(node), c.state.OpenOn(node)} {
		if f == nil {
			continue
		}
		if busy, _ := c.fences.Busy(f.ID); busy {
			return true
		}
	}
	return slices.ContainsFunc(c.solo.open, func(f cluster.Fencing) bool { return f.Target.Node == node })
}

// soloIsDue reports whether the back-off after a failed fencing has passed, and it is this node's turn.
func (c *Core) soloIsDue(node string) bool {
	if c.isForcing() {
		return true // An administrator waits for neither.
	}
	if !c.solo.calls.MayBegin(c.now.Mono, node, c.fenceAction()) {
		return false
	}
	peer := c.other()
	isRace := peer != nil && c.mayLeadSinceBoot()
	return !isRace || c.hasTurn(peer)
}

func (c *Core) beginSolo(target cluster.Incarnation) {
	s := &c.solo
	s.nextID++
	s.began, s.reason = c.now.Mono+c.state.PriorityDelay(c.self.Node, target.Node), c.peer(target.Node).Reason
	f := cluster.Fencing{ID: localFence | s.nextID, Target: target, Action: c.soloAction(), Reason: s.reason, Caller: c.self.Node, Begun: c.now.Wall}
	s.open = append(s.open, f)
	c.recordIntent(f)
	c.trace("goes for the vote: fences %s", target.Node)
}

// withdrawSolo ends the fencings whose target this node may no longer fence. It waits for a call in
// progress, and cancels the call if the target is back.
func (c *Core) withdrawSolo(targets []cluster.Incarnation) {
	s := &c.solo
	s.open = slices.DeleteFunc(s.open, func(f cluster.Fencing) bool {
		if slices.Contains(targets, f.Target) {
			return false
		}
		v, why := c.peer(f.Target.Node), "given up"
		if v.Reachable {
			why = "the node is reachable again"
		}
		if busy, _ := s.calls.Busy(f.ID); busy {
			if v.Reachable {
				if call := s.calls.Cancel(f.ID); call != nil {
					c.out.CancelFences = append(c.out.CancelFences, *call)
				}
			}
			return false
		}
		end := s.calls.Outcome(f.ID, why)
		if end.Result != cluster.FencingAbandoned && v.Packet.Boot != f.Target.Boot {
			s.hitAt = c.now.Mono
		}
		c.recordEnd(end)
		return true
	})
}

// soloEnded passes the result of a fencing on to its cause.
func (c *Core) soloEnded(end cluster.FenceEnd, targets []cluster.Incarnation) {
	s := &c.solo
	name := end.Target.Node
	s.open = slices.DeleteFunc(s.open, func(f cluster.Fencing) bool { return f.ID == end.ID })
	c.trace("vote: fencing of %s: %s %s", name, end.Result, end.Error)
	isVote := end.Result == cluster.FencingOK && c.mayLeadSinceBoot() && !c.isForcing() && slices.Contains(targets, end.Target)
	if isVote {
		c.forgetRecord(end.ID) // The first entry of the new lineage records it.
	} else {
		c.recordEnd(end)
	}
	if c.isForcing() {
		c.switchedOff(end)
		return
	}
	if end.Result != cluster.FencingOK {
		s.calls.Failed(c.now.Mono, name, c.fenceAction())
		return
	}
	s.calls.Succeeded(name, c.fenceAction())
	if !c.mayLeadSinceBoot() {
		c.formerFenced(name)
		return
	}
	if !slices.Contains(targets, end.Target) {
		c.trace("%s is off, but the conditions have changed meanwhile: not going on alone", name)
		return
	}
	c.voted(end)
}

// mayFenceAlone tells whether this node is in a state to fence without a majority.
func (c *Core) mayFenceAlone() bool {
	return !c.leave.asked && !c.hasDiverged() && c.identity.RemovedBy == ""
}

// soloTargets returns the incarnations that this node may fence without a majority now.
func (c *Core) soloTargets() []cluster.Incarnation {
	if c.lead.active || c.detector.InDoubt(c.now.Mono) || !c.mayFenceAlone() {
		return nil
	}
	if c.isForcing() {
		return c.forcing.targets
	}
	if !c.mayLeadSinceBoot() {
		return c.formerToFence()
	}
	return c.voteTarget()
}

// soloAction returns the action of those fencings. A member that forced quorum excludes stays off until
// an administrator switches it on.
func (c *Core) soloAction() cluster.FencingAction {
	if c.forcing != nil {
		return cluster.FenceOff
	}
	return c.fenceAction()
}

// newestOf returns the newest incarnation of m that is known.
func (c *Core) newestOf(m *cluster.Member) cluster.Incarnation {
	if v, ok := c.detector.Peer(c.now.Mono, m.Name); ok && v.Packet.Counter > m.Incarnation.Counter {
		return cluster.Incarnation{Node: m.Name, Counter: v.Packet.Counter, Boot: v.Packet.Boot}
	}
	return m.Incarnation
}

// endingRoutes returns the ways of fencing that end a node's boot.
func (c *Core) endingRoutes(name string, action cluster.FencingAction) []fencing.Route {
	return fencing.EndingBoot(fencing.Routes(c.state, name, action))
}

func (c *Core) soloRoutes(f *cluster.Fencing) []fencing.Route {
	return c.endingRoutes(f.Target.Node, f.Action)
}

// onlySelf names the callers of a device: without a majority, no other node can be asked.
func onlySelf(string, fencing.Step) []string { return []string{""} }

// soloHeadStart returns the delay before the first call. It consists of the device's delay, and of
// priority_fencing_delay if the target runs the more important services.
func (c *Core) soloHeadStart(f *cluster.Fencing) time.Duration {
	if c.forcing != nil {
		return 0
	}
	routes := c.soloRoutes(f)
	base, extra := fencing.Delay(c.state, routes, f.Target.Node)
	if open := c.state.OpenOn(f.Target.Node); open != nil && open.Device != "" && len(routes) > 0 && !routes[0].Alone() {
		base += c.longestCall(open) // A call under way could switch one supply on again before the next is off.
	}
	return base + c.random.upTo(extra) + c.state.PriorityDelay(c.self.Node, f.Target.Node)
}
