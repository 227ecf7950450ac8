package transition

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// wants are the steps that lack a grant. Grants are asked for ahead of time: for steps
// that still wait for others, too.
type wants struct {
	steps []int            // indices, ascending
	asked map[int]proposal // by action id: how often a grant was refused, and when it was last proposed
	// look: something has changed that may let a step have its grant.
	look   bool
	retry  time.Duration // when to look though nothing has
	unsure bool          // what is under way elsewhere will tell whether one can have it
}

// grantsAtOnce bounds how many grants are asked for and not answered.
const grantsAtOnce = 256

// want puts step i among those that lack a grant.
func (w *walk) want(i int) {
	s := &w.steps[i]
	if s.wanted || s.state != waiting {
		return
	}
	at, _ := slices.BinarySearch(w.grants.steps, i)
	w.grants.steps = slices.Insert(w.grants.steps, at, i)
	w.grants.look, s.wanted = true, true
}

// needsGrant tells whether an action may make its resource active, or more so.
func (s *step) needsGrant() bool {
	switch s.Kind {
	case cluster.ActionStart, cluster.ActionPromote, cluster.ActionMigrateTo, cluster.ActionMigrateFrom:
		return !s.Implied && !s.Internal
	}
	return false
}

func (s *step) role() cluster.GrantRole {
	if s.Kind == cluster.ActionPromote {
		return cluster.GrantPromoted
	}
	return cluster.GrantStarted
}

// ends are the incarnations that a step's grant must name: its node's, or both
// ends of a migration. ok is false if one of them is not there.
func (e *Engine) ends(s *step) (ends []cluster.Incarnation, ok bool) {
	nodes := []string{s.Node}
	if both := e.walk.journeys[s.Instance]; s.Kind == cluster.ActionMigrateTo || s.Kind == cluster.ActionMigrateFrom && both[0] != "" {
		nodes = both[:]
	}
	for _, n := range nodes {
		m := e.state.Member(n)
		if m == nil {
			return nil, false
		}
		ends = append(ends, m.Incarnation)
	}
	return ends, true
}

// usable returns the committed grant under which a step may begin, or nil.
func (e *Engine) usable(s *step, m *cluster.Member) *cluster.Grant {
	g := e.state.GrantFor(s.Instance, m.Name)
	if g == nil || s.role() == cluster.GrantPromoted && g.Role != cluster.GrantPromoted {
		return nil
	}
	if e.state.Withheld(s.Instance) {
		return nil // the grant is older than the reclassification, or a probe has brought it
	}
	if len(g.Holders) > 1 && (s.Kind == cluster.ActionStart || s.Kind == cluster.ActionPromote) {
		return nil // it may be active at the other end of a migration
	}
	if s.Kind == cluster.ActionPromote && e.givesRoleBack(s) {
		return nil
	}
	if e.promotesReplicated(s) && !e.state.IsPrimary(s.Resource, m.Name) {
		return nil // the grant has outlasted its epoch, or a probe has brought it
	}
	if s.Kind == cluster.ActionPromote && e.proposed[m.Incarnation].demotion > m.LastCall {
		return nil // that is yet to be committed, and may take the role out of the grant
	}
	if s.Kind == cluster.ActionMigrateTo && !e.awaited(g) {
		return nil // The target's result that nothing is there would also count for what is sent now.
	}
	ends, ok := e.ends(s)
	if !ok {
		return nil
	}
	for _, end := range ends {
		if _, given := e.giving[part{g.ID, end}]; given || !slices.Contains(g.Holders, end) {
			return nil
		}
	}
	return g
}

// awaited reports whether the state says, and will go on saying, that a migration under g may bring its
// resource to the target. After an abandoned migration, the next one needs a new grant.
func (e *Engine) awaited(g *cluster.Grant) bool {
	if _, settling := e.settling[g.ID]; settling || len(g.Holders) < 2 {
		return false
	}
	target := e.state.Member(g.Holders[1].Node)
	return target != nil && target.Awaits(g.Instance)
}

// arrivalLook is how soon a migration's target is looked at again.
const arrivalLook = 20 * time.Millisecond

// targetKnows tells whether the target of a migration under g knows that something may
// arrive. Else it could, cut off, take itself for empty and feed its watchdog beyond
// the time that others count (SAFETY.md#watchdog).
func (e *Engine) targetKnows(g *cluster.Grant) bool {
	if len(g.Holders) < 2 {
		return true
	}
	if e.arriving[g.ID] == 0 {
		e.arriving[g.ID] = e.state.Index
	}
	return e.knows(g.Holders[1]) >= e.arriving[g.ID]
}

// grant proposes in one entry the grants that the walk will need and that no other node holds. It
// reports whether a step has got its grant, and is queued.
func (e *Engine) grant(now event.Time) (queued bool) {
	w := e.walk
	g := &w.grants
	if !g.look && (g.retry == 0 || now.Mono < g.retry) {
		return false
	}
	g.look, g.retry, g.unsure = false, 0, false
	for id := range g.asked {
		s := &w.steps[id-1]
		if m := e.state.Member(s.Node); s.state != waiting || m != nil && e.usable(s, m) != nil {
			delete(g.asked, id)
		}
	}
	busy := e.inFlight()
	g.steps = slices.DeleteFunc(g.steps, func(i int) bool {
		s := &w.steps[i]
		m := e.state.Member(s.Node)
		if s.state == waiting && (m == nil || e.usable(s, m) == nil) {
			if w.aborted == "" && m != nil {
				e.ask(now, s, busy)
			}
			return false
		}
		s.wanted = false
		if s.state == waiting && s.before == 0 {
			w.ready(i)
			queued = true
		}
		return true
	})
	return queued
}

// ask proposes the grant of a step, if it can be had.
func (e *Engine) ask(now event.Time, s *step, busy *inFlight) {
	w := e.walk
	g := &w.grants
	p, asked := g.asked[s.ID]
	switch {
	case asked && now.Mono < p.at+proposeWait:
		g.again(p.at + proposeWait)
		return
	case !asked && len(g.asked) >= grantsAtOnce, !e.obtainable(s, busy):
		delete(g.asked, s.ID) // what was refused and cannot be had is not waited for
		return                // the next State lets others have their turn
	case p.call >= 5:
		w.failure = true
		e.abort("no grant of " + s.Instance + " on " + s.Node)
		return
	}
	ends, _ := e.ends(s)
	if s.Kind == cluster.ActionMigrateFrom && len(ends) == 2 {
		return // the other end has asked for both
	}
	g.asked[s.ID] = proposal{call: p.call, at: now.Mono}
	g.again(now.Mono + proposeWait)
	e.noteAsked(s)
	e.begin()
	e.propose(cluster.Command{Grant: &cluster.GrantChange{
		Transition: w.number, Grants: []cluster.Grant{{Resource: s.Resource, Instance: s.Instance, Role: s.role(), Holders: ends}},
	}})
}

// again makes sure that grants are looked at again at t.
func (g *wants) again(t time.Duration) { g.retry = sooner(g.retry, t) }

// Refused takes grants that State.Apply has rejected.
func (e *Engine) Refused(c *cluster.GrantChange) {
	if e.walk == nil || c.Transition != e.walk.number {
		return
	}
	for _, i := range e.walk.uses[c.Grants[0].Resource] {
		s := &e.walk.steps[i]
		p, asked := e.walk.grants.asked[s.ID]
		if asked && s.Instance == c.Grants[0].Instance && s.role() == c.Grants[0].Role && s.Node == c.Grants[0].Holders[0].Node {
			if p.call++; e.promotesReplicated(s) {
				p.at = e.now.Mono - proposeWait // the record has changed, and tells when to ask again
			}
			e.walk.grants.asked[s.ID] = p
		}
	}
}

// begin records the begin of the transition, with the first thing that it commits.
func (e *Engine) begin() {
	if w := e.walk; w != nil && !w.begun {
		w.begun = true
		if w.number > e.state.Transition {
			e.propose(cluster.Command{Transition: &cluster.TransitionChange{Number: w.number}})
		}
	}
}

// obtainable reports whether a step's grant would be given (SAFETY.md#grants). All of its holders must
// take operations, no other node may hold the instance beyond this entry, and no probe of the
// resource may be outstanding.
func (e *Engine) obtainable(s *step, busy *inFlight) bool {
	if e.walk.probes[s.Resource] > 0 || e.state.Withheld(s.Instance) {
		return false
	}
	ends, ok := e.ends(s)
	if !ok {
		return false
	}
	for _, end := range ends {
		if !takesOperations(e.state.Member(end.Node)) || e.state.OpenFencing(end.Node) != nil {
			return false
		}
	}
	if s.Kind == cluster.ActionPromote && e.promotedElsewhere(s, busy) {
		return false
	}
	if s.Kind == cluster.ActionPromote && e.givesRoleBack(s) {
		e.lower(e.state.GrantFor(s.Instance, s.Node)) // it may have been refused
		e.walk.grants.again(e.now.Mono + proposeWait)
		e.walk.grants.unsure = true
		return false
	}
	if e.promotesReplicated(s) && !e.opensEpoch(s) {
		return false
	}
	for _, h := range e.state.GrantHolders(s.Instance) {
		if !slices.Contains(ends, h) && !e.releasing(s.Instance, h) {
			// What is under way there makes another plan when it ends.
			e.walk.grants.unsure = e.walk.grants.unsure || busy.places[e.at(h.Node, s.Instance)]
			return false
		}
	}
	return !e.askedElsewhere(s)
}

// givesRoleBack tells whether the release of a step's promoted role is under way. It may be proposed
// again until it is committed, and would then follow a new grant.
func (e *Engine) givesRoleBack(s *step) bool {
	g := e.state.GrantFor(s.Instance, s.Node)
	if g == nil {
		return false
	}
	_, lowered := e.lowering[g.ID]
	return lowered
}

// noteAsked keeps in mind that a grant was proposed for a step's node.
func (e *Engine) noteAsked(s *step) {
	others := slices.DeleteFunc(e.asking[s.Instance], func(a asked) bool { return a.node == s.Node })
	e.asking[s.Instance] = append(others, asked{s.Node, e.now.Mono})
}

// askedElsewhere tells whether an earlier transition has asked for the instance on
// another node, and the answer is still to come: it is waited for, and released.
func (e *Engine) askedElsewhere(s *step) bool {
	if !e.state.Exclusive(s.Instance) {
		return false
	}
	pending := false
	for _, a := range e.asking[s.Instance] {
		if a.node != s.Node && e.now.Mono < a.at+proposeWait {
			e.walk.grants.again(a.at + proposeWait)
			e.walk.grants.unsure = true
			pending = true
		}
	}
	return pending
}

// forgetAsked drops the proposals whose outcome the State shows.
func (e *Engine) forgetAsked() {
	for instance, list := range e.asking {
		list = slices.DeleteFunc(list, func(a asked) bool {
			m := e.state.Member(a.node)
			return e.state.GrantFor(instance, a.node) != nil || m == nil || m.State == cluster.NodeLost || m.Off()
		})
		if e.asking[instance] = list; len(list) == 0 {
			delete(e.asking, instance)
		}
	}
}

// promotedElsewhere tells whether another instance has to be demoted, or stopped, before
// this one may be promoted: by this plan, or by the one that is made when its promotion
// has ended.
func (e *Engine) promotedElsewhere(s *step, busy *inFlight) bool {
	for _, g := range e.state.GrantsOf(s.Resource) {
		if g.Role != cluster.GrantPromoted || g.Holders[0].Node == s.Node {
			continue
		}
		if h := g.Holders[0]; h != e.off && e.fencing(h.Node) && e.state.Member(h.Node).State == cluster.NodeLost {
			return true // Before that fencing ends the grant would be refused, and the next try comes a second later.
		}
		for _, i := range e.walk.ends[s.Resource] {
			if d := &e.walk.steps[i]; d.Node == g.Holders[0].Node && !e.demoting(g.Holders[0], s.Resource) {
				return true
			}
		}
		if busy.promotions[place{g.Holders[0].Node, s.Resource}] {
			e.walk.grants.unsure = true
			return true
		}
	}
	return false
}

// demoting tells whether this very entry carries a demotion, or stop, of a resource on h.
func (e *Engine) demoting(h cluster.Incarnation, resource string) bool {
	return slices.ContainsFunc(e.out.Commands, func(c cluster.Command) bool {
		x := c.History
		if x == nil || x.Incarnation != h || cluster.ConfiguredID(x.Resource) != resource {
			return false
		}
		endsRole := x.Entry.Operation == "demote" || x.Entry.Operation == "stop"
		return endsRole && !x.Entry.Failed()
	})
}
