package transition

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// This file has what the engine does for replicated resources, whose promoted role is granted
// together with a new epoch.

func (e *Engine) promotesReplicated(s *step) bool {
	return s.Kind == cluster.ActionPromote && e.state.Agreed().IsReplicated(s.Resource)
}

// opensEpoch reports whether the record would allow a step's promotion. While the copies seal, the
// walk waits; it is given up once its choice is no longer a candidate.
func (e *Engine) opensEpoch(s *step) bool {
	w := e.walk
	precedes := func(i int) bool {
		other := &w.steps[i]
		return other != s && other.Node == s.Node && other.state != finished
	}
	if slices.ContainsFunc(w.uses[s.Resource], precedes) || slices.ContainsFunc(w.ends[s.Resource], precedes) {
		return false // its result would close the epoch
	}
	d := e.state.Database(s.Resource)
	if _, err := d.Record.Open(s.Node, e.state.ReplicationContext(s.Resource)); err == nil {
		pause := max(cluster.PromotionPause(d, s.Node, e.now.Wall), cluster.ColdStartPause(e.state, d, e.now.Wall))
		if pause > 0 {
			w.grants.unsure = w.grants.unsure || s.before == 0
			w.grants.again(e.now.Mono + pause)
		}
		return pause == 0
	}
	if !slices.Contains(e.state.Candidates(s.Resource, e.now.Wall), s.Node) {
		e.abort(fmt.Sprintf("%s is not ready for the promotion of %s", s.Node, s.Resource))
		return false
	}
	w.grants.unsure = w.grants.unsure || s.before == 0
	left := cmp.Or(cluster.HandoverTimeLeft(e.state, d, e.now.Wall), cluster.RecoveryTimeLeft(d, e.now.Wall), d.FetchTimeLeft(e.now.Wall))
	if !d.Record.IsOpen() && left > 0 { // afterwards only a change of the state ends a candidacy
		w.grants.again(e.now.Mono + left)
	}
	return false
}

// materialCandidates reports whether a change of the records calls for another plan. It does not
// while the walk promotes a copy that is still a candidate, except that the close of an epoch may
// bring an alternative to an unfit one.
func (e *Engine) materialCandidates(old, new *cluster.State) bool {
	return slices.ContainsFunc(new.Agreed().Replicated(), func(id string) bool {
		candidates := new.Candidates(id, e.now.Wall)
		closes := old.Replicated(id).IsOpen() && !new.Replicated(id).IsOpen()
		promotesSuitableCopy := func(i int) bool {
			s := &e.walk.steps[i]
			switch {
			case s.Kind != cluster.ActionPromote:
				return false
			case new.IsPrimary(id, s.Node):
				return true
			case s.state != waiting || !slices.Contains(candidates, s.Node):
				return false
			}
			mayHaveAlternative := closes && new.OwnCopyFault(new.Member(s.Node), id) != ""
			return !mayHaveAlternative && !cluster.PromotionKeepsFailing(new.Database(id), s.Node)
		}
		if e.isWalking() && slices.ContainsFunc(e.walk.uses[id], promotesSuitableCopy) {
			return false
		}
		return old.Replicated(id).IsOpen() != new.Replicated(id).IsOpen() || !slices.Equal(old.Candidates(id, e.now.Wall), candidates)
	})
}

// awaitsPrimary reports whether clients of a replicated resource are waiting for the next plan.
func (e *Engine) awaitsPrimary() bool {
	return slices.ContainsFunc(e.state.Agreed().Replicated(), func(id string) bool {
		r := e.state.Replicated(id)
		m := e.state.Member(r.Primary.Node)
		lacksPrimary := !r.IsOpen() || m == nil || m.State == cluster.NodeLost
		return lacksPrimary && len(e.state.Candidates(id, e.now.Wall)) > 0
	})
}

// holdsFormerPrimary reports whether the stop of a demoted primary waits for the grant to its
// successor, who may need its answer or its WAL. It waits no longer than the copies may take to seal.
func (e *Engine) holdsFormerPrimary(s *step) bool {
	w, d := e.walk, e.state.Database(s.Resource)
	if s.Kind != cluster.ActionStop || d.Record.Primary.Node != s.Node {
		return false
	}
	demoted := slices.ContainsFunc(w.ends[s.Resource], func(i int) bool {
		return w.steps[i].Kind == cluster.ActionDemote && w.steps[i].Node == s.Node && w.steps[i].state == finished
	})
	succeeded := slices.ContainsFunc(w.uses[s.Resource], func(i int) bool {
		p := &w.steps[i]
		return p.Kind == cluster.ActionPromote && p.Node != s.Node && p.state == waiting && p.before == 0
	})
	if d.Record.IsOpen() {
		return demoted && succeeded // the demotion is about to be committed
	}
	left := cluster.HandoverTimeLeft(e.state, d, e.now.Wall)
	if !succeeded || left <= 0 {
		return false
	}
	w.again(e.now.Mono + left)
	return demoted || e.state.Member(s.Node).ShownUnpromoted(s.Instance)
}
