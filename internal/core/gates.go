package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/revocation"
)

// This file connects package revocation to the core (SAFETY.md#revocation).

// steerGates returns Ready.Gates. A new daemon leaves its predecessor's gates alone until it has a lease.
func (c *Core) steerGates() *[]event.Gate {
	k, m := &c.lease, c.memberOfThisBoot()
	switch {
	case c.exitsWithAllStopped():
		return k.gates.Steer(nil, 0) // Otherwise an administrator could not use the port without the cluster.
	case m == nil || m.State == cluster.NodeFenced || c.disk.first():
		return nil
	case len(m.Gates) > 0 && c.keepsAsPair():
		return k.gates.Steer(m.Gates, c.now.Boot.Truncate(c.renewalInterval())+c.leaseDuration())
	case m.Incarnation != c.self:
		return nil
	case k.everHeld:
		return k.gates.Steer(m.Gates, k.askedAt+c.leaseDuration())
	case len(m.Gates) == 0, len(m.BarredGates()) > 0:
		return k.gates.Steer(m.Gates, 0)
	}
	return nil
}

// exitsWithAllStopped reports whether the daemon ends after a shutdown or a removal, and leaves nothing running.
func (c *Core) exitsWithAllStopped() bool {
	if !c.over {
		return false
	}
	leavesCluster := c.shutsDown() || c.hasAppliedRemoval()
	return leavesCluster && c.executor.Idle() && !c.executor.Lost()
}

// keepGates stops what was revoked from this node, and reports the state of its gates to the log.
func (c *Core) keepGates() {
	m := c.memberOfThisDaemon()
	if m == nil { // A daemon that is catching up may see a revocation that has long ended.
		return
	}
	c.executor.Revoke(c.now, revocation.Parts(m))
	if len(m.Gates) == 0 || m.State == cluster.NodeLost || !c.quorate() {
		return
	}
	yielded := func(g *cluster.Gate) bool { return c.executor.HasEnded(g.Parts) && c.state.HasYielded(m, g) }
	for _, command := range c.lease.gates.Proposals(c.now.Mono, m, yielded) {
		c.requested(event.Requested{Request: event.Request{Commands: []cluster.Command{command}}})
	}
}

// closedGates returns Local.ClosedGates. The predecessor's gates have closed if this daemon's first
// lease is overdue.
func (c *Core) closedGates() (ids []string) {
	k, m := &c.lease, c.state.Member(c.self.Node)
	hasGates := m != nil && len(m.Gates) > 0
	awaitsFirstLease := !k.everHeld && k.askedAt != 0
	if !hasGates || !awaitsFirstLease || c.countsAsLeased() {
		return k.gates.Closed(c.now.Boot)
	}
	for _, g := range m.Gates {
		if g.State != cluster.GateWanted {
			ids = append(ids, g.Resource)
		}
	}
	return ids
}

// restartClosesGate reports whether a primary's lease goes on, but its next daemon would get none:
// that takes a commit, and a write of its own.
func (c *Core) restartClosesGate() bool {
	if revocation.PrimaryGate(c.state, c.self.Node) == nil || !c.quorate() {
		return false
	}
	return !c.disksWork() || c.diskOf(c.self.Node).Stalled()
}

// gateNeedsLink reports whether this node or a peer is a primary that serves only with a lease.
// Holding back a link that has flapped would close its gate.
func (c *Core) gateNeedsLink(peer string) bool {
	return revocation.PrimaryGate(c.state, peer) != nil || revocation.PrimaryGate(c.state, c.self.Node) != nil
}

// mayBeDeposed reports whether an operation demotes a primary behind a closed gate. A clean shutdown
// would wait for replicas in vain, and archive WAL that a successor may have abandoned.
func (c *Core) mayBeDeposed(op *event.Operation) bool {
	return op.Action == "demote" && op.Order == 0 && slices.Contains(c.closedGates(), op.Name)
}

// inMinority reports whether the others may be about to revoke this node's databases. Silence proves
// nothing to a daemon that has just started, or between two voters before one has the tie-breaker.
func (c *Core) inMinority() bool {
	return len(c.state.Agreed().Revocable()) > 0 && c.lease.everHeld && !c.raft.Pair() && !c.hearsMajority()
}

// leadRevocations proposes the revocations that are due.
func (c *Core) leadRevocations() {
	if c.hasDiverged() { // A leader of the diverged lineage may be giving leases.
		c.lead.revocations = revocation.Timer{}
		return
	}
	for _, command := range c.lead.revocations.Due(c.now, c.state, c.judgeForRevocation) {
		if g := command.Gate; c.want(revokeKey(g.Incarnation.Node, g.Resource), command) {
			c.trace("revokes %s from %s", g.Resource, g.Incarnation.Node)
		}
	}
}

func revokeKey(node, id string) string { return "revoke/" + node + "/" + id }

func (c *Core) judgeForRevocation(m *cluster.Member) revocation.Evidence {
	v := c.peer(m.Name)
	var patience time.Duration
	alive := m.Name == c.self.Node || v.Reachable || c.asks(m)
	if !alive {
		x, e := c.suspect(m, v, false)
		patience = x.Began + c.waitPolicy().RevocationWait(e.Disturbed) - c.now.Mono
	}
	return revocation.Evidence{Patience: patience, Alive: alive, Applied: c.knownTo(m.Incarnation)}
}

// awaitsRevocation reports whether a revocation is pending, so that a plan would be premature.
func (c *Core) awaitsRevocation() bool {
	return slices.ContainsFunc(c.state.Members, func(m cluster.Member) bool { return revocation.Pending(c.state, &m) })
}
