package config

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// CheckVotes refuses a configuration that leaves no member to vote, and remarks on what it costs
// if vote = false leaves only one or two.
func CheckVotes(cfg *cluster.Config, members []cluster.Member) []Problem {
	first := slices.IndexFunc(members, func(m cluster.Member) bool { return !cfg.MayVote(m.Name) })
	if first < 0 {
		return nil
	}
	var voters []string
	witnesses := 0
	for _, m := range members {
		switch {
		case !cfg.MayVote(m.Name) && m.Witness:
			return []Problem{{At: "node " + m.Name, Member: "vote", Text: "it has joined as a witness, whose only task is to vote", Hint: "remove vote = false"}}
		case !cfg.MayVote(m.Name):
		case m.Witness || slices.ContainsFunc(cfg.Nodes, func(n cluster.Node) bool { return n.Witness && n.Name == m.Name }):
			witnesses++
		default:
			voters = append(voters, m.Name)
		}
	}
	p := Problem{At: "node " + members[first].Name, Member: "vote"}
	switch {
	case len(voters) == 0:
		p.Text, p.Hint = "no voter would be left", "at least one node that has joined, and is not a witness, must be without vote = false"
	case len(voters) == 1:
		p.Text, p.Remark = fmt.Sprintf("%s is the only voter: if it fails, is stopped or reboots, the cluster has no quorum and nothing is recovered", voters[0]), true
	case len(voters) == 2 && witnesses == 0:
		p.Text, p.Remark = fmt.Sprintf("only %s and %s vote: a failover needs fence devices, because watchdogs and a tie-breaker do not help two voters with a satellite", voters[0], voters[1]), true
	default:
		return nil
	}
	return []Problem{p}
}
