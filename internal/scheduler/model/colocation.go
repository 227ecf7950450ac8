package model

import (
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Colocation says that where dependent goes depends on where primary goes
// (SCHEDULER.md 11).
type Colocation struct {
	ID            string
	Dependent     *Resource
	Primary       *Resource
	DependentRole settings.Role // RoleUnknown: any
	PrimaryRole   settings.Role
	Attribute     string // node attribute that makes two nodes the same; "" for the node itself
	Score         Score
	Influence     bool
	Configured    bool // not built in
	Index         int  // among all that count
}

// Mandatory tells whether the colocation is a requirement, not a preference.
func (c *Colocation) Mandatory() bool { return c.Score >= Infinity }

// Infinite tells whether the colocation is applied in the first pass.
func (c *Colocation) Infinite() bool { return c.Score >= Infinity || c.Score <= -Infinity }

// Factor scales the dependent's preferences for use by the primary.
func (c *Colocation) Factor() float32 { return float32(c.Score) / float32(Infinity) }

// AddColocation makes a colocation count. Score 0 is no constraint.
func (rn *Run) AddColocation(c *Colocation) {
	if c.Score == 0 || c.Dependent == nil || c.Primary == nil || c.Dependent == c.Primary {
		return
	}
	if c.Attribute == "#uname" {
		c.Attribute = ""
	}
	c.Index = rn.Colocations
	rn.Colocations++
	c.Dependent.ThisWith = InsertColocation(c.Dependent.ThisWith, c, PrimaryOf)
	c.Primary.WithThis = InsertColocation(c.Primary.WithThis, c, DependentOf)
	if c.Score <= -Infinity {
		rn.antiColocationOrders(c)
	}
}

func PrimaryOf(c *Colocation) *Resource   { return c.Primary }
func DependentOf(c *Colocation) *Resource { return c.Dependent }

// InsertColocation adds c to a list that is sorted by the other resource; the
// newest comes first among equals.
func InsertColocation(list []*Colocation, c *Colocation, other func(*Colocation) *Resource) []*Colocation {
	at := 0
	for at < len(list) && compareForColocation(other(c), other(list[at])) > 0 {
		at++
	}
	list = append(list, nil)
	copy(list[at+1:], list[at:])
	list[at] = c
	return list
}

// compareForColocation orders the resources at the other ends of colocations:
// priority; bundles, clones, groups, primitives; promotable clones before
// others; id.
func compareForColocation(a, b *Resource) int {
	if a.Priority != b.Priority {
		if a.Priority > b.Priority {
			return -1
		}
		return 1
	}
	if ra, rb := a.KindRank(), b.KindRank(); ra != rb {
		return rb - ra
	}
	if a.IsClone() && a.Promotable != b.Promotable {
		if a.Promotable {
			return -1
		}
		return 1
	}
	return strings.Compare(a.ID, b.ID)
}

// KindRank orders kinds from primitives up to bundles.
func (r *Resource) KindRank() int {
	switch r.Kind {
	case cluster.Group:
		return 1
	case cluster.Clone:
		return 2
	case cluster.Bundle:
		return 3
	}
	return 0
}

// antiColocationOrders: whatever makes one of two that cannot be together lose
// its place or role on a node comes before what gives the other that place.
func (rn *Run) antiColocationOrders(c *Colocation) {
	rn.placeOrders(c.Dependent, c.DependentRole, c.Primary, c.PrimaryRole)
	rn.placeOrders(c.Primary, c.PrimaryRole, c.Dependent, c.DependentRole)
}

func (rn *Run) placeOrders(first *Resource, firstRole settings.Role, then *Resource, thenRole settings.Role) {
	losing, gaining := []string{TaskStop}, []string{TaskStart}
	switch firstRole {
	case settings.RolePromoted:
		losing = []string{TaskDemote}
	case settings.RoleUnpromoted:
		losing = []string{TaskStop, TaskPromote}
	}
	switch thenRole {
	case settings.RolePromoted:
		gaining = []string{TaskPromote}
	case settings.RoleUnpromoted:
		gaining = []string{TaskStart, TaskDemote}
	}
	for _, lose := range losing {
		for _, gain := range gaining {
			rn.Order(Of(first, lose), Of(then, gain), RelIfRequiredSameNode)
		}
	}
}
