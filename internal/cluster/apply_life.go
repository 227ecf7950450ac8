package cluster

import (
	"fmt"
	"slices"
)

// node changes the state or the incarnation of a member (SAFETY.md#one-log).
func (a *applier) node(c *NodeChange) *Rejection {
	name := c.Incarnation.Node
	m := a.member(name)
	if m == nil {
		return reject(RefusedNotFound, "%s is no member", name)
	}
	if c.Incarnation.Counter == 0 || c.Incarnation.Boot == "" {
		return reject(RefusedInvalid, "%s: an incarnation needs a counter and a boot id", name)
	}
	if c.Version != "" {
		if r := a.tooOld(name, c.Format); r != nil {
			return r
		}
	}
	if c.Detached {
		if m.Incarnation != c.Incarnation || c.State != NodeOffline || !a.s.MayDetach(m) {
			return reject(RefusedConflict, "%s is %s: it cannot leave its services running now", name, m.State)
		}
		a.detach(m)
		return nil
	}
	if c.Readmit {
		if r := a.readmit(m, c); r != nil {
			return r
		}
	}
	wasStaying := m.State == NodeOnline || m.State == NodeJoining
	reloaded := wasStaying && m.Incarnation != c.Incarnation && m.Incarnation.Boot == c.Incarnation.Boot
	if m.Incarnation != c.Incarnation {
		if c.Incarnation.Counter <= m.Incarnation.Counter {
			return reject(RefusedConflict, "%s: incarnation %d is not newer than %d", name, c.Incarnation.Counter, m.Incarnation.Counter)
		}
		if r := a.newIncarnation(m, c); r != nil {
			return r
		}
	} else if c.State == NodeOnline && m.State == NodeOnline && c.Lease > 0 {
		m.WatchdogTimeout, m.Lease = c.WatchdogTimeout, c.Lease
		return nil
	} else if r := a.sameIncarnation(m, c); r != nil {
		return r
	}
	if c.Version != "" {
		m.Version, m.Format = c.Version, c.Format
	}
	if len(c.Links) > 0 {
		m.Links = c.Links
	}
	if c.State == NodeJoining || c.State == NodeOnline && c.Lease > 0 {
		m.WatchdogTimeout, m.Lease = c.WatchdogTimeout, c.Lease
	}
	if c.State == NodeLost && a.s.FormatInUse() >= FormatSuspects {
		m.Silent = true
	}
	moves, wasLost := a.s.Moves, m.State == NodeLost
	if a.enter(m, c.State, c.Reason); wasLost && m.Off() {
		a.s.Facts.editNode(name).WatchdogWaited = true
	}
	if reloaded && a.s.FormatInUse() >= FormatInterruptions { // the node is about to be online again
		a.s.Moves = moves
	}
	return nil
}

// newIncarnation admits an incarnation that is newer than the member's: SAFETY.md#proof-of-off says when
// the old one counts as over.
func (a *applier) newIncarnation(m *Member, c *NodeChange) *Rejection {
	if c.State != NodeJoining {
		return reject(RefusedConflict, "%s: a new incarnation must join before it can be %s", m.Name, c.State)
	}
	if a.s.OpenFencing(m.Name) != nil {
		return reject(RefusedUnsafe, "%s: a fencing of its former life is open", m.Name)
	}
	if m.Incarnation.Boot == c.Incarnation.Boot {
		if r := a.lossFinal(m); r != nil {
			return r
		}
	} else {
		// Another boot id: nothing of the former boot is left.
		a.noteBoot(m)
		a.releaseBoot(m.Name, m.Incarnation.Boot)
		m.Attributes, m.History, m.Unsure, m.Gates, m.Cut, m.Silent = m.lastingAttributes(), nil, nil, nil, false, false
	}
	m.Incarnation = c.Incarnation
	m.LastCall = 0
	return nil
}

// sameIncarnation checks a change of state of the incarnation that the member has.
func (a *applier) sameIncarnation(m *Member, c *NodeChange) *Rejection {
	allowed := false
	switch c.State {
	case NodeJoining:
		if m.State == NodeLost || m.State == NodeOnline || m.State == NodeLeaving || m.State == NodeOffline {
			if a.s.OpenFencing(m.Name) != nil {
				return reject(RefusedUnsafe, "%s: a fencing of it is open", m.Name)
			}
			if r := a.lossFinal(m); r != nil {
				return r
			}
			allowed = true
		}
	case NodeOnline:
		allowed = (m.State == NodeJoining || m.State == NodeLeaving) && m.Reported
	case NodeLeaving:
		// A node that left before its report would get no plan, and its report would be rejected.
		allowed = m.State == NodeOnline || m.State == NodeJoining && m.Reported
	case NodeLost:
		allowed = m.IsUp()
	case NodeOffline:
		if m.State == NodeLeaving || m.State == NodeJoining && m.Reported {
			if len(a.s.HeldBy(m)) > 0 {
				return reject(RefusedUnsafe, "%s still holds resources: it cannot be offline", m.Name)
			}
			allowed = true
		}
		if m.State == NodeLost {
			// After the watchdog's waiting time it has stopped everything, or was reset. Where a fencing
			// has begun it is fenced instead, so that only another boot brings it back.
			if r := a.timed(m); r != nil {
				return r
			}
			if r := a.lossFinal(m); r != nil {
				return r
			}
			a.releaseBoot(m.Name, m.Incarnation.Boot)
			allowed = true
		}
	case NodeFenced:
		if m.State == NodeLost {
			if r := a.timed(m); r != nil {
				return r
			}
			a.releaseBoot(m.Name, m.Incarnation.Boot)
			allowed = true
		}
	}
	if !allowed {
		return reject(RefusedConflict, "%s is %s (reported %t): it cannot become %s", m.Name, m.State, m.Reported, c.State)
	}
	return nil
}

// timed refuses to call a lost node off by time alone if nothing resets it.
func (a *applier) timed(m *Member) *Rejection {
	if m.WatchdogTimeout <= 0 {
		return reject(RefusedUnsafe, "%s reported no watchdog: time alone does not confirm it off", m.Name)
	}
	return nil
}

// lossFinal refuses what has been fenced, or may have been.
func (a *applier) lossFinal(m *Member) *Rejection {
	switch {
	case m.State == NodeFenced:
		return reject(RefusedUnsafe, "%s was fenced: it must boot before it joins again", m.Name)
	case a.s.LossIsFinal(m):
		return reject(RefusedUnsafe, "%s: its fencing began after it was lost, so it must boot before it joins again", m.Name)
	}
	return nil
}

// enter sets m's state with what follows from it.
func (a *applier) enter(m *Member, state NodeState, reason string) {
	was, since := m.State, m.Since
	m.State, m.Reason, m.Since, m.Detached = state, reason, a.time, false
	switch state {
	case NodeJoining:
		m.Reported = false
	case NodeFenced:
		m.Attributes, m.History, m.Unsure, m.Arriving, m.Reported = m.lastingAttributes(), nil, nil, nil, false
		m.WatchdogTimeout, m.Lease = 0, 0
	case NodeOffline:
		m.History, m.Unsure, m.Arriving, m.Reported = nil, nil, nil, false
		m.WatchdogTimeout, m.Lease = 0, 0
	}
	if a.s.Facts.Node(m.Name).WatchdogWaited {
		a.s.Facts.editNode(m.Name).WatchdogWaited = false
	}
	a.unblock(m)
	// A suspect that returns must not lose a service to the node from which that was moved.
	mayReturn := m.Silent && (state == NodeLost || state == NodeJoining)
	if ends := func(o Move) bool { return o.Node == m.Name && !(mayReturn && o.Stays()) }; state != NodeOnline && slices.ContainsFunc(a.s.Moves, ends) {
		a.s.Moves = slices.DeleteFunc(slices.Clone(a.s.Moves), ends)
	}
	if e := a.stateEvent(m, was, since); e.Text != "" {
		a.event(e)
		a.notifyOfNode(m, was, e)
	}
	m.Silent = mayReturn
}

// Cause ties the events of one failover together.
func (i Incarnation) Cause() string { return fmt.Sprintf("%s.%d", i.Node, i.Counter) }
