package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

// fenceBegin commits the start of a fencing. Its target is lost from now on, and so gets no more operations.
func (a *applier) fenceBegin(c *FenceBegin) *Rejection {
	m := a.member(c.Target.Node)
	switch {
	case m == nil:
		return reject(RefusedNotFound, "there is no node %s", c.Target.Node)
	case !m.Incarnation.Same(c.Target):
		return reject(RefusedConflict, "%s has begun another life meanwhile", m.Name)
	case c.Action != FenceOff && c.Action != FenceReboot && c.Action != FenceOn:
		return reject(RefusedInvalid, "fencing action %q: must be off, reboot or on", c.Action)
	case a.s.OpenFencing(m.Name) != nil:
		return reject(RefusedConflict, "%s is being fenced already", m.Name)
	case c.Action == FenceOn && a.s.OpenOn(m.Name) != nil:
		return reject(RefusedConflict, "%s is being switched on already", m.Name)
	case c.Action == FenceOn && c.Device == "" && m.State != NodeOnline:
		return reject(RefusedUnsafe, "%s is %s: only a node that is online is unfenced", m.Name, m.State)
	case c.Action == FenceOn && c.Device != "" && m.State != NodeFenced:
		return reject(RefusedConflict, "%s is %s: only a node that was fenced gets its power back", m.Name, m.State)
	}
	if c.Watchdog && !a.s.WatchdogFences(m, c.Action) {
		return reject(RefusedUnsafe, "%s has no watchdog that can fence it", m.Name)
	}
	if r := a.blame(c); r != nil {
		return r
	}
	a.s.NextFence = max(a.s.NextFence, 1)
	f := Fencing{
		ID: a.s.NextFence, Target: c.Target, Action: c.Action, Reason: c.Reason, Requested: c.Requested,
		Caller: c.Caller, Device: c.Device, Begun: cmp.Or(c.Begun, a.time), Watchdog: c.Watchdog,
	}
	a.s.NextFence++
	a.s.Fencings = append(a.fencings(), f)
	isForSilenceAlone := m.State == NodeLost && c.Requested == "" && len(c.For) == 0 && !c.Watchdog
	if f.ends() && !isForSilenceAlone { // Only a node that is fenced for silence alone can be readmitted.
		m.Silent = false
	}
	if f.ends() && !m.Off() && m.State != NodeLost {
		a.enter(m, NodeLost, "to be fenced: "+c.Reason)
	}
	e := Event{
		Kind: "fencing", Severity: "warning", Node: m.Name, Stage: "fence", Cause: c.Target.Cause(),
		Text: fmt.Sprintf("fencing of %s (%s) begun: %s", m.Name, c.Action, c.Reason),
	}
	if !f.ends() { // no stage of a failover
		e.Severity, e.Stage, e.Cause = "info", "", ""
		e.Text = fmt.Sprintf("%s begun: %s", f.What(), c.Reason)
	}
	a.event(e)
	return nil
}

// What describes f for messages, such as "fencing of beta (reboot)".
func (f *Fencing) What() string {
	switch {
	case f.Action != FenceOn:
		return fmt.Sprintf("fencing of %s (%s)", f.Target.Node, f.Action)
	case f.Device != "":
		return "power on of " + f.Target.Node
	}
	return "unfencing of " + f.Target.Node
}

// ends reports whether f is meant to end its target's incarnation, as opposed to switching it on.
func (f *Fencing) ends() bool {
	return f.Action == FenceOff || f.Action == FenceReboot
}

// fenceEnd ends a fencing. Its result counts only for the incarnation that it names (SAFETY.md#proof-of-off).
func (a *applier) fenceEnd(c *FenceEnd) *Rejection {
	fencings := a.fencings()
	i := slices.IndexFunc(fencings, func(f Fencing) bool {
		// A command without an ID means the target's open fencing, and not its unfencing.
		isMeant := f.ID == c.ID || c.ID == 0 && f.ends()
		return isMeant && f.Open() && f.Target == c.Target
	})
	if i < 0 {
		return reject(RefusedNotFound, "no fencing %d of %s (incarnation %d) is open", c.ID, c.Target.Node, c.Target.Counter)
	}
	switch c.Result {
	case FencingOK, FencingFailed, FencingConfirmed, FencingAbandoned:
	default:
		return reject(RefusedInvalid, "result of a fencing %q: must be ok, failed, confirmed or abandoned", c.Result)
	}
	f := &fencings[i]
	f.Result, f.Error, f.Ended, f.Cut, f.Failed = c.Result, c.Error, a.time, c.Cut, c.Failed
	what := f.What()
	unfenced := f.Action == FenceOn && f.Device == ""
	if c.Caller != "" {
		f.Caller = c.Caller
	}
	if c.Device != "" {
		f.Device = c.Device
	}
	if c.Device != "" || c.Result == FencingConfirmed {
		f.Watchdog = false // something else was faster
	}
	if c.Attempts > 0 {
		f.Attempts = c.Attempts
	}
	ended := *f
	a.trimFencings()

	success := c.Result == FencingOK || c.Result == FencingConfirmed
	e := Event{
		Kind: "fencing", Node: c.Target.Node, Stage: "fence", Cause: c.Target.Cause(), Took: ended.Ended.Sub(ended.Begun),
		Text: what + ": " + ended.outcome(),
	}
	if !ended.ends() {
		e.Stage, e.Cause = "", ""
	}
	if c.Result == FencingFailed {
		e.Severity = "error"
	}
	a.event(e)
	a.notifyOfFencing(&ended, e)
	m := a.member(c.Target.Node)
	if m != nil && ended.ends() {
		a.noteFencing(m, &ended, c.Device)
	}
	if !success || m == nil || !m.Incarnation.Same(c.Target) {
		return nil
	}
	switch {
	case unfenced && m.State == NodeOnline:
		m.setAttribute(UnfencedAttribute, strconv.FormatInt(a.time.Unix(), 10))
	case ended.ends():
		a.fenced(m, c.Cut)
	}
	return nil
}

// UnfencedAttribute is the transient node attribute that says since when a node
// is unfenced (Pacemaker's name).
const UnfencedAttribute = "#node-unfenced"

// fenced makes m off. Where only storage or network was cut, that holds for the
// resources that are declared to need it; the node may go on running the others
// (SAFETY.md#storage-fencing).
func (a *applier) fenced(m *Member, cut bool) {
	if m.State == NodeFenced && !m.Cut {
		return
	}
	if cut {
		a.dropHolders(func(g *Grant, h Incarnation) bool {
			return h.Node == m.Name && h.Boot == m.Incarnation.Boot && a.s.CutBy(g.Resource)
		})
	} else {
		a.releaseBoot(m.Name, m.Incarnation.Boot)
	}
	reason := "confirmed off"
	if m.Cut = cut; cut {
		reason = "cut off from storage or network; may still run"
	}
	a.enter(m, NodeFenced, reason)
}

// trimFencings drops the oldest ended fencings beyond HistoryLimit, but none that
// makes a loss final.
func (a *applier) trimFencings() {
	ended := 0
	for i := range a.s.Fencings {
		if !a.s.Fencings[i].Open() {
			ended++
		}
	}
	a.s.Fencings = slices.DeleteFunc(a.s.Fencings, func(f Fencing) bool {
		if ended <= HistoryLimit || f.Open() {
			return false
		}
		if m := a.s.Member(f.Target.Node); m != nil && m.State == NodeLost && m.Incarnation.Boot == f.Target.Boot && !f.Void {
			return false
		}
		ended--
		return true
	})
}

// OpenOn returns the open action that switches a node on or unfences it, or nil.
func (s *State) OpenOn(node string) *Fencing {
	for i := range s.Fencings {
		if f := &s.Fencings[i]; f.Open() && !f.ends() && f.Target.Node == node {
			return f
		}
	}
	return nil
}

// OpenFencing returns a node's open fencing, or nil. An unfencing does not count.
func (s *State) OpenFencing(node string) *Fencing {
	for i := range s.Fencings {
		if f := &s.Fencings[i]; f.Open() && f.ends() && f.Target.Node == node {
			return f
		}
	}
	return nil
}
