package cluster

import (
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster/settings"
)

// These rules of fencing are shared by the core, which follows them, and by forecasts of what it would do.

// FenceLimit is how many nodes may be fenced before the membership is smaller: a minority, or
// one, unless fencing_max_nodes says otherwise.
func (s *State) FenceLimit() int {
	if n := s.Agreed().FenceLimit; n > 0 {
		return n
	}
	return max(1, FailuresTolerated(len(s.Members)))
}

// CountsAsFenced tells whether a member counts towards FenceLimit: it is being fenced, that has
// failed so far, or it was fenced and still votes.
func (s *State) CountsAsFenced(m *Member) bool {
	isFencedVoter := m.State == NodeFenced && m.Voter
	return s.OpenFencing(m.Name) != nil || isFencedVoter || s.FencingTried(m)
}

// Bans tells whether a location keeps a fence device from a node.
func (c *Config) Bans(device, node string) bool {
	return slices.ContainsFunc(c.Locations, func(l Location) bool {
		return l.Resource == device && strings.EqualFold(l.Node, node) && strings.EqualFold(l.Score, "-infinity")
	})
}

// LevelApplies tells whether a fencing level is meant for a node.
func (c *Config) LevelApplies(l FencingLevel, node string) bool { return c.LevelMatcher(l)(node) }

// LevelMatcher is LevelApplies for many nodes: it compiles the level's pattern only once.
func (c *Config) LevelMatcher(l FencingLevel) func(node string) bool {
	switch {
	case l.Attribute != "":
		return func(node string) bool {
			value := ""
			if i := slices.IndexFunc(c.Nodes, func(n Node) bool { return strings.EqualFold(n.Name, node) }); i >= 0 {
				value = Value(c.Nodes[i].Attributes, l.Attribute)
			}
			return value == l.Value
		}
	case l.Pattern != "":
		p, err := settings.CompilePattern(l.Pattern)
		return func(node string) bool { return err == nil && p.MatchString(node) }
	}
	return func(node string) bool { return l.Target != "" && strings.EqualFold(l.Target, node) }
}

// PriorityDelay is the head start that one of a pair gives a target that runs what matters
// more. Where both matter alike it would only cost time.
func (s *State) PriorityDelay(caller, target string) time.Duration {
	if delay := s.Agreed().PriorityDelay; delay > 0 && s.priorityOf(caller) < s.priorityOf(target) {
		return delay
	}
	return 0
}

// priorityOf sums up the priorities of what a node was granted; a promoted
// instance counts one more.
func (s *State) priorityOf(node string) int {
	sum := 0
	for _, g := range s.Grants {
		if !g.HeldBy(node) {
			continue
		}
		sum += s.Agreed().Priority(g.Resource)
		if g.Role == GrantPromoted {
			sum++
		}
	}
	return sum
}

// WatchdogWait is how long after the commit of its loss a member's watchdog must have reset it (SAFETY.md#watchdog).
func (m *Member) WatchdogWait() time.Duration {
	span := m.Lease + m.WatchdogTimeout
	return span + span/50 + time.Second // drift of both clocks, and the device's granularity
}

// FencingFailed tells whether a member is lost, and an attempt to fence it has failed.
func (s *State) FencingFailed(m *Member) bool {
	return m.State == NodeLost && slices.ContainsFunc(s.Fencings, func(f Fencing) bool {
		return f.Target == m.Incarnation && f.ends() && f.Result == FencingFailed && !f.Void
	})
}

// quorumGrace is how long services outlast a lease where no other node counts on its end.
const quorumGrace = 30 * time.Second

// QuorumGrace is how long a node keeps its services after its lease has ended, before the policy
// "stop" applies (SAFETY.md#lease). With a watchdog, a tie-breaker or a ticket, others count on the lease alone.
func (c *Config) QuorumGrace() time.Duration {
	if c.Watchdog != nil || c.Tiebreaker != nil || len(c.TicketRules) > 0 {
		return 0
	}
	return quorumGrace
}
