package core

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// One of two voters that has lost its state cannot vote for its own readmission (SAFETY.md#lost-state).

// unfencedPair reports whether the cluster has two members, and no means to decide between them.
func (c *Core) unfencedPair() bool {
	s := c.state
	fenceable := func(m cluster.Member) bool { return m.WatchdogTimeout > 0 || c.canEnd(m.Name) }
	return len(s.Members) == 2 && s.Tiebreaker == nil && s.Config.Watchdog == nil && !slices.ContainsFunc(s.Members, fenceable)
}

// gaveUpState reports whether a member's own host has asked to rejoin this lineage since its last heartbeat.
func (c *Core) gaveUpState(name string) bool {
	s := c.signOf(name)
	if !c.asksToJoinThisLineage(s) || s.Clone {
		return false
	}
	v := c.peer(name)
	return !v.Heard && v.HeardAt < c.boot.signs[name].at
}

// continueToReadmit takes that request as the deciding vote. It does not show that the peer is off.
func (c *Core) continueToReadmit() {
	m := c.other()
	if m == nil || c.forcing != nil || !c.gaveUpState(m.Name) || !c.unfencedPair() {
		return
	}
	s := c.signOf(m.Name)
	hasContinuedAlone := s.Former != "" && !c.related(s.Former)
	if s.Copied || hasContinuedAlone {
		return // The original may still run, or this node lacks the peer's commits.
	}
	if len(c.state.Agreed().Replicated()) > 0 || len(c.state.Volumes) > 0 {
		return // The peer may have lost all trace of a forced quorum, and of a promotion after it.
	}
	if c.mayLeadSinceBoot() && c.mayFenceAlone() && c.checkContinueAlone(m) == nil {
		c.fork = &forking{reason: event.Forced{Readmits: m.Name}}
	}
}

// awaitingForce returns the members without state, if only forced quorum can readmit them and it
// would exclude no node.
func (c *Core) awaitingForce() (names []string) {
	if c.leaderHeard() || c.hearsMajority() {
		return nil
	}
	if c.state.Tiebreaker != nil || c.races() {
		return nil // This node can get a deciding vote.
	}
	for _, name := range c.appendPeers(nil) {
		if c.gaveUpState(name) && !c.restarts(name) {
			names = append(names, name)
		} else if !c.peer(name).Reachable {
			return nil
		}
	}
	return names
}
