package core

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

// election is this node's part in finding a leader. Raft's own timers are not used, because the
// failure detector knows sooner.
type election struct {
	since  time.Duration // since when no leader is reachable; 0: one is
	due    time.Duration // this node's next campaign; 0: none is planned
	tries  int
	term   uint64        // the newest term that this node has seen
	termAt time.Duration // since when
	held   []heldVote    // vote requests that wait for the leader to be lost
	told   time.Duration // when the other nodes were last told what is committed
	lost   lossOfLeader
}

// lossOfLeader is when and how the last leader was lost, for the event log.
type lossOfLeader struct {
	node  string
	at    time.Duration // when the loss was noticed
	after time.Duration // of silence
}

type heldVote struct {
	at      time.Duration
	message *raftpb.Message
}

// hold keeps a vote request while the leader is heard; the newest of each candidate.
func (e *election) hold(now time.Duration, m *raftpb.Message) {
	e.held = slices.DeleteFunc(e.held, func(h heldVote) bool { return h.message.GetFrom() == m.GetFrom() })
	e.held = append(e.held, heldVote{now, m})
}

// followsLeader reports whether another node leads, and this one reaches it.
func (c *Core) followsLeader() bool { return !c.raft.Leads() && c.leaderHeard() }

// leaderHeard reports whether this node leads a majority, or reaches a node that claims to lead.
func (c *Core) leaderHeard() bool {
	if c.raft.Leads() {
		return c.mayLead()
	}
	id := c.raft.Leader()
	if id == 0 {
		return false
	}
	v := c.peer(c.nodeOf(id))
	if !v.Reachable || v.Packet.RaftID != id {
		return false
	}
	heartbeatPredatesElection := v.Packet.Term < c.raft.Term()
	return v.Packet.Leader == id || heartbeatPredatesElection
}

// elect starts an election when no leader is reachable. The voter that is most likely to win campaigns
// first, and each of the others waits a little longer.
func (c *Core) elect() {
	e := &c.election
	now := c.now.Mono
	dead := c.detector.Times().Dead
	if t := c.raft.Term(); t != e.term {
		e.term, e.termAt = t, now
	}
	if c.leaderHeard() || c.raft.Leads() {
		if !c.raft.Leads() {
			e.lost = lossOfLeader{}
		}
		e.since, e.due, e.tries = 0, 0, 0
		e.held = slices.DeleteFunc(e.held, func(h heldVote) bool { return now-h.at > dead })
		return
	}
	if c.detector.InDoubt(now) {
		return
	}
	if e.since == 0 {
		e.since = now
		e.lost = lossOfLeader{}
		if id := c.raft.Leader(); id != 0 {
			v := c.peer(c.nodeOf(id))
			e.lost = lossOfLeader{node: v.Node, at: now, after: now - v.HeardAt}
			c.trace("the leader %s is lost: %s", v.Node, v.Reason)
		}
	}
	c.tellCommitted()
	stepped := false
	e.held = slices.DeleteFunc(e.held, func(h heldVote) bool {
		switch {
		case now-h.at > 2*dead:
		case !c.heardBy(h.message.GetFrom()):
			return false
		default:
			stepped = true
			c.stepRaft(h.message)
		}
		return true
	})
	if stepped {
		c.drain()
		if c.leaderHeard() {
			return
		}
	}
	if !c.mayCampaign() {
		e.due = 0
		return
	}
	step := max(2*c.detector.Times().Interval, 20*time.Millisecond)
	if e.due == 0 {
		wait := time.Duration(c.rank()) * step
		if c.wouldWait() {
			wait += time.Duration(len(c.raft.Conf().GetVoters())) * step
		}
		if e.tries > 0 {
			wait += step + c.random.upTo(step)
		}
		e.due = now + wait
		if e.tries == 0 {
			e.due = e.since + wait
		}
		if c.raft.Leader() == 0 && len(c.raft.Conf().GetVoters()) > 1 {
			// Another node's election is in progress, and gets its chance.
			e.due = max(e.due, e.termAt+step+wait)
		}
	}
	if !c.votesCanBeWritten() {
		e.due = max(e.due, now+time.Duration(1+c.rank())*step)
	}
	if now < e.due {
		return
	}
	e.tries++
	e.due = now + max(dead/4, step)<<min(e.tries/3, 2) + time.Duration(c.rank())*step + c.random.upTo(step)
	c.trace("campaigns, try %d", e.tries)
	if err := c.raft.Campaign(); err != nil {
		c.trace("campaign: %v", err)
	}
}

// mayCampaign reports whether this node could win an election, and would be allowed to lead.
func (c *Core) mayCampaign() bool {
	if !c.raft.IsVoter(c.identity.RaftID) || !c.hearsMajority() {
		return false
	}
	if c.leave.asked && !c.allLeave() {
		return false // It would hand over at once. Only a stop of the whole cluster needs a leader that leaves.
	}
	return c.mayLeadSinceBoot() && !c.boot.removed
}

// wouldWait reports whether this daemon, as the leader, would have to wait for a voter that a daemon
// with a longer uptime knows to be lost. It then campaigns last.
func (c *Core) wouldWait() bool {
	return slices.ContainsFunc(c.state.Members, func(m cluster.Member) bool { return c.raft.IsVoter(m.RaftID) && c.inFirstGrace(&m) })
}

// votesCanBeWritten reports whether neither this node nor a majority is in the middle of a slow write.
// That write may be a vote, which a new campaign would void.
func (c *Core) votesCanBeWritten() bool {
	free := func(d event.Disk) bool { return !d.Failed && d.Writing <= c.detector.Times().Interval }
	return free(c.diskOf(c.self.Node)) && c.majorityWrites(free)
}

// tellCommitted sends this node's commit position to the peers that know less, while there is no leader.
// A node that has applied a change of voters may have lost its vote, while the node that should now
// decide does not know of the change. Neither could win an election (SAFETY.md#deciding-vote).
func (c *Core) tellCommitted() {
	e := &c.election
	if c.isWithin(c.detector.Times().Dead, e.told) {
		return
	}
	e.told = c.now.Mono
	for _, name := range c.appendPeers(nil) {
		v := c.peer(name)
		if !v.Reachable || v.Packet.Commit >= c.raft.Commit() {
			continue
		}
		last := uint64(0)
		// It names the newest entry that the peer may have, and the change of voters in case the logs differ after that.
		for _, limit := range []uint64{v.Packet.LastIndex, min(v.Packet.LastIndex, c.raft.ConfIndex())} {
			if index, term, ok := c.raft.Committed(limit); ok && index > v.Packet.Commit && index != last {
				last = index
				c.send(name, event.Message{Known: &event.Known{Index: index, Term: term}})
			}
		}
	}
}

// learnCommitted takes a peer's commit position, unless a leader will send it.
func (c *Core) learnCommitted(from string, k *event.Known) {
	if c.leaderHeard() || c.disk.out || c.fork != nil {
		return // The peer repeats it.
	}
	news, err := c.raft.Learn(k.Index, k.Term)
	if err != nil {
		c.exit(event.Exit{Code: 1, Reason: err.Error()})
		return
	}
	if news {
		c.trace("%s knows that %d is committed", from, k.Index)
		c.identity.Sure = "" // The members that have ever voted may be others now.
	}
}

// hearsMajority tells whether this node and the voters that it hears are a majority.
func (c *Core) hearsMajority() bool {
	return c.raft.HasQuorum(func(id uint64) bool {
		return id == c.identity.RaftID || c.peer(c.nodeOf(id)).Reachable
	})
}

// candidate is a voter as far as its chances in an election go.
type candidate struct {
	name        string
	self        bool
	final       bool // it is to be fenced, or its disk stalls
	index, term uint64
	heard       int
	witness     bool
}

// rank returns this node's place among the voters that it hears, 0 first:
// newest log, most voters heard, nodes before witnesses, by name.
func (c *Core) rank() int {
	var list []candidate
	for _, id := range c.raft.Conf().GetVoters() {
		name := c.nodeOf(id)
		x := candidate{name: name, self: id == c.identity.RaftID}
		if m := c.state.Member(name); m != nil {
			x.witness, x.final = c.state.IsWitness(m), c.state.LossIsFinal(m) || c.diskOf(name).Stalled()
		}
		if x.self {
			x.index, x.term = c.raft.Last()
			x.heard = c.votersHeard(c.detector.Heard(c.now.Mono))
		} else {
			v := c.peer(name)
			if !v.Reachable {
				continue
			}
			x.index, x.term, x.heard = v.Packet.LastIndex, v.Packet.LastTerm, c.votersHeard(v.Packet.Heard)
		}
		list = append(list, x)
	}
	slices.SortFunc(list, func(a, b candidate) int {
		return cmp.Or(compareBool(a.final, b.final), cmp.Compare(b.term, a.term), cmp.Compare(b.index, a.index),
			cmp.Compare(b.heard, a.heard), compareBool(a.witness, b.witness), strings.Compare(a.name, b.name))
	})
	return max(0, slices.IndexFunc(list, func(x candidate) bool { return x.self }))
}

// votersHeard counts the voters in a list of heard nodes. It leaves out the lost leader, because the
// nodes notice its loss at different moments.
func (c *Core) votersHeard(list []heartbeat.Heard) int {
	count := 0
	for _, h := range list {
		if m := c.state.Member(h.Node); m != nil && c.raft.IsVoter(m.RaftID) && m.RaftID != c.raft.Leader() && h.Node != c.election.lost.node {
			count++
		}
	}
	return count
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
