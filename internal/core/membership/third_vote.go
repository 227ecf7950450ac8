package membership

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/core/fencing"
)

// Two voters that cannot fence each other need both for a quorum. With a third voter, even an absent
// one, any two of the three are enough (SAFETY.md#third-vote).

// PairRule reports whether two nodes should not be the only voters.
type PairRule func(a, b string) bool

// NeedThird returns the PairRule of a cluster.
func NeedThird(s *cluster.State) PairRule {
	canFence := func(node string) bool {
		return s.Agreed().Fencing && len(fencing.EndingBoot(fencing.Configured(s, node))) > 0
	}
	return func(a, b string) bool {
		return s.FormatInUse() >= cluster.FormatThirdVote && (!canFence(a) || !canFence(b))
	}
}

// withThird adds a member that is absent or leaving to two reachable voters that need a third.
func withThird(chosen, candidates []Candidate, needThird PairRule) []Candidate {
	if len(chosen) != 2 || heardOf(chosen) != 2 {
		return chosen
	}
	var others []Candidate
	for _, x := range candidates {
		// A reachable satellite gets its vote the usual way, by catching up.
		isCatchingUp := !x.Voter && x.Heard
		if x.HasLog && !x.NoVote && !isCatchingUp && !slices.Contains(chosen, x) {
			others = append(others, x)
		}
	}
	if len(others) == 0 || !needThird(chosen[0].Name, chosen[1].Name) {
		return chosen
	}
	third := slices.MinFunc(others, func(a, b Candidate) int {
		return cmp.Or(first(a.Voter, b.Voter), first(a.Heard, b.Heard), strings.Compare(a.Name, b.Name))
	})
	return append(chosen, third)
}
