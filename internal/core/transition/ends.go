package transition

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// end is a stop or demotion of which the others of its clone have yet to be told. A plan
// that is made after it does not see it in the history, so it is handed to the scheduler
// (SAFETY.md#operations-in-progress).
type end struct {
	cluster.End
	planned bool // the newest plan knows of it
}

func (e *Engine) noteEnd(x cluster.End, planned bool) {
	e.forgetEnds(func(old end) bool { return old.End == x })
	e.untold = append(e.untold, end{x, planned})
}

func (e *Engine) forgetEnds(match func(end) bool) { e.untold = slices.DeleteFunc(e.untold, match) }

// Observe notes what has ended with its host. Every node calls it with every entry (nil: a
// snapshot), since the next leader may begin only after the fencing, as in a pair.
func (e *Engine) Observe(old, new *cluster.State, entry *cluster.Entry, leads bool) {
	if entry == nil {
		e.untold = nil
		clear(e.primaries)
		e.notePrimaries(new, time.Time{})
		return
	}
	e.notePrimaries(new, entry.Time)
	for i := range entry.Commands {
		if h := entry.Commands[i].History; !leads && h != nil && h.Entry.Operation != "monitor" { // the leader is at it
			e.forgetEnds(func(x end) bool { return x.Resource() == cluster.ConfiguredID(h.Resource) })
		}
	}
	for i := range min(len(old.Members), len(new.Members)) {
		was, is := &old.Members[i], &new.Members[i]
		isConfirmedOff := is.State == cluster.NodeFenced || was.State == cluster.NodeLost && is.Off()
		bootHasEnded := isConfirmedOff || is.Incarnation.Boot != was.Incarnation.Boot
		if bootHasEnded && is.Name == was.Name {
			e.noteLoss(old, was)
		}
	}
}

// noteLoss ends the instances of clones that a member ran.
func (e *Engine) noteLoss(s *cluster.State, m *cluster.Member) {
	for i := range m.History {
		h := &m.History[i]
		g := s.GrantFor(h.ID, m.Name)
		if g == nil || !h.Active() {
			continue
		}
		if isNoClone := g.Instance == g.Resource && s.Exclusive(g.Instance); isNoClone {
			continue
		}
		if m.MayBePromoted(g.Instance) {
			e.noteEnd(cluster.End{Action: "demote", Instance: g.Instance, Node: m.Name}, e.fencing(m.Name))
		}
		e.noteEnd(cluster.End{Action: "stop", Instance: g.Instance, Node: m.Name}, e.fencing(m.Name))
	}
}

// settleEnds drops the ends of a resource when its start or promotion is ordered. That comes
// after their notifications in its plan; any later they would mislead.
func (e *Engine) settleEnds(op *event.Operation) {
	if op.Notifies() {
		e.forgetEnds(func(x end) bool { return x.planned && x.Resource() == op.Resource })
	}
}

// showEnds hands them to the next plan.
func (e *Engine) showEnds(st *cluster.Status) {
	for i := range e.untold {
		e.untold[i].planned = true
		st.Untold = append(st.Untold, e.untold[i].End)
	}
}
