package core

import (
	"slices"

	"linuxha/internal/cluster"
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
	if c.two.force != nil {
		return true
	}
	m := c.other()
	return m != nil && c.sure() && c.mayFenceAlone() && c.mayNotVote(m) == ""
}

// hasTurn tells whether this node has waited long enough for the other voter.
func (c *Core) hasTurn(m *cluster.Member) bool {
	p, v := &c.two, c.peer(m.Name)
	// An older peer knows no turns: it fences at once, after the configured delay.
	if c.state.LossIsFinal(m) || m.Format < cluster.FormatSuspects {
		return true
	}
	x, e := c.suspect(m, v, c.needsCommit())
	e.Rebooting = p.hitAt > 0 && c.now.Mono-p.hitAt < suspicion.IdleWait
	stake, _ := x.Facts(c.state, m.Name)
	race := suspicion.Race{
		Self:     suspicion.ContenderOf(c.state, c.self.Node, suspicion.StakeOf(c.state, c.self.Node), m.Name),
		Peer:     suspicion.ContenderOf(c.state, m.Name, stake, c.self.Node),
		Evidence: e, Isolated: p.surveys.Isolated(), Stalled: p.surveys.Stalled() || v.Heard && v.Stalled,
		Absent: p.surveys.Absent() && v.Packet.Watchful,
	}
	turn := c.waitPolicy().Turn(race)
	return c.waited(m, x, turn) && (e.NoPower || !p.surveys.Awaited())
}

// needsCommit tells whether something waits that two voters can only commit together.
func (c *Core) needsCommit() bool {
	changes := func(q *request) bool {
		return q.wish.Fence != nil || q.wish.Refresh != nil ||
			slices.ContainsFunc(q.wish.Commands, func(x cluster.Command) bool { return x.Event == nil && x.Outbox == nil && x.Called == nil })
	}
	unsettled := func(m cluster.Member) bool {
		return m.State == cluster.NodeLost || m.State == cluster.NodeJoining && m.Name == c.self.Node
	}
	return len(c.executor.Results()) > 0 || slices.ContainsFunc(c.requests.list, changes) || slices.ContainsFunc(c.state.Members, unsettled) ||
		c.lead.term != 0 && c.engine.Active() || c.servicesWait()
}

// servicesWait tells whether a service was down, and not on purpose, when the log last moved.
func (c *Core) servicesWait() bool {
	return slices.ContainsFunc(c.state.Agreed().Services(), func(v *cluster.Service) bool {
		return !v.Stopped && c.state.Chronicle.Service(v).Now().Away()
	})
}
