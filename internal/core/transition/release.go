package transition

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// inFlight is what is under way, by what it is looked for.
type inFlight struct {
	places     map[place]bool  // of resources, see Engine.at
	grants     map[uint64]bool // that orders were given under
	promotions map[place]bool  // of configured resources, by an earlier transition
}

func (e *Engine) inFlight() *inFlight {
	f := &inFlight{places: map[place]bool{}, grants: map[uint64]bool{}, promotions: map[place]bool{}}
	for p := range e.busy {
		f.places[p] = true
	}
	for _, o := range e.orders {
		op := &o.sent.Operation
		f.places[e.at(o.to.Node, op.Instance)] = true
		f.grants[o.sent.Grant] = true
		if op.Action == "promote" && o.action == 0 {
			f.promotions[place{o.to.Node, op.Resource}] = true
		}
	}
	return f
}

// under tells whether an operation under g may be under way on node, or at the other end
// of a migration: what is done there makes it active here.
func (f *inFlight) under(e *Engine, node string, g *cluster.Grant) bool {
	return f.places[e.at(node, g.Instance)] || f.grants[g.ID] ||
		slices.ContainsFunc(g.Holders, func(h cluster.Incarnation) bool { return e.busy[e.at(h.Node, g.Instance)] != "" })
}

// releasing tells whether the release of h's part in instance is under way: what
// is proposed from now on comes behind it.
func (e *Engine) releasing(instance string, h cluster.Incarnation) bool {
	if h == e.off {
		return true
	}
	if len(e.giving) == 0 {
		return false
	}
	for _, g := range e.state.GrantsOf(cluster.ConfiguredID(instance)) {
		if _, given := e.giving[part{g.ID, h}]; given && g.Instance == instance {
			return true
		}
	}
	return false
}

// Fenced says that the next entry confirms an incarnation off. What that held is asked for
// in the same entry, which saves the recovery a commit. The State checks those grants like
// all others, and refuses them if it has refused the confirmation (SAFETY.md#grants).
func (e *Engine) Fenced(now event.Time, target cluster.Incarnation) {
	if e.walk == nil {
		return
	}
	e.now, e.off, e.walk.grants.look = now, target, true
	e.advance(now)
	e.off = cluster.Incarnation{}
}

// release proposes the end of h's part in g. From now on nothing begins under it.
func (e *Engine) release(g *cluster.Grant, h cluster.Incarnation) {
	key := part{g.ID, h}
	if at, given := e.giving[key]; given && e.now.Mono < at+proposeWait {
		return
	}
	e.giving[key] = e.now.Mono
	if e.walk != nil {
		e.walk.grants.look = true
	}
	e.propose(cluster.Command{Release: &cluster.Release{IDs: []uint64{g.ID}, Holder: h}})
}

// settle proposes that the source of a migration is done, if it has not begun or
// its end is known: from then on the target can tell what it has.
func (e *Engine) settle(g *cluster.Grant, busy *inFlight) {
	if len(g.Holders) < 2 || busy.under(e, g.Holders[0].Node, g) || e.wanted(g, g.Holders[1]) {
		return
	}
	source, target := e.reportedMember(g.Holders[0]), e.state.Member(g.Holders[1].Node)
	if source == nil || target == nil || !target.Awaits(g.Instance) {
		return
	}
	if !e.hasAllOf(source) {
		return
	}
	if at, settling := e.settling[g.ID]; settling && e.now.Mono < at+proposeWait {
		return
	}
	e.settling[g.ID] = e.now.Mono
	e.begin()
	e.propose(cluster.Command{Release: &cluster.Release{IDs: []uint64{g.ID}, SourceDone: true}})
}

// Releasing tells whether the release of a grant, or of its promoted role, is under way:
// what was blocked by it may begin then.
func (e *Engine) Releasing() bool { return len(e.giving)+len(e.lowering) > 0 }

// hasAllOf tells whether the State has every result of m that is known to exist: those
// of before its report to this leader (an earlier one may have ordered something there,
// whose result is still to come), and those that were proposed since.
func (e *Engine) hasAllOf(m *cluster.Member) bool {
	call, told := e.told[m.Incarnation]
	return told && max(call, e.proposed[m.Incarnation].call) <= m.LastCall
}

// Doubtful tells whether a migration may have brought something to a node that is
// up, and that node has not been asked since its source was done.
func (e *Engine) Doubtful() bool {
	return slices.ContainsFunc(e.state.Members, func(m cluster.Member) bool {
		return m.State == cluster.NodeOnline && slices.ContainsFunc(m.Arriving, func(x cluster.Arrival) bool { return !m.Awaits(x.Resource) })
	})
}

// lower proposes to release the promoted role of an instance that runs unpromoted, because another
// instance may need it. From now on nothing is promoted under g.
func (e *Engine) lower(g *cluster.Grant) {
	if at, lowered := e.lowering[g.ID]; lowered && e.now.Mono < at+proposeWait {
		return
	}
	e.lowering[g.ID] = e.now.Mono
	e.propose(cluster.Command{Release: &cluster.Release{IDs: []uint64{g.ID}, Promoted: true}})
}

// forgetGiven drops what the State shows to be released, or active after all.
func (e *Engine) forgetGiven() {
	if len(e.giving)+len(e.lowering)+len(e.settling) == 0 {
		return
	}
	grants := make(map[uint64]*cluster.Grant, len(e.state.Grants))
	for i := range e.state.Grants {
		grants[e.state.Grants[i].ID] = &e.state.Grants[i]
	}
	for id := range e.lowering {
		g := grants[id]
		if g == nil || e.state.Member(g.Holders[0].Node) == nil {
			delete(e.lowering, id)
			continue
		}
		// The release is done, or was refused because the history was erased meanwhile, for example. But
		// it may also come with a result that is not committed yet, after an earlier demotion has taken the role.
		h := g.Holders[0]
		m := e.state.Member(h.Node)
		isDoneOrRefused := g.Role != cluster.GrantPromoted || m.MayBePromoted(g.Instance)
		resultsAreCommitted := e.gone(h) || e.proposed[h].call <= m.LastCall
		if isDoneOrRefused && resultsAreCommitted {
			delete(e.lowering, id)
		}
	}
	for id := range e.settling {
		if g := grants[id]; g == nil || len(g.Holders) < 2 {
			delete(e.settling, id)
		}
	}
	for key := range e.giving {
		g := grants[key.grant]
		if g == nil || !slices.Contains(g.Holders, key.holder) {
			delete(e.giving, key)
			continue
		}
		m := e.state.Member(key.holder.Node)
		if m == nil || m.Incarnation != key.holder {
			delete(e.giving, key)
			continue
		}
		if isActiveAfterAll := m.MayRun(g.Instance) && e.proposed[key.holder].call <= m.LastCall; isActiveAfterAll {
			delete(e.giving, key)
		}
	}
}

// releaseUnused releases each grant whose holder has reported, and has the instance neither active nor
// in progress.
func (e *Engine) releaseUnused() { e.releaseUnusedSince(0) }

// releaseUnusedSince passes over the plain grants that are older than an ID. A promotion keeps the ID.
func (e *Engine) releaseUnusedSince(first uint64) {
	busy := e.inFlight()
	for i := range e.state.Grants {
		g := &e.state.Grants[i]
		if g.ID < first && g.Role != cluster.GrantPromoted && len(g.Holders) == 1 {
			continue
		}
		e.settle(g, busy)
		for _, h := range g.Holders {
			m := e.state.Member(h.Node)
			if m == nil || m.Incarnation != h || !takesOperations(m) {
				continue
			}
			runs := m.MayRun(g.Instance) || e.state.MayRelaunch(m, g.Resource)
			if runs && g.Role != cluster.GrantPromoted {
				continue
			}
			mayBecomeActive := !e.hasAllOf(m) || busy.under(e, h.Node, g) || e.wanted(g, h)
			if mayBecomeActive {
				continue
			}
			switch {
			case !runs:
				e.release(g, h)
			case len(g.Holders) == 1 && m.ShownUnpromoted(g.Instance):
				e.lower(g)
			}
		}
	}
}

// wanted tells whether the walk will use h's part in g.
func (e *Engine) wanted(g *cluster.Grant, h cluster.Incarnation) bool {
	if !e.isWalking() {
		return false
	}
	for _, i := range e.walk.uses[g.Resource] {
		s := &e.walk.steps[i]
		if s.state == finished || s.state == failed {
			continue
		}
		if needsAnotherGrant := s.Instance != g.Instance && e.state.Exclusive(g.Instance); needsAnotherGrant {
			continue
		}
		if ends, known := e.ends(s); known && slices.Contains(ends, h) {
			return true
		}
	}
	return false
}
