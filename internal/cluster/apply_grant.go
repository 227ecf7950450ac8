package cluster

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// HeldBy tells whether node holds a part of g, in whichever incarnation.
func (g *Grant) HeldBy(node string) bool {
	return slices.ContainsFunc(g.Holders, func(i Incarnation) bool { return i.Node == node })
}

// GrantsOf iterates over the grants of a configured resource's instances, with their indices. Grants are
// sorted by instance, so those of other resources may lie between "web" and "web:0".
func (s *State) GrantsOf(resource string) iter.Seq2[int, *Grant] {
	return func(yield func(int, *Grant) bool) {
		for _, first := range []string{resource, resource + ":"} {
			i, _ := slices.BinarySearchFunc(s.Grants, first, func(g Grant, first string) int { return compareText(g.Instance, first) })
			isInRange := func(instance string) bool {
				return instance == resource || first != resource && strings.HasPrefix(instance, first)
			}
			for ; i < len(s.Grants) && isInRange(s.Grants[i].Instance); i++ {
				if s.Grants[i].Resource == resource && !yield(i, &s.Grants[i]) {
					return
				}
			}
		}
	}
}

// GrantFor returns the grant of an instance that node may use, or nil. Instances
// of an anonymous clone stand for each other on one node.
func (s *State) GrantFor(instance, node string) *Grant {
	exclusive := s.Exclusive(instance)
	for _, g := range s.GrantsOf(ConfiguredID(instance)) {
		if (g.Instance == instance || !exclusive) && g.HeldBy(node) {
			return g
		}
	}
	return nil
}

// GrantHolders returns the holders of an exclusive instance's grant. It returns nil if there is no
// grant, or the instance is not exclusive.
func (s *State) GrantHolders(instance string) []Incarnation {
	if !s.Exclusive(instance) {
		return nil
	}
	for _, g := range s.GrantsOf(ConfiguredID(instance)) {
		if g.Instance == instance {
			return g.Holders
		}
	}
	return nil
}

// grant adds all grants of c, or none.
func (a *applier) grant(c *GrantChange) *Rejection {
	before, next, databases := a.s.Grants, a.s.NextGrant, a.s.Databases
	if len(c.Grants) > 1 {
		a.ownGrants = false // before stays as it is
	}
	for i := range c.Grants {
		if r := a.grantOne(c.Grants[i]); r != nil {
			a.s.Grants, a.s.NextGrant, a.ownGrants = before, next, a.ownGrants && len(c.Grants) == 1
			a.s.Databases, a.sortedGrants = databases, false
			return r
		}
		a.sortedGrants = true
	}
	return nil
}

// insertGrant adds a grant, and leaves all sorted.
func (a *applier) insertGrant(g Grant) {
	sorted := a.sortedGrants || slices.IsSortedFunc(a.s.Grants, compareGrants)
	grants := a.grants()
	if !sorted { // a role has changed
		a.s.Grants = append(grants, g)
		slices.SortStableFunc(a.s.Grants, compareGrants)
		return
	}
	i, _ := slices.BinarySearchFunc(grants, g, compareGrants)
	a.s.Grants = slices.Insert(grants, i, g)
}

func compareGrants(x, y Grant) int {
	if c := compareText(x.Instance, y.Instance); c != 0 {
		return c
	}
	if c := cmp.Compare(x.Role, y.Role); c != 0 {
		return c
	}
	return compareText(x.Holders[0].Node, y.Holders[0].Node)
}

func (a *applier) grantOne(g Grant) *Rejection {
	hasRole := g.Role == GrantStarted || g.Role == GrantPromoted
	hasHolders := len(g.Holders) == 1 || len(g.Holders) == 2
	if g.Instance == "" || !hasRole || !hasHolders {
		return reject(RefusedInvalid, "grant of %s: needs an instance, a role (Started or Promoted) and one holder or both ends of a migration", g.Instance)
	}
	if len(g.Holders) == 2 && g.Holders[0].Node == g.Holders[1].Node {
		return reject(RefusedInvalid, "grant of %s: a migration needs two nodes", g.Instance)
	}
	g.Resource = ConfiguredID(g.Instance)
	for _, h := range g.Holders {
		if r := a.mayHold(g.Instance, h); r != nil {
			return r
		}
	}
	if a.s.Withheld(g.Instance) {
		return reject(RefusedUnsafe, "grant of %s: another node may still run it by an earlier configuration", g.Instance)
	}
	exclusive := a.s.Exclusive(g.Instance)
	promoted := 0
	existing := -1
	for i, o := range a.s.GrantsOf(g.Resource) {
		if o.Role == GrantPromoted && !o.HeldBy(g.Holders[len(g.Holders)-1].Node) {
			promoted++
		}
		if exclusive && o.Instance != g.Instance {
			continue
		}
		if !exclusive && !overlap(o.Holders, g.Holders) {
			continue
		}
		if !contains(g.Holders, o.Holders) {
			return reject(RefusedConflict, "grant of %s to %s: %s holds it", g.Instance, holderNames(g.Holders), holderNames(o.Holders))
		}
		existing = i
	}
	if g.Role == GrantPromoted && promoted >= a.s.Agreed().promotedMax(g.Resource) {
		return reject(RefusedConflict, "grant of %s to %s: %d other instances are promoted already", g.Instance, holderNames(g.Holders), promoted)
	}
	if g.Role == GrantPromoted {
		if r := checkVolumePromotion(a.s, g.Resource, g.Holders[0].Node); r != nil {
			return r
		}
		if r := a.openEpoch(g.Resource, g.Holders[0].Node); r != nil {
			return r
		}
	}
	a.s.NextGrant = max(a.s.NextGrant, 1)
	if existing >= 0 {
		o := &a.grants()[existing]
		if len(g.Holders) > 1 || !slices.Equal(o.Holders, g.Holders) {
			// A request that was made under the former grant or migration must not match this one.
			o.ID = a.s.NextGrant
			a.s.NextGrant++
		}
		o.Holders = slices.Clone(g.Holders)
		if len(g.Holders) > 1 {
			a.arrives(g.Instance, g.Holders[1].Node)
		}
		if g.Role == GrantPromoted {
			o.Role = g.Role
		}
		slices.SortStableFunc(a.s.Grants, compareGrants)
		return nil
	}
	g.ID = a.s.NextGrant
	a.s.NextGrant++
	g.Holders = slices.Clone(g.Holders)
	if len(g.Holders) > 1 {
		a.arrives(g.Instance, g.Holders[1].Node)
	}
	a.insertGrant(g)
	return nil
}

// mayHold refuses holders that are not known to be well.
func (a *applier) mayHold(instance string, h Incarnation) *Rejection {
	m := a.s.Member(h.Node)
	switch {
	case m == nil:
		return reject(RefusedNotFound, "grant of %s: there is no node %s", instance, h.Node)
	case m.Incarnation != h:
		return reject(RefusedConflict, "grant of %s: incarnation %d of %s is not its newest (%d)", instance, h.Counter, h.Node, m.Incarnation.Counter)
	case m.State != NodeOnline && m.State != NodeLeaving, !m.Reported:
		return reject(RefusedUnsafe, "grant of %s: %s is %s", instance, h.Node, m.State)
	case m.Revoked(instance):
		return reject(RefusedUnsafe, "grant of %s: it is revoked from %s", instance, h.Node)
	case m.Witness:
		return reject(RefusedUnsafe, "grant of %s: %s is a witness and runs nothing", instance, h.Node)
	case a.s.OpenFencing(h.Node) != nil:
		return reject(RefusedUnsafe, "grant of %s: %s is being fenced", instance, h.Node)
	}
	return nil
}

func overlap(x, y []Incarnation) bool {
	return slices.ContainsFunc(x, func(i Incarnation) bool {
		return slices.ContainsFunc(y, func(j Incarnation) bool { return i.Node == j.Node })
	})
}

func contains(all, part []Incarnation) bool {
	for _, i := range part {
		if !slices.Contains(all, i) {
			return false
		}
	}
	return true
}

func holderNames(holders []Incarnation) string {
	names := make([]string, len(holders))
	for i, h := range holders {
		names[i] = fmt.Sprintf("%s (incarnation %d)", h.Node, h.Counter)
	}
	return strings.Join(names, " and ")
}

// IsKnownFrom reports whether m's history shows what an incarnation runs: that is m's present one, has
// reported, and is neither lost nor off.
func (m *Member) IsKnownFrom(i Incarnation) bool {
	if m.Incarnation != i || !m.Reported {
		return false
	}
	return m.State != NodeLost && !m.Off()
}

// release ends grants whose holders have reported the resource inactive (SAFETY.md#grants). The grants of
// a lost node end only with the proof that it is off.
func (a *applier) release(c *Release) *Rejection {
	for _, id := range c.IDs {
		i := slices.IndexFunc(a.s.Grants, func(g Grant) bool { return g.ID == id })
		if i < 0 {
			return reject(RefusedNotFound, "there is no grant %d", id)
		}
		if c.SourceDone {
			a.sourceDone(a.s.historyName(a.s.Grants[i].Instance), a.s.Transition)
			continue
		}
		for _, h := range a.s.Grants[i].Holders {
			if !c.Holder.IsZero() && h != c.Holder {
				continue
			}
			m := a.s.Member(h.Node)
			if m == nil || !m.IsKnownFrom(h) {
				return reject(RefusedUnsafe, "release of %s: what %s runs is not known", a.s.Grants[i].Instance, h.Node)
			}
			if c.Promoted {
				if m.MayBePromoted(a.s.Grants[i].Instance) {
					return reject(RefusedUnsafe, "release of %s as promoted: %s has not reported it demoted", a.s.Grants[i].Instance, h.Node)
				}
				continue
			}
			if m.MayRun(a.s.Grants[i].Instance) {
				return reject(RefusedUnsafe, "release of %s: %s has not reported it stopped", a.s.Grants[i].Instance, h.Node)
			}
		}
	}
	if c.SourceDone {
		return nil
	}
	if c.Promoted {
		grants := a.grants()
		for i := range grants {
			if slices.Contains(c.IDs, grants[i].ID) {
				grants[i].Role = GrantStarted
			}
		}
		slices.SortStableFunc(grants, compareGrants)
		return nil
	}
	for _, id := range c.IDs {
		a.dropHolders(func(g *Grant, h Incarnation) bool { return g.ID == id && (c.Holder.IsZero() || h == c.Holder) })
	}
	return nil
}

// releaseBoot ends what any incarnation of a node's boot holds: that boot is over.
func (a *applier) releaseBoot(node, boot string) {
	a.dropHolders(func(_ *Grant, h Incarnation) bool { return h.Node == node && h.Boot == boot })
}

// dropHolders takes matching holders out of grants, and grants without a holder away.
func (a *applier) dropHolders(match func(*Grant, Incarnation) bool) {
	grants := a.grants()
	kept := grants[:0]
	var ended []Grant
	for i := range grants {
		g := grants[i]
		if slices.ContainsFunc(g.Holders, func(h Incarnation) bool { return match(&g, h) }) {
			g.Holders = slices.DeleteFunc(slices.Clone(g.Holders), func(h Incarnation) bool { return match(&g, h) })
			if len(grants[i].Holders) > 1 {
				a.sourceGone(a.s.historyName(g.Instance))
			}
		}
		if len(g.Holders) > 0 {
			kept = append(kept, g)
		} else {
			ended = append(ended, grants[i])
		}
	}
	a.s.Grants = kept
	for i := range ended {
		a.adoptFound(&ended[i])
	}
}

// adoptFound passes an ended grant on to a copy that a probe had found while it was still held.
func (a *applier) adoptFound(ended *Grant) {
	if a.s.FormatInUse() < FormatFoundCopies || !a.s.Exclusive(ended.Instance) {
		return
	}
	for i := range a.s.Members {
		m := &a.s.Members[i]
		h := m.HistoryOf(ended.Instance)
		wasFoundRunning := h != nil && h.Active() && !h.Newest().Failed()
		wasHolder := overlap(ended.Holders, []Incarnation{m.Incarnation})
		if !wasFoundRunning || wasHolder || m.Revoked(ended.Instance) {
			continue
		}
		role := GrantStarted
		if h.promoted() {
			role = GrantPromoted
		}
		a.adopt(m, ended.Instance, role)
		return
	}
}

// adopt grants an instance that is active without a grant to the node that runs it. If another node has
// the grant, the instance is active twice. That raises an alarm, and the history makes the scheduler stop it.
func (a *applier) adopt(m *Member, instance string, role GrantRole) {
	if m.Revoked(instance) { // the node is about to stop it
		return
	}
	if role != GrantPromoted {
		role = GrantStarted
	}
	held := a.s.GrantFor(instance, m.Name)
	if held != nil && held.Role == role {
		return
	}
	if role == GrantStarted {
		// The grant for the promoted role includes this one, and so does that of a formerly stateless instance.
		if held != nil || a.s.heldAsStateless(instance, m.Name) {
			return
		}
	}
	if r := a.conflicting(instance, m.Name); r != nil {
		a.event(Event{Kind: "alarm", Severity: "error", Node: m.Name, Resource: instance, Text: fmt.Sprintf("%s is active on %s, but %s holds it", instance, m.Name, holderNames(r))})
		return
	}
	if g := a.s.GrantFor(instance, m.Name); g != nil {
		grants := a.grants()
		grants[slices.IndexFunc(grants, func(o Grant) bool { return o.ID == g.ID })].Role = role
		return
	}
	a.s.NextGrant = max(a.s.NextGrant, 1)
	g := Grant{ID: a.s.NextGrant, Resource: ConfiguredID(instance), Instance: instance, Role: role, Holders: []Incarnation{m.Incarnation}}
	a.s.NextGrant++
	a.insertGrant(g)
}

// conflicting returns the holders of an exclusive instance, if another node is among them.
func (a *applier) conflicting(instance, node string) []Incarnation {
	for _, h := range a.s.GrantHolders(instance) {
		if h.Node != node {
			return a.s.GrantHolders(instance)
		}
	}
	return nil
}

// HeldBy lists what m has to stop before it is offline: its instances, and what was revoked from it.
func (s *State) HeldBy(m *Member) []string {
	held := m.revokedParts()
	for i := range s.Grants {
		if g := &s.Grants[i]; g.HeldBy(m.Name) && !slices.Contains(held, g.Instance) {
			held = append(held, g.Instance)
		}
	}
	return held
}
