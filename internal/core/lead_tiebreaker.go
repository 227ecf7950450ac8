package core

import (
	"fmt"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
)

// mayCreateRecord tells whether this node would activate a new record (T6). A sole voter does not
// wait for the store to prove itself: after forced quorum, the old record must go at once.
func (c *Core) mayCreateRecord() bool {
	if !c.settled() || !c.holdsLease() || c.state.Stop != nil {
		return false
	}
	if c.deactivation() != nil || !c.state.Config.AllMayVote(c.state.Members) {
		return false
	}
	if c.state.Tiebreaker != nil || c.soleVoter() {
		return true
	}
	return c.peerHasAll() && c.tie.monitor.Works(c.now.Mono)
}

// deactivation returns the change that ends the active tie-breaker, or nil if it stays.
func (c *Core) deactivation() *cluster.TiebreakerChange {
	active, configured := c.state.Tiebreaker, c.state.Config.Tiebreaker
	switch {
	case active == nil:
		return nil
	case configured == nil:
		return &cluster.TiebreakerChange{Reason: "it was removed from the configuration"}
	case !active.Store.SameAddress(configured):
		return &cluster.TiebreakerChange{Reason: "another store is configured"}
	case !active.Store.SameRecord(configured):
		return &cluster.TiebreakerChange{Reason: "another token is configured"}
	case len(c.state.Members) > 2:
		return &cluster.TiebreakerChange{Reason: "the cluster has more than two members"}
	case !c.state.Config.AllMayVote(c.state.Members):
		return &cluster.TiebreakerChange{Reason: "a node has vote = false"}
	case c.tie.monitor.Failed(c.now.Mono):
		return &cluster.TiebreakerChange{Reason: fmt.Sprintf("its store has been unusable for %v", tiebreaker.GiveUpAfter), Fault: true}
	}
	return nil
}

// tiebreakerChange returns the change that is due, or nil.
func (c *Core) tiebreakerChange() *cluster.TiebreakerChange {
	if change := c.deactivation(); change != nil {
		return change
	}
	id, why := c.tie.keeper.Created()
	if id == "" || id == c.state.TiebreakerID() || !c.mayCreateRecord() {
		return nil
	}
	return &cluster.TiebreakerChange{ID: id, Store: *c.state.TiebreakerStore(), Reason: why, Fault: c.state.Tiebreaker != nil}
}

// reviewTiebreaker commits that change as Raft commits a change of voters (T5). If the other node
// fails before the commit, this one is left without a lease, so it is asked just before.
func (c *Core) reviewTiebreaker() {
	due := func() bool { return c.tiebreakerChange() != nil && !c.raft.ConfPending() && c.disksWork() }
	if c.now.Mono < c.lead.tiebreakerAt || !due() {
		return
	}
	c.lead.tiebreakerAt = c.now.Mono + c.detector.Times().Dead
	c.confirmThen(func() {
		if !due() {
			return
		}
		data, err := cluster.EncodeEntry(&cluster.Entry{
			Version: c.state.FormatInUse(), Time: c.now.Wall, Commands: []cluster.Command{{Tiebreaker: c.tiebreakerChange()}},
		})
		if err == nil {
			err = c.raft.ProposeAsConf(data)
		}
		if err != nil {
			c.trace("tie-breaker: %v", err)
		}
	})
}

// mayAddVoter tells whether the tie-breaker lets this leader give another node a vote (T4).
func (c *Core) mayAddVoter() bool {
	if c.state.Tiebreaker == nil {
		return true
	}
	return len(c.state.Members) <= 2 && c.holdsTiebreaker()
}
