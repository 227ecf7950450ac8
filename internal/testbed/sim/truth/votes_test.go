package truth

import "testing"

// Only the first node that applies a change reports it, so the verdict must not depend on which one.
func TestAWitnessVotesInAPairOnlyAfterVotingAlone(t *testing.T) {
	type report struct {
		node   string
		voters []string
	}
	alone, pair, all := []string{"w"}, []string{"a", "w"}, []string{"a", "b", "w"}
	for name, tc := range map[string]struct {
		reports  []report
		breaches int
	}{
		"alone just before":                 {[]report{{"w", alone}, {"w", pair}}, 0},
		"alone just before, seen elsewhere": {[]report{{"w", all}, {"a", alone}, {"w", pair}}, 0},
		"never alone":                       {[]report{{"w", all}, {"w", pair}}, 1},
		"alone earlier":                     {[]report{{"w", alone}, {"a", all}, {"w", pair}}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			truth := New()
			truth.Witness("w")
			truth.PowerOn("a", "1")
			truth.PowerOn("b", "1")
			for _, r := range tc.reports {
				truth.Votes(0, r.node, r.voters, nil)
			}
			if len(truth.Breaches) != tc.breaches {
				t.Errorf("got %v, want %d breaches", truth.Breaches, tc.breaches)
			}
		})
	}
}
