package core

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/event"
)

// tiebreaking connects package tiebreaker to the core (SAFETY.md#tie-breaker).
type tiebreaking struct {
	keeper  *tiebreaker.Keeper
	monitor tiebreaker.Monitor
	store   *tiebreaker.Store // that monitor follows
	lostAt  time.Duration     // since when the other voter is lost; 0: it is not
	proof   uint64            // the first disk batch that was handed out after that
	due     time.Duration     // when this node will take the record; 0: it does not plan to
}

// holdsTiebreaker tells whether this node has taken the active record for itself.
func (c *Core) holdsTiebreaker() bool { return c.tie.keeper.Holds(c.state.TiebreakerID()) }

// keepTiebreaker uses the record, and continues alone if it has won it.
func (c *Core) keepTiebreaker() {
	t := &c.tie
	if f := c.fork; f != nil {
		if f.out || !f.reason.Tiebreaker {
			return
		}
	}
	// While a fork waits for the disk, the peer may return, and have this node acknowledge a change
	// of the tie-breaker that the fork would discard (T5).
	c.followLoss()
	if c.fork != nil && c.hasWon() {
		return
	}
	c.fork, t.due = nil, c.takeAt()
	v := c.tiebreakerView()
	if r := t.keeper.Step(&v); r != nil {
		c.out.Tiebreaker = r
	}
	if memory := t.keeper.Memory(); memory != c.identity.Tiebreaker {
		c.identity.Tiebreaker, c.disk.identity = memory, true
	}
	if t.store != v.Store && !t.store.SameRecord(v.Store) {
		t.monitor = tiebreaker.Monitor{}
	}
	if t.store = v.Store; v.Store == nil {
		return
	}
	if peer := c.partner(); peer != nil && c.peer(peer.Name).Reachable {
		t.monitor.Observe(c.now.Mono, t.keeper.Reach(), c.peer(peer.Name).Packet.Tiebreaker, func() bool {
			return c.canEnd(peer.Name) && c.canEnd(c.self.Node)
		})
	} else {
		t.monitor.Pause() // Without a tie-breaker, a node that is alone could only lose rights.
	}
	if c.hasWon() {
		c.beginFork(event.Forced{Tiebreaker: true, Reason: c.peer(c.other().Name).Reason, Took: c.now.Mono - t.lostAt})
	}
}

// hasWon tells whether this node has lost the other voter and holds the record (T3).
func (c *Core) hasWon() bool {
	return c.tie.lostAt > 0 && c.holdsTiebreaker() && !c.votersPending() && c.mayTake()
}

// reliesOnTiebreaker tells whether this node has no peer to renew its lease, and keeps its
// services by the record or is about to. A hold does not survive a restart of the daemon.
func (c *Core) reliesOnTiebreaker() bool {
	m := c.other()
	if m == nil || c.state.Tiebreaker == nil {
		return false
	}
	return !c.peer(m.Name).Reachable && c.mayLeadSinceBoot() && c.countsAsLeased()
}

// partner returns the other one of two members, whether or not it votes; nil if there are not two.
func (c *Core) partner() *cluster.Member {
	i := c.recordSlot()
	if len(c.state.Members) != 2 || i < 0 {
		return nil
	}
	return &c.state.Members[1-i]
}

// recordSlot is this node's area on a shared disk.
func (c *Core) recordSlot() int {
	return slices.IndexFunc(c.state.Members, func(m cluster.Member) bool { return m.Name == c.self.Node })
}

func (c *Core) tiebreakerView() tiebreaker.View {
	v := tiebreaker.View{Now: c.now.Mono, Wall: c.now.Wall, Active: c.state.TiebreakerID()}
	store := c.state.TiebreakerStore()
	if store == nil || len(c.state.Members) > 2 || c.recordSlot() < 0 {
		return v
	}
	v.Store, v.Cluster, v.Slot = store, c.state.Origin(), c.recordSlot()
	v.Self, v.Voters, v.Steady, v.Applied = c.identity.RaftID, c.raft.Conf().GetVoters(), !c.votersPending(), c.state.Index
	v.LastIndex, v.LastTerm = c.raft.Last()
	_, v.AppliedTerm, _ = c.raft.Committed(v.Applied)
	v.Take, v.Share, v.Create = v.Active != "" && c.needsTiebreaker(), c.peerHasAll(), c.mayCreateRecord()
	if m := c.other(); m != nil && c.peer(m.Name).Reachable {
		v.PeerExcluded = c.peer(m.Name).Packet.Tiebreaker.Excluded
	}
	v.Waiting = c.now.Mono < c.tie.due
	v.Force, v.NewID = c.isForcing(), c.random.id
	return v
}

// peerHasAll tells whether the other of two voters has synced all that is committed (T4). What was
// committed after it got its vote needed its disk anyway. The record's index and term cover the entries
// that were committed together with that change.
func (c *Core) peerHasAll() bool {
	m := c.other()
	if m == nil {
		return false
	}
	v := c.peer(m.Name)
	return v.Reachable && v.Packet.RaftID == m.RaftID && v.Packet.Voters >= c.raft.ConfIndex()
}

// followLoss notes when the other voter becomes unreachable, and tests this node's disk then: a
// host whose disk hangs must not be the first to take the record.
func (c *Core) followLoss() {
	t, m := &c.tie, c.other()
	if m == nil || c.state.Tiebreaker == nil {
		t.lostAt = 0
		return
	}
	switch v := c.peer(m.Name); {
	case v.Reachable, v.New, c.restarts(m.Name), c.detector.InDoubt(c.now.Mono), !c.mayLeadSinceBoot() && c.inStartGrace():
		t.lostAt = 0
	case t.lostAt == 0 && !c.awaitsDaemon(m):
		t.lostAt, t.proof, c.disk.identity = c.now.Mono, c.disk.seq+1, true
	}
}

// awaitsDaemon tells whether this daemon is too new to take the other voter for lost.
func (c *Core) awaitsDaemon(m *cluster.Member) bool {
	return c.inStartGrace() && c.peer(m.Name).Packet.Counter == 0
}

// mayTake tells whether this node could serve as the survivor of two voters.
func (c *Core) mayTake() bool {
	self := c.state.Member(c.self.Node)
	doomed := self.Incarnation.Boot == c.self.Boot && c.state.LossIsFinal(self)
	stopped := c.state.HasStopped() && self.Incarnation == c.self
	return c.mayFenceAlone() && !doomed && !stopped && c.disk.failed == nil
}

// needsTiebreaker tells whether this node should hold the record now. A sole voter always does:
// it needs the record after a boot (T7), and to give the other node a vote (T4).
func (c *Core) needsTiebreaker() bool {
	if c.soleVoter() {
		return c.mayLeadSinceBoot() || !c.inStartGrace()
	}
	return c.tie.due > 0 && c.now.Mono >= c.tie.due
}

// takeAt returns when one of two voters should take the record; 0: it has no reason to.
func (c *Core) takeAt() (due time.Duration) {
	t, m := &c.tie, c.other()
	if m == nil || c.state.Tiebreaker == nil {
		return 0
	}
	if !c.mayTake() {
		return 0
	}
	age := c.now.Boot - c.lease.askedAt
	peerIsLost := t.lostAt > 0
	leaseRunsLow := c.lease.askedAt != 0 && age >= (tiebreaker.Standing{}).LeaseLimit(c.leaseDuration())
	if !peerIsLost && !leaseRunsLow {
		return 0
	}
	standing := c.standing(m)
	if peerIsLost && c.disk.hasWritten(t.proof) {
		due = t.lostAt + standing.Delay()
	} else {
		standing.Outranked = standing.Outranked || peerIsLost || c.diskOf(c.self.Node).Stalled()
	}
	if !c.mayLeadSinceBoot() {
		return due
	}
	if hasServicesToKeep := c.holdsLease() || !c.nothingRuns(); hasServicesToKeep {
		due = earlier(due, max(1, c.now.Mono+standing.LeaseLimit(c.leaseDuration())-age))
	}
	return due
}

// standing ranks this node as in the fencing race of two voters.
func (c *Core) standing(m *cluster.Member) tiebreaker.Standing {
	v, surveys := c.peer(m.Name), &c.two.surveys
	self, peer := c.contender(c.self.Node, m.Name), c.contender(m.Name, c.self.Node)
	return tiebreaker.Standing{
		Outranked: peer.Outranks(self), Isolated: surveys.Isolated() && !self.Irreplaceable(peer), Unopposed: v.Heard && v.Stalled,
	}
}

// tiebreakerSign looks for a sign of life in the record before quorum is forced. done tells
// whether it was watched for long enough.
func (c *Core) tiebreakerSign() (done bool, refusal *event.Refusal) {
	inUse, known := c.tie.keeper.InUse(c.now.Mono)
	if peer := c.partner(); inUse && peer != nil && !c.peer(peer.Name).Reachable {
		return true, event.Refuse(cluster.RefusedUnsafe, "%s wrote to the tie-breaker within the last %v, so it is not off: power it off, wait that long, and try again",
			peer.Name, tiebreaker.LifeWindow)
	}
	return known, nil
}

// revokesRecord tells whether forced quorum still waits for the write that keeps the other node
// from winning after a boot (T7). If that fails, the leader retries it.
func (c *Core) revokesRecord(o *forceRequest) bool {
	store := c.state.TiebreakerStore()
	id, _ := c.tie.keeper.Created()
	return store != nil && c.partner() != nil && id == "" && c.now.Mono-o.since < 3*store.RequestTimeout()
}

// tiebreakerEvent is what the first entry of a lineage says if the record has decided.
func (c *Core) tiebreakerEvent(f *event.Forced) cluster.Command {
	text := fmt.Sprintf("%s took the tie-breaker and continues alone", c.self.Node)
	if peer := c.partner(); peer != nil && f.Reason != "" {
		text += fmt.Sprintf(" (%s: %s)", peer.Name, f.Reason)
	}
	return cluster.Command{Event: &cluster.Event{Kind: "quorum", Severity: "warning", Node: c.self.Node, Text: text, Took: f.Took}}
}

// tiebreakerReport returns this node's view for status.
func (c *Core) tiebreakerReport() *tiebreaker.Report {
	if c.state.TiebreakerStore() == nil {
		return nil
	}
	peer := c.partner()
	r := c.tie.keeper.Report(func(id uint64) string {
		if id != c.identity.RaftID && peer != nil {
			return peer.Name // also under a Raft ID that this node has missed
		}
		return c.self.Node
	})
	if peer != nil && c.peer(peer.Name).Heard {
		r.Peer = c.peer(peer.Name).Packet.Tiebreaker
	}
	return r
}
