package replication

import (
	"fmt"
	"slices"
)

// A set changes in three steps (R5): the log learns of the new set, the primary puts it in force,
// and the log forgets the earlier sets. In between, a failover must satisfy all of them.

// propose adds a set. It may supersede one that has not settled, since a new member can fail too.
func (r *Record) propose(c Change) error {
	if !r.maySetChange(c) {
		return ErrOutdated
	}
	if c.Set.K < 0 {
		return fmt.Errorf("a set cannot require %d confirmations", c.Set.K)
	}
	for i, m := range c.Set.Members {
		if m.Node == c.Node || i > 0 && m.Node <= c.Set.Members[i-1].Node {
			return fmt.Errorf("a set lists replicas, in order and once each, not %v", c.Set.Nodes())
		}
		if !r.current(m) || !r.Copies[m.Node].established() {
			return ErrOutdated
		}
	}
	r.Serial++
	added := Set{Serial: r.Serial, K: c.Set.K, Members: slices.Clone(c.Set.Members)}
	r.Sets = append(slices.DeleteFunc(slices.Clone(r.Sets), added.same), added)
	return nil
}

// settle forgets the earlier sets. The floor takes over the commits that they acknowledged.
func (r *Record) settle(c Change) error {
	if !r.maySetChange(c) || len(r.Sets) == 1 {
		return ErrOutdated
	}
	if c.Position.Timeline != r.History.Timeline() {
		return fmt.Errorf("the floor %s is not on the primary's timeline", c.Position)
	}
	if c.Position.Offset > r.Floor.Offset {
		r.Floor = c.Position
	}
	r.Sets = []Set{r.Set()}
	return nil
}

func (r Record) maySetChange(c Change) bool {
	return r.Phase == Serving && c.Node == r.Primary.Node && c.Set.Serial == r.Set().Serial
}

// inSets reports whether a copy may have confirmed a commit that the floor does not cover.
func (r Record) inSets(m Member) bool {
	return slices.ContainsFunc(r.Sets, func(s Set) bool { return s.has(m) })
}

// Confirms reports whether a node's copy is a member of every set that may be in force. That lasts
// through a failover, until the next epoch opens.
func (r Record) Confirms(node string) bool {
	return len(r.Sets) > 0 && !slices.ContainsFunc(r.Sets, func(s Set) bool { return !s.has(r.Member(node)) })
}

// covered reports whether every acknowledged commit above the floor is on a member that is heard.
func (r Record) covered(heard func(Member) bool) bool {
	return !slices.ContainsFunc(r.Sets, func(s Set) bool { return !s.coveredBy(heard) })
}
