package cluster

import (
	"fmt"
	"slices"
	"time"
)

// A lost node is a suspect until its fencing begins (SAFETY.md#suspects). This file says when a loss is
// final, and how a node comes back in the same boot.

// binds tells whether f may have ended, or may still end, the present boot of m.
func (f *Fencing) binds(m *Member) bool {
	fencesThisBoot := f.Target.Node == m.Name && f.Target.Boot == m.Incarnation.Boot && f.ends()
	return fencesThisBoot && f.Result != FencingAbandoned && !f.Void
}

// LossIsFinal tells whether m was fenced, or is lost and its fencing has begun. The revocation of a volume
// counts as that beginning. A report alone does not bring such a node back.
func (s *State) LossIsFinal(m *Member) bool {
	if m.State != NodeLost {
		return m.State == NodeFenced
	}
	return MustBoot(m) || slices.ContainsFunc(s.Fencings, func(f Fencing) bool { return f.binds(m) })
}

// Suspect tells whether m is lost and its fencing has not begun: it keeps its services if it returns.
func (s *State) Suspect(m *Member) bool { return m.State == NodeLost && !s.LossIsFinal(m) }

// FencingTried tells whether the fencing of a lost member has begun: it may be off, or be
// switched off by the next attempt.
func (s *State) FencingTried(m *Member) bool { return m.State == NodeLost && s.LossIsFinal(m) }

// MayBeReadmitted tells whether m may come back in the same boot although its fencing has begun.
// It may not if a failure or an administrator asked for the fencing: its return answers neither.
func (s *State) MayBeReadmitted(m *Member) bool { return m.Silent && s.FencingTried(m) }

// WatchdogFences tells whether m's watchdog can stand in for a fence device. It can only reset.
func (s *State) WatchdogFences(m *Member, action FencingAction) bool {
	return action == FenceReboot && m.WatchdogTimeout > 0 && s.FormatInUse() >= FormatWatchdogFencing
}

// MustReset tells whether m has to end its boot itself (SAFETY.md#watchdog): a volume was revoked from it,
// or it cannot be readmitted, and there is no fence device, or all have failed.
func (s *State) MustReset(m *Member) bool {
	if MustBoot(m) {
		return true
	}
	return m.State == NodeLost && !m.Silent && s.WatchdogFences(m, FenceReboot) &&
		slices.ContainsFunc(s.Fencings, func(f Fencing) bool { return f.binds(m) && (f.Watchdog || f.Result == FencingFailed) })
}

// readmit withdraws the failed fencings of a member, so that it can join in the same boot. Its
// grants stand until it has reported.
func (a *applier) readmit(m *Member, c *NodeChange) *Rejection {
	switch {
	case c.State != NodeJoining || c.Incarnation.Boot != m.Incarnation.Boot || c.Incarnation.Counter < m.Incarnation.Counter || !a.s.MayBeReadmitted(m):
		return reject(RefusedConflict, "%s is %s: it cannot be readmitted", m.Name, m.State)
	case a.s.OpenFencing(m.Name) != nil:
		return reject(RefusedUnsafe, "%s: a fencing of it is open", m.Name)
	}
	fencings := a.fencings()
	for i := range fencings {
		fencings[i].Void = fencings[i].Void || fencings[i].binds(m)
	}
	// A call that failed may have cut its storage all the same.
	m.Attributes = slices.DeleteFunc(slices.Clone(m.Attributes), func(p NVPair) bool { return p.Name == UnfencedAttribute })
	return nil
}

// stateEvent returns the event of m's change from the state was, which it had entered at since.
// The zero Event means that there is nothing to report.
func (a *applier) stateEvent(m *Member, was NodeState, since time.Time) Event {
	e := Event{Kind: "node", Node: m.Name, Text: fmt.Sprintf("%s is %s (was %s)", m.Name, m.State, was)}
	if m.State == NodeLost {
		e.Severity, e.Stage, e.Cause = "error", "lost", m.Incarnation.Cause()
	}
	switch {
	case !m.Silent:
	case m.State == NodeLost:
		e.Severity = "warning" // it may well return
	case m.State == NodeJoining && was == NodeLost:
		e.Text = fmt.Sprintf("%s is back after %v", m.Name, max(a.time.Sub(since), 0).Round(100*time.Millisecond))
	case m.State == NodeOnline:
		return Event{} // its return was the event
	}
	if m.Reason != "" {
		e.Text += ": " + m.Reason
	}
	return e
}

// called adds to the history a fencing that a node carried out without a commit (SAFETY.md#fencing-race).
// It is a record only, and changes no member.
func (a *applier) called(c *Fencing) *Rejection {
	f := *c // the entry must not change
	switch {
	case f.Open() || !f.ends() || f.Caller == "":
		return reject(RefusedInvalid, "the record of a fencing needs a caller, an action and a result")
	case a.s.HasRecord(&f):
		return nil
	}
	a.s.NextFence = max(a.s.NextFence, 1)
	f.ID, f.Void = a.s.NextFence, true
	a.s.NextFence++
	a.s.Fencings = append(a.fencings(), f)
	a.trimFencings()
	e := Event{Kind: "fencing", Severity: "warning", Node: f.Target.Node, Text: fmt.Sprintf(
		"%s, begun by %s at %s without quorum: %s", f.What(), f.Caller, f.Begun.UTC().Format("2006-01-02 15:04:05 MST"), f.outcome())}
	a.event(e)
	a.notifyOfFencing(&f, e)
	return nil
}

// HasRecord tells whether the history has a fencing that its caller has kept a record of.
func (s *State) HasRecord(f *Fencing) bool {
	return slices.ContainsFunc(s.Fencings, func(o Fencing) bool { return o.Caller == f.Caller && o.Target == f.Target && o.Begun.Equal(f.Begun) })
}

// outcome is the result of f with its device and error.
func (f *Fencing) outcome() string {
	text := string(f.Result)
	if f.Device != "" {
		text += " by " + f.Device
	}
	if f.Watchdog {
		text += " by its watchdog"
	}
	if f.Error != "" {
		text += ": " + f.Error
	}
	return text
}

// LostVoters returns the lost members that vote. They keep their vote until they are confirmed off.
func LostVoters(s *State) (nodes []string) {
	for i := range s.Members {
		if m := &s.Members[i]; m.State == NodeLost && m.Voter {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}
