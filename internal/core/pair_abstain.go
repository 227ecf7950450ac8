package core

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"linuxha/internal/core/event"
)

// When three voters become two, one of the two may fail before it has confirmed that. It could then
// form a majority with the former third, so that node's promise not to help it is as good as the
// confirmation (SAFETY.md#deciding-vote).

// formerThird returns what this boot knows of the change that has led to the applied two voters, if
// the third voter of before may abstain.
func (c *Core) formerThird() (event.FormerThird, bool) {
	kept, at := c.identity.Third, c.raft.ConfIndex()
	sameHistory := kept.Boot == c.self.Boot && kept.Lineage == c.identity.Lineage.ID
	return kept, sameHistory && kept.Voters <= at && at <= kept.Through
}

// noteFormerThird stores that knowledge, because the next daemon of this boot has neither the
// peer's last heartbeat nor, after a snapshot, the voters of before.
func (c *Core) noteFormerThird() {
	m := c.other()
	if _, known := c.formerThird(); known || m == nil || c.raft.Demoted() == 0 {
		return
	}
	// A peer that was no partner of this incarnation may have continued alone before this host booted.
	if v := c.peer(m.Name); !c.wasPartner(m, &v.Packet) {
		return
	}
	at := c.raft.ConfIndex()
	c.identity.Third = event.FormerThird{
		Boot: c.self.Boot, Lineage: c.identity.Lineage.ID, RaftID: c.raft.Demoted(), Voters: at, Through: max(at, c.raft.Applied()),
	}
	c.disk.identity = true
}

// keepFormerThird extends that record to a snapshot, whose index the next daemon takes for that of the voters.
func (c *Core) keepFormerThird() {
	if _, known := c.formerThird(); known {
		c.identity.Third.Through, c.disk.identity = c.raft.Applied(), true
	}
}

// neededAbstention returns the former third voter and the promise that this node needs of it, or "".
func (c *Core) neededAbstention() (third string, a event.Abstention) {
	m := c.other()
	if m == nil || c.peer(m.Name).Reachable || c.two.held != (position{}) {
		return "", a
	}
	former, known := c.formerThird()
	if !known {
		return "", a
	}
	return c.nodeOf(former.RaftID), event.Abstention{Peer: m.RaftID, Voters: former.Voters}
}

// askToAbstain repeats the request until it is answered.
func (c *Core) askToAbstain() {
	third, a := c.neededAbstention()
	if third == "" || c.now.Mono < c.two.askAt || !c.peer(third).Reachable {
		return
	}
	c.two.askAt = c.now.Mono + c.detector.Times().Interval
	c.send(third, event.Message{Abstain: &a})
}

// abstain takes such a request, and answers its first repetition after the promise is on the disk.
func (c *Core) abstain(from string, a event.Abstention) {
	switch {
	case a.Voters > c.identity.Abstention.Voters:
		c.identity.Abstention, c.disk.identity = a, true
		c.two.abstentionBatch = c.disk.seq + 1
		c.trace("ignores %s until it has the voters of entry %d", c.nodeOf(a.Peer), a.Voters)
	case a == c.identity.Abstention && c.disk.hasWritten(c.two.abstentionBatch):
		index, term := c.raft.Last()
		c.send(from, event.Message{Abstained: &event.Abstained{Abstention: a, LastTerm: term, LastIndex: index}})
	}
}

// abstained takes the answer. What the third has committed with the peer is in the third's log.
func (c *Core) abstained(from string, answer *event.Abstained) {
	if third, a := c.neededAbstention(); third == from && a == answer.Abstention {
		c.two.held = position{answer.LastTerm, answer.LastIndex}
	}
}

// abstainsFrom reports whether this node has promised to ignore a Raft message.
func (c *Core) abstainsFrom(r *raftpb.Message) bool {
	a := c.identity.Abstention
	if r.GetFrom() != a.Peer {
		return false
	}
	var settled uint64
	if p := c.peer(c.nodeOf(a.Peer)).Packet; p.RaftID == a.Peer && p.Lineage == c.identity.Lineage.ID {
		settled = p.Voters
	}
	return helpsOldMajority(r.GetType(), settled >= a.Voters, c.raft.Applied() >= a.Voters)
}

// helpsOldMajority reports whether a message could let its sender or its receiver count the other by
// the former voters. The receiver counts only responses, and needs the rest to catch up.
func helpsOldMajority(t raftpb.MessageType, senderKnows, receiverKnows bool) bool {
	if !senderKnows {
		return true
	}
	return !receiverKnows && raft.IsResponseMsg(t)
}
