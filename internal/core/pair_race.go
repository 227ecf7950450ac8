package core

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/core/suspicion"
)

// Two voters that have lost each other may both fence. This file decides when it is this node's
// turn, so that the one which can serve survives (SAFETY.md#fencing-race).

// keepSurveys has the driver examine the network. That happens rarely while the other voter is heard,
// and after half a dead time of silence, so that the answer is there when the peer counts as lost.
func (c *Core) keepSurveys() {
	m := c.other()
	if m == nil {
		return
	}
	t, v, silent := c.detector.Times(), c.peer(m.Name), ""
	if !v.Reachable || c.now.Mono-v.HeardAt > max(t.Dead/2, 2*t.Interval) {
		silent = m.Name
	}
	if s := c.two.surveys.Next(c.now.Mono, silent, t.Dead); s != nil {
		c.out.Survey = s
	}
}

// surveyed takes the driver's answer.
func (c *Core) surveyed(e event.Surveyed) {
	if c.two.surveys.Take(e) {
		c.suspects.Disturb(c.now.Mono)
	}
}

// races reports whether this node has lost the other voter and may fence it, or has just done so.
func (c *Core) races() bool {
	if c.fork != nil {
		return true
	}
	m := c.other()
	return m != nil && c.mayLeadSinceBoot() && c.mayFenceAlone() && c.checkFencePeer(m) == nil
}

// hasTurn tells whether this node has waited long enough for the other voter.
func (c *Core) hasTurn(m *cluster.Member) bool {
	p, v := &c.two, c.peer(m.Name)
	if p.unmet && c.watchedFor() < c.detector.Times().Dead {
		return false
	}
	if !p.unmet && c.state.LossIsFinal(m) {
		return true
	}
	x, e := c.suspect(m, v, c.needsCommit())
	e.Rebooting = c.isWithin(suspicion.IdleWait, c.solo.hitAt)
	self, peer := c.contender(c.self.Node, m.Name), c.contender(m.Name, c.self.Node)
	givesWay := p.surveys.Isolated() && !self.Irreplaceable(peer)
	peerDiskIsDown := v.Heard && v.Stalled
	race := suspicion.Race{
		Self: self, Peer: peer, Evidence: e,
		Isolated: givesWay || p.unmet,
		Stalled:  p.surveys.Stalled() || peerDiskIsDown,
		Absent:   p.surveys.Absent() && v.Packet.Watchful,
	}
	if p.unmet { // This daemon does not know when the silence began, and the peer may be waiting for its restart.
		race.PeerWaits = restartGrace
	}
	if x.Due > c.now.Mono {
		race.Waited = c.now.Mono - x.Began
	}
	turn := c.waitPolicy().Turn(race)
	if !c.waited(m, x, turn) {
		return false
	}
	return e.NoPower || !p.surveys.Awaited()
}

func (c *Core) contender(node, target string) suspicion.Contender {
	return suspicion.ContenderOf(c.state, node, suspicion.StakeOf(c.state, node), target)
}

// needsCommit reports whether work is waiting that two voters can only commit together.
func (c *Core) needsCommit() bool {
	needsQuorum := func(r event.OrderResult) bool { return !c.state.Agreed().Stateless(r.Operation.Name) }
	isUnsettled := func(m cluster.Member) bool {
		isJoiningSelf := m.State == cluster.NodeJoining && m.Name == c.self.Node
		return m.State == cluster.NodeLost || isJoiningSelf
	}
	switch {
	case slices.ContainsFunc(c.executor.Results(), needsQuorum),
		slices.ContainsFunc(c.requests.list, (*request).changesCluster),
		slices.ContainsFunc(c.state.Members, isUnsettled),
		c.lead.term != 0 && c.engine.Active():
		return true
	}
	return c.servicesWait()
}

// changesCluster reports whether a request does more than keep records, which can wait for the peer.
func (q *request) changesCluster() bool {
	isChange := func(x cluster.Command) bool {
		isFlush := x.Replication != nil && x.Replication.Change.Kind == replication.ChangeFlush
		isRecord := x.Event != nil || x.Outbox != nil || x.Called != nil
		return !isRecord && !isFlush
	}
	return q.body.Fence != nil || q.body.Refresh != nil || slices.ContainsFunc(q.body.Commands, isChange)
}

// servicesWait reports whether a leader would now recover a service that is down.
func (c *Core) servicesWait() bool {
	if request := c.two.work.Ask(c.now, c.state, c.self.Node, c.number+1); request != nil {
		c.number++
		c.out.Preview = request
	}
	return c.two.work.Waits()
}
