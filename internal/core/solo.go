package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/fencing"
)

// solo is the fencing that a node does without a majority. Three things ask for it: the deciding
// vote of two voters (pair.go), a boot (boot.go), and forced quorum (force.go).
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
		// One that was committed while there still was a majority is as good a vote.
		f := c.fencingByID(end.ID)
		if end.Result == cluster.FencingOK && !end.Cut && f != nil && f.Action != cluster.FenceOn && slices.Contains(targets, end.Target) {
			s.began, s.reason = c.now.Mono-max(c.now.Wall.Sub(f.Begun), 0), f.Reason
			c.soloEnded(end, targets)
			return
		}
	}
	for _, t := range targets {
		if f := c.state.OpenFencing(t.Node); f != nil {
			if busy, _ := c.fences.Busy(f.ID); busy {
				continue // its answer may be the vote
			}
		}
		if f := c.state.OpenOn(t.Node); f != nil {
			if busy, _ := c.fences.Busy(f.ID); busy {
				continue // it could switch on again what the vote switches off
			}
		}
		if slices.ContainsFunc(s.open, func(f cluster.Fencing) bool { return f.Target.Node == t.Node }) {
			continue
		}
		// An administrator who forces quorum waits neither for a back-off nor for this node's turn.
		if ordered := c.forcing != nil && c.forcing.begun; !ordered {
			if m := c.other(); !s.calls.MayBegin(c.now.Mono, t.Node, c.fenceAction()) || m != nil && c.sure() && !c.hasTurn(m) {
				continue
			}
		}
		s.nextID++
		s.began, s.reason = c.now.Mono+c.state.PriorityDelay(c.self.Node, t.Node), c.peer(t.Node).Reason
		f := cluster.Fencing{ID: localFence | s.nextID, Target: t, Action: c.soloAction(), Reason: s.reason, Caller: c.self.Node, Begun: c.now.Wall}
		s.open = append(s.open, f)
		c.recordIntent(f) // it is synced before the call
		c.trace("goes for the vote: fences %s", t.Node)
	}
	for _, t := range s.calls.Review(c.now.Mono, &cluster.State{Fencings: s.open}, c.soloRoutes, c.soloHeadStart) {
		c.trace("%s", t)
	}
	if c.disk.identity || c.disk.out {
		return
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

// withdrawSolo ends the fencings whose target this node may not fence any more. A call that is
// under way is waited for, and cancelled if its target is back.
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

// soloEnded passes the result of a fencing to whatever has asked for it.
func (c *Core) soloEnded(end cluster.FenceEnd, targets []cluster.Incarnation) {
	s := &c.solo
	name := end.Target.Node
	s.open = slices.DeleteFunc(s.open, func(f cluster.Fencing) bool { return f.ID == end.ID })
	c.trace("vote: fencing of %s: %s %s", name, end.Result, end.Error)
	counts := end.Result == cluster.FencingOK && c.sure() && (c.forcing == nil || !c.forcing.begun) && slices.Contains(targets, end.Target)
	if counts {
		c.forgetRecord(end.ID) // the first entry of the new lineage tells of it
	} else {
		c.recordEnd(end)
	}
	if c.forcing != nil && c.forcing.begun {
		c.switchedOff(end)
		return
	}
	if end.Result != cluster.FencingOK {
		s.calls.Failed(c.now.Mono, name, c.fenceAction())
		return
	}
	s.calls.Succeeded(name, c.fenceAction())
	if !c.sure() {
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
	return !c.leave.asked && !c.frozen() && c.identity.RemovedBy == ""
}

// soloTargets returns whom this node may fence by itself now.
func (c *Core) soloTargets() []cluster.Incarnation {
	if c.lead.active || c.detector.InDoubt(c.now.Mono) || !c.mayFenceAlone() {
		return nil
	}
	if o := c.forcing; o != nil && o.begun {
		return o.targets
	}
	if !c.sure() {
		return c.formerToFence()
	}
	return c.voteTarget()
}

// soloAction is what this node has done to them: who is left out on people's order
// stays off until they switch it on.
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

// onlySelf: nobody else can be asked to call a device without a majority.
func onlySelf(string, fencing.Step) []string { return []string{""} }

// soloHeadStart is the delay before the first call: what the device has, and what
// priority_fencing_delay gives a target that runs what matters more.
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
