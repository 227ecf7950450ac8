package core

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/core/suspicion"
)

// Two voters that have lost each other may both fence. This file decides when it is this node's
// turn, so that the one which can serve survives (SAFETY.md 6).

// keepSurveys has the driver look at the network: rarely while the other voter is heard, and
// from half the dead time on when it is not, so that the answer is there when it is lost.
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

// races tells whether this node has lost the other voter and may fence it, or has just done so.
func (c *Core) races() bool {
	if c.fork != nil {
		return true
	}
	m := c.other()
	return m != nil && c.sure() && c.mayFenceAlone() && c.mayNotVote(m) == ""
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
	e.Rebooting = c.solo.hitAt > 0 && c.now.Mono-c.solo.hitAt < suspicion.IdleWait
	self, peer := c.contender(c.self.Node, m.Name), c.contender(m.Name, c.self.Node)
	race := suspicion.Race{
		Self: self, Peer: peer,
		Evidence: e, Isolated: p.surveys.Isolated() && !self.Irreplaceable(peer) || p.unmet, Stalled: p.surveys.Stalled() || v.Heard && v.Stalled,
		Absent: p.surveys.Absent() && v.Packet.Watchful,
	}
	if p.unmet { // It does not know when the silence began, and the peer may be waiting for its restart.
		race.PeerWaits = restartGrace
	}
	if x.Due > c.now.Mono {
		race.Waited = c.now.Mono - x.Began
	}
	turn := c.waitPolicy().Turn(race)
	return c.waited(m, x, turn) && (e.NoPower || !p.surveys.Awaited())
}

func (c *Core) contender(node, target string) suspicion.Contender {
	return suspicion.ContenderOf(c.state, node, suspicion.StakeOf(c.state, node), target)
}

// needsCommit tells whether something waits that two voters can only commit together.
func (c *Core) needsCommit() bool {
	changes := func(q *request) bool {
		return q.wish.Fence != nil || q.wish.Refresh != nil ||
			slices.ContainsFunc(q.wish.Commands, func(x cluster.Command) bool {
				return x.Event == nil && x.Outbox == nil && x.Called == nil && (x.Replication == nil || x.Replication.Change.Kind != replication.ChangeFlush)
			})
	}
	unsettled := func(m cluster.Member) bool {
		return m.State == cluster.NodeLost || m.State == cluster.NodeJoining && m.Name == c.self.Node
	}
	needsQuorum := func(r event.OrderResult) bool { return !c.state.Agreed().Stateless(r.Operation.Name) }
	return slices.ContainsFunc(c.executor.Results(), needsQuorum) || slices.ContainsFunc(c.requests.list, changes) || slices.ContainsFunc(c.state.Members, unsettled) ||
		c.lead.term != 0 && c.engine.Active() || c.servicesWait()
}

// servicesWait reports whether a leader would now recover a service that is down.
func (c *Core) servicesWait() bool {
	if request := c.two.work.Ask(c.now, c.state, c.self.Node, c.number+1); request != nil {
		c.number++
		c.out.Preview = request
	}
	return c.two.work.Waits()
}
