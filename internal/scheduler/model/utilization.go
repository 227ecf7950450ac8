package model

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Utilization: nodes have capacities, primitives use them up (SCHEDULER.md 16).

// Amounts are how much there is, or is needed, of each utilization attribute. They
// are few: looking through them is faster than a map.
type Amounts []amount

// Find returns the amount of a name, to be changed, or nil.
func (m Amounts) Find(name string) *amount {
	for i := range m {
		if m[i].Name == name {
			return &m[i]
		}
	}
	return nil
}

// of returns the amount of a name, 0 if there is none.
func (m Amounts) of(name string) int {
	if a := m.Find(name); a != nil {
		return a.N
	}
	return 0
}

type amount struct {
	Name string
	N    int
}

// ReadAmounts evaluates utilization blocks.
func (rn *Run) ReadAmounts(sets []cluster.AttrSet) Amounts {
	if len(sets) == 0 {
		return nil
	}
	values := map[string]string{}
	rn.Eval.Merge(sets, settings.Context{}, values)
	out := make(Amounts, 0, len(values))
	for name, v := range values {
		out = append(out, amount{name, int(settings.IntOr(v, 0, -1<<31))})
	}
	slices.SortFunc(out, ByName)
	return out
}

func ByName(a, b amount) int { return strings.Compare(a.Name, b.Name) }

// Consume subtracts what r needs from n's free capacity.
func (n *Node) Consume(r *Resource) {
	for _, needed := range r.Utilization {
		if free := n.Utilization.Find(needed.Name); free != nil {
			free.N -= needed.N
		}
	}
}

// Release gives back what r took.
func (n *Node) Release(r *Resource) {
	for _, needed := range r.Utilization {
		if free := n.Utilization.Find(needed.Name); free != nil {
			free.N += needed.N
		}
	}
}

// Holds tells whether n has room for the demand.
func (n *Node) Holds(demand Amounts) bool {
	for _, needed := range demand {
		if needed.N > n.Utilization.of(needed.Name) {
			return false
		}
	}
	return true
}

// CompareCapacity is negative if n has more free capacity than o: the number of
// attributes in which o has more minus those in which n has more.
func (n *Node) CompareCapacity(o *Node) int {
	d := 0
	count := func(mine, theirs int) {
		switch {
		case mine > theirs:
			d--
		case mine < theirs:
			d++
		}
	}
	for _, mine := range n.Utilization {
		count(mine.N, o.Utilization.of(mine.Name))
	}
	for _, theirs := range o.Utilization {
		if n.Utilization.Find(theirs.Name) == nil {
			count(0, theirs.N)
		}
	}
	return d
}
