// Package membership chooses the voters, from the committed state and from heartbeats.
package membership

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// MaxVoters is the largest number of voters.
const MaxVoters = 7

// Candidate is a member as far as voting goes.
type Candidate struct {
	ID       uint64 // Raft id
	Name     string
	Voter    bool // in the applied configuration
	Witness  bool
	NoVote   bool // it has vote = false
	Leader   bool
	Online   bool
	Heard    bool // it is reachable now
	CaughtUp bool // has nearly all of the log
	HasLog   bool // it is a member that has taken part in this lineage, so it can vote as soon as it returns
	Off      bool // confirmed off, or left with everything stopped
	Stopping bool // it was asked to leave
	Leaving  bool // it is up, has stopped everything, and is about to go
}

// resigns tells whether a voter gives up its vote as soon as the others can do without it.
func (x Candidate) resigns() bool {
	if x.Leaving {
		return true
	}
	return x.NoVote && x.Online && x.Heard
}

// Target returns how many of n nodes vote: 1, 3, 5 or 7 where possible.
func Target(n int) int {
	switch {
	case n >= MaxVoters:
		return MaxVoters
	case n <= 2:
		return n
	default:
		return n - (n+1)%2
	}
}

// votingNodes returns how many of n regular nodes vote. A witness counts before the number is rounded
// down, so that two sites of two nodes each have a majority with it.
func votingNodes(n int, hasWitness bool) int {
	if hasWitness {
		return min(n, Target(n+1))
	}
	return Target(n)
}

// Voters returns the Raft IDs that should vote, ascending (SAFETY.md#voters). The result is empty if no
// member could vote.
//
//   - A voter that is off loses its vote, except for the one that withThird keeps.
//   - A voter that is unreachable but not confirmed off stays, and meanwhile no other voter has to go.
//   - A voter that is leaving, or has NoVote, goes if the reachable voters are a majority without it.
//     Otherwise it counts for as long as it is up. A member with NoVote is never added.
//   - A witness votes only while the number of voting nodes is even.
//   - Nothing changes while no majority of the new voters is reachable.
func Voters(candidates []Candidate, needThird PairRule) []uint64 {
	var keep, spare, witnesses []Candidate
	uncertain := false
	for _, x := range candidates {
		stays := x.Voter && !x.Off && !x.resigns()
		switch {
		case x.NoVote && !stays:
		case x.Witness:
			if stays || x.Online && x.CaughtUp {
				witnesses = append(witnesses, x)
			}
		case stays:
			keep = append(keep, x)
			uncertain = uncertain || !x.Online
		case x.Online && x.CaughtUp:
			spare = append(spare, x)
		}
	}
	if len(keep)+len(spare) == 0 { // no node could take their votes, and a witness alone should not
		keep = slices.DeleteFunc(slices.Clone(candidates), func(x Candidate) bool { return !x.NoVote || !x.Voter || x.Off || x.Leaving })
	}
	order := func(a, b Candidate) int {
		return cmp.Or(first(a.Leader, b.Leader), first(a.Online, b.Online), strings.Compare(a.Name, b.Name))
	}
	slices.SortFunc(keep, order)
	slices.SortFunc(spare, order)
	slices.SortFunc(witnesses, func(a, b Candidate) int {
		return cmp.Or(first(a.Voter, b.Voter), strings.Compare(a.Name, b.Name))
	})
	want := votingNodes(len(keep)+len(spare), len(witnesses) > 0)
	chosen := keep
	if len(chosen) > want && !uncertain {
		chosen = chosen[:want]
	}
	chosen = append(slices.Clone(chosen), spare[:max(0, min(want-len(chosen), len(spare)))]...)
	seat := func(nodes []Candidate) []Candidate {
		if len(witnesses) > 0 && len(nodes)%2 == 0 {
			return append(slices.Clone(nodes), witnesses[0])
		}
		return nodes
	}
	chosen = keepMajority(seat(chosen), candidates)
	chosen = seat(slices.DeleteFunc(chosen, func(x Candidate) bool { return x.Witness })) // those who stay count, too
	chosen = withThird(chosen, candidates, needThird)
	if !cluster.IsMajority(heardOf(chosen), len(chosen)) && len(chosen) > 0 {
		// These voters could not commit their own configuration. It would come into force much later,
		// perhaps with voters that are permanently gone.
		chosen = slices.DeleteFunc(slices.Clone(candidates), func(x Candidate) bool { return !x.Voter })
	}
	ids := make([]uint64, 0, len(chosen))
	for _, x := range chosen {
		ids = append(ids, x.ID)
	}
	slices.Sort(ids)
	return ids
}

// Next returns the voters of the leader's next configuration, ascending. A leader that is not among
// Voters hands over before anyone is removed: if it went later than the others, it could be left as
// one of two, which a witness never may. Until then it only adds voters. If that would seat a
// witness beside an odd number of nodes, a voter that is on its way out goes at once.
func Next(candidates []Candidate, needThird PairRule) []uint64 {
	wanted := Voters(candidates, needThird)
	isWanted := func(x Candidate) bool { return slices.Contains(wanted, x.ID) }
	var next []uint64
	var outgoing []Candidate
	adds, witness := false, false
	for _, x := range candidates {
		isAboutToLeave := x.Heard && x.Stopping
		switch {
		case x.Leader && isWanted(x):
			return wanted
		case !x.Voter && !isWanted(x):
			continue
		case x.Leader: // It keeps its vote until it has handed over.
		case !isWanted(x) || isAboutToLeave:
			outgoing = append(outgoing, x)
		}
		next, adds, witness = append(next, x.ID), adds || !x.Voter, witness || x.Witness
	}
	if adds && witness && len(next)%2 == 0 && len(outgoing) > 0 {
		gone := slices.MinFunc(outgoing, func(a, b Candidate) int {
			return cmp.Or(first(!isWanted(a), !isWanted(b)), first(!a.Heard, !b.Heard), strings.Compare(a.Name, b.Name))
		})
		next = slices.DeleteFunc(next, func(id uint64) bool { return id == gone.ID })
	}
	slices.Sort(next)
	return next
}

// MajorityStays reports whether the reachable voters that are not about to leave are a majority.
func MajorityStays(candidates []Candidate) bool {
	voters, staying := 0, 0
	for _, x := range candidates {
		if !x.Voter {
			continue
		}
		voters++
		if x.Heard && !x.Off && !x.Leaving {
			staying++
		}
	}
	return cluster.IsMajority(staying, voters)
}

func heardOf(list []Candidate) (n int) {
	for _, x := range list {
		if x.Heard {
			n++
		}
	}
	return n
}

// keepMajority adds resigning voters to chosen, by name, until its reachable members are a majority.
func keepMajority(chosen, candidates []Candidate) []Candidate {
	heard := heardOf(chosen)
	leaving := slices.Clone(candidates)
	slices.SortFunc(leaving, func(a, b Candidate) int { return strings.Compare(a.Name, b.Name) })
	for _, x := range leaving {
		if cluster.IsMajority(heard, len(chosen)) {
			break
		}
		if x.Voter && x.resigns() && x.Heard && !x.Off {
			chosen, heard = append(chosen, x), heard+1
		}
	}
	return chosen
}

// first orders what has a property before what has not.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
