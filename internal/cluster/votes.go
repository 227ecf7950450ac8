package cluster

import (
	"slices"
	"strings"
)

// MayVote reports whether a node may be a voter: its block does not set vote = false.
func (c *Config) MayVote(name string) bool {
	return !slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.NoVote && strings.EqualFold(n.Name, name) })
}

func (c *Config) hasNonVoters() bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.NoVote })
}

// AllMayVote reports whether none of some members has vote = false.
func (c *Config) AllMayVote(members []Member) bool {
	return !slices.ContainsFunc(members, func(m Member) bool { return !c.MayVote(m.Name) })
}

// TiebreakerUnused returns why a cluster of these members has no use for a tie-breaker, or "".
func (c *Config) TiebreakerUnused(members []Member) string {
	switch {
	case len(members) > 2:
		return "the cluster has more than two nodes"
	case !c.AllMayVote(members):
		return "a node has vote = false"
	}
	return ""
}
