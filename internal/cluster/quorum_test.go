package cluster

import "testing"

func TestCounts(t *testing.T) {
	for voters, want := range []struct{ majority, tolerated int }{{1, 0}, {1, 0}, {2, 0}, {2, 1}, {3, 1}, {3, 2}} {
		if m, f := Majority(voters), FailuresTolerated(voters); m != want.majority || f != want.tolerated {
			t.Errorf("%d voters: majority %d, tolerated %d; want %+v", voters, m, f, want)
		}
	}
}

func TestOnlyOneSideOfAPartitionHasAMajority(t *testing.T) {
	for voters := range 10 {
		for votes := range voters + 1 {
			here, there := IsMajority(votes, voters), IsMajority(voters-votes, voters)
			if tie := 2*votes == voters; here && there || !here && !there && !tie {
				t.Errorf("%d of %d voters: majority here %v, there %v", votes, voters, here, there)
			}
			if n := VotesMissing(votes, voters); !IsMajority(votes+n, voters) || n > 0 && IsMajority(votes+n-1, voters) {
				t.Errorf("%d of %d voters: %d are missing", votes, voters, n)
			}
		}
	}
}
