package faults

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// Fault is a row in one of its places.
type Fault struct {
	Row
	Place Place
}

// Pair is two faults that a cluster has at once.
type Pair struct {
	First, Second Fault
	Takeover      Takeover
}

func (p Pair) String() string {
	return fmt.Sprintf("%s.%s,%s.%s.%s", p.First.Name, p.First.Place, p.Second.Name, p.Second.Place, p.Takeover)
}

// Pairs returns every pair of rows that touch different objects, in all their places, and with
// each kind of takeover that both have.
func Pairs(table []Row) (pairs []Pair) {
	var faults []Fault
	for _, row := range table {
		for _, place := range row.On {
			if row.Touches != "" {
				faults = append(faults, Fault{row, place})
			}
		}
	}
	for _, first := range faults {
		for _, second := range faults {
			for _, takeover := range first.With {
				if first.Touches != second.Touches && slices.Contains(second.With, takeover) {
					pairs = append(pairs, Pair{first, second, takeover})
				}
			}
		}
	}
	return pairs
}

// RandomPair returns the same pair for the same seed and table.
func RandomPair(table []Row, seed uint64) Pair {
	pairs := Pairs(table)
	return pairs[rand.New(rand.NewPCG(seed, 0)).IntN(len(pairs))]
}

// RunPair is Run for two faults. The reference host gets both.
func RunPair(t *testing.T, s Service, p Pair) {
	both := Row{
		Name:      p.String(),
		Prepare:   p.First.Prepare + "\n" + p.Second.Prepare,
		Timeout:   max(p.First.Timeout, p.Second.Timeout),
		Detection: max(p.First.Detection, p.Second.Detection),
		InDoubt:   p.First.InDoubt || p.Second.InDoubt,
		Harmless:  p.First.Harmless && p.Second.Harmless,
	}
	play(t, s, p.Takeover, both, p.First, p.Second)
}
