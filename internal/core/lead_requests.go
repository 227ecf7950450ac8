package core

import (
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
)

// proposed takes a peer's request, if that was sent in this leader's term and the peer still waits for
// it. A request of an earlier term was repeated to the next leader, and may have been carried out long
// ago (SAFETY.md#durability).
func (c *Core) proposed(m *event.Message) {
	v, _ := c.detector.Peer(c.now.Mono, m.From.Node)
	hasExpired := v.Packet.Counter == m.From.Counter && v.Packet.SentAt > m.Propose.Until
	late := m.Term != c.lead.term || hasExpired
	if c.lead.term != 0 && !late && len(c.requests.asked) < 1000 {
		c.requests.asked = append(c.requests.asked, proposal{from: m.From, number: m.Propose.ID, body: m.Propose.Request})
	}
}

// leadRequests carries out what was asked of the leader.
func (c *Core) leadRequests() {
	asked := c.requests.asked
	c.requests.asked = nil
	for _, p := range asked {
		if done := c.requests.outcome(p.from, p.number); done != nil {
			c.answer(p, *done)
			continue
		}
		if p.since == 0 {
			p.since, p.sought = c.now.Mono, c.now.Mono
		}
		// Nothing can be proposed during a handover. If that succeeds, the next leader is asked.
		if c.raft.Transferring() || c.awaitsSearch(&p) {
			if c.now.Mono-p.since < requestTime {
				c.requests.asked = append(c.requests.asked, p)
			}
			continue
		}
		if refusal := c.carryOut(p); refusal != nil {
			c.answer(p, event.Reply{Err: refusal})
		}
	}
}

// awaitsSearch reports whether a proposal confirms a node off for which other nodes are still listening.
func (c *Core) awaitsSearch(p *proposal) bool {
	name := p.body.Confirm
	if name == "" {
		return false
	}
	_, isHeard := c.hearer(name)
	return !isHeard && !c.searched(name, &p.sought)
}

// answer replies to a proposal: by message, or at once if it is our own.
func (c *Core) answer(p proposal, r event.Reply) {
	r.ID = p.number
	if p.from == c.self {
		c.answered(&r)
		return
	}
	c.send(p.from.Node, event.Message{For: p.from, Answer: &r})
}

// carryOut does what a request asks; nil if it is under way: the entry that
// carries it answers it.
func (c *Core) carryOut(p proposal) *event.Refusal {
	q := &p.body
	switch {
	case len(q.Commands) > 0:
		return c.carryOutCommands(p)
	case q.Fence != nil:
		return c.carryOutFence(p)
	case q.Confirm != "":
		return c.carryOutConfirm(p)
	case q.Refresh != nil:
		return c.proposeFor(p, cluster.Command{Forget: q.Refresh})
	case q.Transfer != nil:
		return c.carryOutTransfer(p)
	case q.Barrier:
		index := c.raft.Commit()
		c.confirmThen(func() { c.answer(p, event.Reply{Index: index}) })
		return nil
	}
	return event.Refuse(cluster.RefusedInvalid, "the request is empty")
}

// proposeFor proposes commands in the name of the requesting node.
func (c *Core) proposeFor(p proposal, asked ...cluster.Command) *event.Refusal {
	var commands []cluster.Command
	for _, x := range asked {
		if x.Forget == nil {
			commands = append(commands, x)
			continue
		}
		c.fences.RetryUnfencing(c.state)
		forget := *x.Forget
		if forget.Requested = ""; c.state.FormatInUse() >= cluster.FormatRequester {
			forget.Requested = requester(p)
		}
		commands = append(commands, forget.OfParts(c.state.Config.FindResource(forget.Resource))...)
	}
	entry := &cluster.Entry{Version: c.state.FormatInUse(), Time: c.now.Wall, ID: p.number, Proposer: p.from, Atomic: true, Commands: commands}
	data, err := cluster.EncodeEntry(entry)
	if err == nil {
		err = c.raft.Propose(data)
	}
	if err != nil {
		return event.Refuse(cluster.RefusedNoLeader, "the change was not accepted: %v; try again", err)
	}
	return nil
}

// carryOutCommands proposes the commands of a request, unless one of them is refused.
func (c *Core) carryOutCommands(p proposal) *event.Refusal {
	for i := range p.body.Commands {
		if refusal := c.checkCommand(p, i); refusal != nil {
			return refusal
		}
	}
	return c.proposeFor(p, p.body.Commands...)
}

// checkCommand returns why the leader does not propose command i of a request, or nil.
func (c *Core) checkCommand(p proposal, i int) *event.Refusal {
	x := &p.body.Commands[i]
	if r := c.state.TooNew(x); r != nil {
		return event.Refuse(r.Kind, "%s", r.Text)
	}

	permission := cluster.PermissionFor(x, p.from)
	waitsForStart := c.state.Stop != nil && x.Stop == nil && permission != cluster.RequestAlways
	if waitsForStart {
		return event.Refuse(cluster.RefusedConflict, "%s: nothing is changed until it has started again (to cancel that: ha cluster start)", c.state.Stop)
	}
	if permission == cluster.RequestNever {
		return event.Refuse(cluster.RefusedUnsafe, "command %d is the cluster's own, not for a request", i+1)
	}

	// The remaining checks need what only the leader knows, so Apply cannot make them.
	switch {
	case x.Stop != nil && x.Stop.Step == cluster.StopAsked:
		return c.leftAlone()
	case x.Remove != nil && x.Remove.Node == c.self.Node:
		return event.Refuse(cluster.RefusedConflict, "%s leads the cluster: stop it first", c.self.Node)
	case x.Admit != nil:
		return c.checkAdmit(x.Admit)
	}
	return nil
}

// checkAdmit returns why a node cannot join now, or nil.
func (c *Core) checkAdmit(admit *cluster.Admit) *event.Refusal {
	member := &admit.Member
	if member.RaftID >= 1<<63 {
		return event.Refuse(cluster.RefusedInvalid, "Raft id %x is out of range", member.RaftID)
	}
	former := c.state.Member(member.Name)
	if former == nil {
		return c.mayGrow(member.Name)
	}
	// A token may be used on any host, so the new boot does not prove that the former one has ended (SAFETY.md#readmission).
	isAwaited := former.State == cluster.NodeLost && !c.state.Bypassed(former)
	mayRunServices := isAwaited || former.Cut || former.Detached
	if admit.TokenHash != "" && mayRunServices {
		return event.Refuse(cluster.RefusedUnsafe, "the former %s may still run services: verify that its host is off, run 'ha fence confirm %[1]s' on a member, and repeat this command", member.Name)
	}
	return c.asksAgain(admit)
}

// mayGrow refuses a new member while most members that have ever voted are offline. They would not know
// of it, and an administrator could force quorum among them (SAFETY.md#new-members).
func (c *Core) mayGrow(name string) *event.Refusal {
	voted := 0
	var away []string
	for i := range c.state.Members {
		if m := &c.state.Members[i]; m.Voted {
			voted++
			if m.Name != c.self.Node && !c.peer(m.Name).Reachable {
				away = append(away, m.Name)
			}
		}
	}
	if !cluster.IsMajority(len(away), voted) {
		return nil
	}
	return event.Refuse(cluster.RefusedUnsafe, "most nodes are offline (%s) and would not know of %s: bring them back first, or remove those that are gone permanently: ha node remove %s",
		strings.Join(away, ", "), name, away[0])
}

func (c *Core) carryOutFence(p proposal) *event.Refusal {
	f := p.body.Fence
	m := c.state.Member(f.Node)
	action := f.Action
	if action == "" {
		action = cluster.FenceReboot
	}
	byDevice := len(fencing.Routes(c.state, f.Node, action)) > 0
	switch {
	case m == nil:
		return event.Refuse(cluster.RefusedNotFound, "there is no node %s", f.Node)
	case c.state.Parked:
		return event.Refuse(cluster.RefusedUnsafe, "fencing is suspended, because 'ha migrate' has handed the services to Pacemaker; fence the node there")
	case !c.state.Agreed().Fencing:
		return event.Refuse(cluster.RefusedUnsafe, "fencing is disabled in the configuration")
	case !byDevice && !c.state.WatchdogFences(m, action):
		return event.Refuse(cluster.RefusedNotFound, "%s", fencing.NoRoute(c.state, f.Node, action))
	case f.Node == c.self.Node:
		// The requesting node repeats the request to the next leader.
		if !c.transferToAny() {
			return event.Refuse(cluster.RefusedConflict, "%s is the leader, and no other node can take over: it cannot fence itself", f.Node)
		}
		return nil
	}
	reason := f.Reason
	if reason == "" {
		reason = "asked for by " + p.body.By
	}
	return c.proposeFor(p, cluster.Command{Fence: &cluster.FenceBegin{
		Target: m.Incarnation, Action: action, Reason: reason, Requested: requester(p), Caller: c.self.Node, Watchdog: !byDevice,
	}})
}

func requester(p proposal) string {
	if p.body.By != "" {
		return p.body.By
	}
	return p.from.Node
}

// carryOutConfirm takes an administrator's confirmation that a node is off, unless any node hears it
// (SAFETY.md#proof-of-off).
func (c *Core) carryOutConfirm(p proposal) *event.Refusal {
	name := p.body.Confirm
	m := c.state.Member(name)
	switch {
	case m == nil:
		return event.Refuse(cluster.RefusedNotFound, "there is no node %s", name)
	case m.Off() && !m.Cut && !m.Detached:
		return event.Refuse(cluster.RefusedConflict, "%s is %s already", name, m.State)
	case name == c.self.Node:
		return event.Refuse(cluster.RefusedUnsafe, "%s is up: it is handling this request", name)
	}
	if who, isHeard := c.hearer(name); isHeard {
		return stillHeard(who, name)
	}
	if m.State != cluster.NodeLost && !m.Off() {
		return event.Refuse(cluster.RefusedConflict, "%s is %s, not lost: there is nothing to confirm", name, m.State)
	}
	var commands []cluster.Command
	if f := c.state.OpenFencing(name); f != nil {
		c.suppressCalls(f)
	} else {
		commands = append(commands, cluster.Command{Fence: &cluster.FenceBegin{
			Target: m.Incarnation, Action: cluster.FenceOff, Reason: "confirmed by " + requester(p), Requested: requester(p),
		}})
	}
	commands = append(commands, cluster.Command{FenceDone: &cluster.FenceEnd{Target: m.Incarnation, Result: cluster.FencingConfirmed}})
	return c.proposeFor(p, commands...)
}

func stillHeard(who, name string) *event.Refusal {
	return event.Refuse(cluster.RefusedUnsafe, "%s still receives heartbeats from %s, so it is not off; power it off and try again", who, name)
}

func (c *Core) carryOutTransfer(p proposal) *event.Refusal {
	name := *p.body.Transfer
	if name == "" {
		if !c.transferToAny() {
			return event.Refuse(cluster.RefusedConflict, "no other voter is ready to lead")
		}
	} else {
		m := c.state.Member(name)
		if m == nil {
			return event.Refuse(cluster.RefusedNotFound, "there is no node %s", name)
		}
		if name == c.self.Node {
			c.answer(p, event.Reply{Index: c.state.Index})
			return nil
		}
		if !c.canLead(m.RaftID) {
			return event.Refuse(cluster.RefusedConflict, "%s cannot become the leader: it must be a reachable voter with the complete log", name)
		}
		c.raft.Transfer(m.RaftID)
	}
	c.answer(p, event.Reply{Index: c.state.Index})
	return nil
}

// canLead tells whether a voter could take over now.
func (c *Core) canLead(id uint64) bool {
	if id == c.identity.RaftID || !c.raft.IsVoter(id) || !c.peer(c.nodeOf(id)).Reachable || c.diskOf(c.nodeOf(id)).Stalled() {
		return false
	}
	match, flows := c.raft.Match(id)
	return flows && match+nearlyAll > c.raft.Commit()
}

// transferToAny hands leadership to the best other voter.
func (c *Core) transferToAny() bool {
	if c.isWithin(2*c.detector.Times().Dead, c.lead.handover) {
		return true // A handover is in progress.
	}
	best, bestMatch, bestRank := uint64(0), uint64(0), 0
	for _, id := range c.raft.Conf().GetVoters() {
		m := c.state.Member(c.nodeOf(id))
		if m == nil || !isStaying(m) || !c.canLead(id) {
			continue
		}
		match, _ := c.raft.Match(id)
		rank := 3
		switch {
		case c.state.IsWitness(m):
			rank = 1
		case c.peer(m.Name).Packet.Leaving, !c.state.Config.MayVote(m.Name): // it would hand over again
			rank = 2
		}
		if rank > bestRank || rank == bestRank && match > bestMatch {
			best, bestMatch, bestRank = id, match, rank
		}
	}
	if best == 0 {
		return false
	}
	c.lead.handover = c.now.Mono
	c.trace("hands over to %s", c.nodeOf(best))
	c.raft.Transfer(best)
	return true
}
