package forecast

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/membership"
	"linuxha/internal/view/readiness"
)

// withVoters completes the change of voters that follows if a new configuration sets or removes vote = false.
func withVoters(facts readiness.Facts, before *cluster.State) readiness.Facts {
	next := *facts.State
	if !slices.ContainsFunc(next.Members, func(m cluster.Member) bool { return next.Config.MayVote(m.Name) != before.Config.MayVote(m.Name) }) {
		return facts
	}
	var candidates []membership.Candidate
	for i := range next.Members {
		m := &next.Members[i]
		online := m.State == cluster.NodeOnline
		candidates = append(candidates, membership.Candidate{
			ID: m.RaftID, Name: m.Name, Voter: m.Voter, Witness: next.IsWitness(m), NoVote: !next.Config.MayVote(m.Name),
			Leader: m.Name == facts.Leader, Online: online, Heard: online, CaughtUp: online, Off: m.Off(), HasLog: m.Incarnation.Counter > 0,
		})
	}
	voters := membership.Voters(candidates, membership.NeedThird(&next))
	next.Members = slices.Clone(next.Members)
	for i := range next.Members {
		next.Members[i].Voter = slices.Contains(voters, next.Members[i].RaftID)
	}
	facts.State = &next
	return facts
}
