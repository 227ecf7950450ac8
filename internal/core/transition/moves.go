package transition

import (
	"slices"

	"linuxha/internal/cluster"
)

// endMoves ends the moves that this transition has fulfilled, or could not fulfil. At its end those are
// all moves, and before that the ones for which it has nothing more to do. A fulfilled move stays in
// the state in another form. An administrator may have requested another move by then, which must
// win, so both steps are one atomic change.
func (e *Engine) endMoves(all bool) {
	e.walk.moves = slices.DeleteFunc(e.walk.moves, func(m cluster.Move) bool {
		if r := e.state.Config.FindResource(m.Resource); !all && r != nil && e.walk.changes(r) {
			return false
		}
		next := m.Next(e.state)
		// A VRRP address has no backup until its move ends, so that move never waits for another plan.
		mayWait := !m.Stays() && !cluster.MovesSpeakers(e.state, m)
		planWasRestricted := e.walk.pinned || e.walk.half
		switch {
		case next == nil && mayWait && planWasRestricted: // The next plan is free to fulfil it.
		case next == nil:
			e.propose(cluster.Command{MoveDone: &m})
		case !next.Same(m):
			e.out.Together = append(e.out.Together, []cluster.Command{{MoveDone: &m}, {Move: next}})
		}
		return true
	})
}

// changes tells whether the walk has yet to start, stop, promote or demote some part of r.
func (w *walk) changes(r *cluster.Resource) bool {
	open := func(i int) bool { return w.steps[i].state != finished }
	return slices.ContainsFunc(w.uses[r.ID], open) || slices.ContainsFunc(w.ends[r.ID], open) ||
		slices.ContainsFunc(r.Children, func(member cluster.Resource) bool { return w.changes(&member) })
}

// materialMoves reports whether an administrator has requested or cleared a move.
func materialMoves(old, new *cluster.State) bool {
	if old.OpenDrill() != nil && new.OpenDrill() == nil { // it has taken its move back
		return true
	}
	lacks := func(s *cluster.State, m cluster.Move) bool {
		return !slices.ContainsFunc(s.Moves, func(o cluster.Move) bool { return o.Same(m) || m.Stays() && o.Resource == m.Resource })
	}
	requested := func(m cluster.Move) bool { return !m.Stays() && lacks(old, m) }
	// The end of a VRRP address's move lets its speakers start again.
	released := func(m cluster.Move) bool { return (m.Stays() || cluster.MovesSpeakers(old, m)) && lacks(new, m) }
	return slices.ContainsFunc(new.Moves, requested) || slices.ContainsFunc(old.Moves, released)
}
