package core

import (
	"bytes"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

// send fills in the envelope of a message, and queues it.
func (c *Core) send(to string, m event.Message) {
	if to == "" || to == c.self.Node {
		return
	}
	c.number++
	m.To, m.From, m.RaftID = to, c.self, c.identity.RaftID
	m.Lineage, m.Term, m.Number = c.identity.Lineage.ID, c.raft.Term(), c.number
	c.out.Messages = append(c.out.Messages, m)
}

func (c *Core) sendRaft(m *raftpb.Message) {
	to := c.nodeOf(m.GetTo())
	if to == "" || c.precedesLoss(m) || c.sparesCrowd(m) {
		return
	}
	data, err := proto.Marshal(m)
	if err != nil {
		c.trace("encode %s for %s: %v", m.GetType(), to, err)
		return
	}
	c.send(to, event.Message{Raft: data})
}

// precedesLoss tells whether m carries the empty entry with which Raft begins a term, after
// the last leader was lost. The entry of that loss follows in this turn, and would have to
// wait until followers have synced the empty one. So m is dropped: Raft sends both together
// as soon as a follower has answered its first heartbeat, which needs no disk.
func (c *Core) precedesLoss(m *raftpb.Message) bool {
	return m.GetType() == raftpb.MsgApp && m.GetTerm() != c.lead.term && c.election.lost.node != ""
}

// nodeOf returns the node that has a Raft id, "" if it is not known.
func (c *Core) nodeOf(id uint64) string {
	if id == c.identity.RaftID {
		return c.self.Node
	}
	if m := c.state.Member(c.names[id]); m != nil && m.RaftID == id {
		return m.Name
	}
	for i := range c.state.Members {
		if c.state.Members[i].RaftID == id {
			return c.state.Members[i].Name
		}
	}
	if name, ok := c.names[id]; ok {
		return name
	}
	for i := range c.options.Peers {
		if c.options.Peers[i].RaftID == id {
			return c.options.Peers[i].Name
		}
	}
	return ""
}

// received filters a message and dispatches it. It reports whether the message may be more than
// routine, which Raft's heartbeats and the renewals of leases are.
func (c *Core) received(e event.MessageReceived) (news bool) {
	m := &e.Message
	if c.disk.first() || !c.accepts(e.Peer, m) {
		return false
	}
	if c.names[m.RaftID] != m.From.Node {
		c.names[m.RaftID] = m.From.Node
	}
	switch {
	case m.Raft != nil:
		first := c.firstAnswer(m.From)
		return c.receivedRaft(m) || first
	case m.Lease != nil && m.Lease.Answer:
		return c.takeLeaseAnswer(m)
	case m.Lease != nil:
		return c.takeLeaseRequest(m)
	case m.Dispatch != nil:
		if c.isFromPresentLeader(m) {
			c.executor.Dispatch(c.now, m.Term, m.Dispatch)
		}
	case m.Results != nil:
		if !c.missed(m.From, m.Results) {
			c.results(m.From, m.Results.Done)
		}
	case m.Ask != nil:
		if c.isFromPresentLeader(m) {
			c.asked(m)
		}
	case m.Report != nil:
		c.reported(m.From, m.Report)
	case m.Propose != nil:
		c.proposed(m)
	case m.Answer != nil:
		c.answered(m.Answer)
	case m.Fence != nil:
		c.orderedCall(m)
	case m.Fenced != nil:
		if c.lead.term != 0 && m.For == c.self && m.Term >= c.lead.term {
			c.orderAnswered(m.From, m.Fenced)
		}
	case m.Leave != nil:
		c.leaves(m.From, m.Leave)
	case m.Known != nil:
		c.learnCommitted(m.From.Node, m.Known)
	case m.Abstain != nil:
		c.abstain(m.From.Node, *m.Abstain)
	case m.Abstained != nil:
		c.abstained(m.From.Node, m.Abstained)
	case m.Stale != nil:
		if m.For == c.self && c.isPeer(m.From.Node) {
			c.exit(event.Exit{Code: 1, Rejoin: true, Reason: fmt.Sprintf(
				"the stored state is older than what %s remembers of this node (incarnation %d, index %d)", m.From.Node, m.Stale.Counter, m.Stale.Commit)})
		}
	}
	return true
}

// accepts reports whether a message that arrived from peer is meant for this incarnation, and comes from
// a present one of this lineage (SAFETY.md#addressed-requests and #voters).
func (c *Core) accepts(peer string, m *event.Message) bool {
	isMisrouted := peer != m.From.Node || m.To != c.self.Node || m.From.Node == c.self.Node
	isForOtherIncarnation := !m.For.IsZero() && m.For != c.self
	if isMisrouted || isForOtherIncarnation || c.outlived(m.From) {
		return false
	}
	return m.Lineage == c.identity.Lineage.ID && !c.removed(m.RaftID)
}

// isFromPresentLeader reports whether a leader's message names this incarnation, and no newer term has begun.
func (c *Core) isFromPresentLeader(m *event.Message) bool {
	return m.For == c.self && m.Term >= c.raft.Term()
}

// stale reports whether the sender of a heartbeat has started from a copied or rolled-back disk, and
// tells it so. The log, its earlier heartbeats and this node's disk each remember what it once had
// (SAFETY.md#lost-state).
func (c *Core) stale(p *heartbeat.Packet) bool {
	if p.Lineage != c.identity.Lineage.ID || p.RaftID == 0 {
		return false
	}
	if m := c.state.Member(p.Node); m != nil && m.RaftID != p.RaftID && c.removed(p.RaftID) {
		// It was admitted again under a new Raft ID, and uses the removed one.
		c.tellStale(p, "has a Raft id that has left the cluster", event.Stale{Counter: m.Incarnation.Counter})
		return true
	}
	if c.nodeOf(p.RaftID) != p.Node {
		return false
	}
	remembered := event.Stale{}
	if m := c.state.Member(p.Node); m != nil && (m.Incarnation.Boot != p.Boot || m.Incarnation.Counter > p.Counter) {
		remembered.Counter = m.Incarnation.Counter
	}
	v, known := c.detector.Peer(c.now.Mono, p.Node)
	if known && v.Packet.RaftID == p.RaftID && v.Packet.Lineage == p.Lineage {
		if v.Packet.Boot != p.Boot || v.Packet.Counter > p.Counter {
			remembered.Counter = max(remembered.Counter, v.Packet.Counter)
		}
		if v.Packet.Counter < p.Counter {
			remembered.Commit = v.Packet.Commit
		}
	}
	if x := c.memoryOf(p); x != nil {
		if x.Boot != p.Boot || x.Counter > p.Counter {
			remembered.Counter = max(remembered.Counter, x.Counter)
		}
		if x.Counter < p.Counter {
			remembered.Commit = max(remembered.Commit, x.Commit)
		}
	}
	if p.Counter > remembered.Counter && p.LastIndex >= remembered.Commit {
		return false
	}
	c.tellStale(p, "starts from old state", remembered)
	return true
}

// tellStale tells a node, now and then, that its state must not be used.
func (c *Core) tellStale(p *heartbeat.Packet, what string, remembered event.Stale) {
	if c.now.Mono < c.toldStale {
		return
	}
	c.toldStale = c.now.Mono + c.detector.Times().Interval
	c.trace("%s (incarnation %d) %s", p.Node, p.Counter, what)
	c.send(p.Node, event.Message{For: cluster.Incarnation{Node: p.Node, Counter: p.Counter, Boot: p.Boot}, Stale: &remembered})
}

// outlived reports whether a newer incarnation of the same node is known.
func (c *Core) outlived(from cluster.Incarnation) bool {
	if v, ok := c.detector.Peer(c.now.Mono, from.Node); ok && v.Packet.Counter > from.Counter {
		return true
	}
	m := c.state.Member(from.Node)
	return m != nil && m.Incarnation.Counter > from.Counter
}

// removed tells whether a Raft id has left the cluster.
func (c *Core) removed(id uint64) bool {
	for i := range c.state.Removed {
		if c.state.Removed[i].RaftID == id {
			return true
		}
	}
	return false
}

// transferContext marks the votes of an ordered hand-over, as the library does.
var transferContext = []byte("CampaignTransfer")

func (c *Core) receivedRaft(m *event.Message) (news bool) {
	r := &raftpb.Message{}
	if err := proto.Unmarshal(m.Raft, r); err != nil {
		c.trace("message of %s dropped: %v", m.From.Node, err)
		return true
	}
	if r.GetFrom() != m.RaftID || r.GetTo() != c.identity.RaftID {
		return false
	}
	if c.mustHoldVote(r) {
		c.election.hold(c.now.Mono, r)
		return true
	}
	isLeadersBeat := r.GetType() == raftpb.MsgHeartbeat && r.GetTerm() >= c.raft.Term()
	if last, _ := c.raft.Last(); isLeadersBeat && r.GetCommit() > last {
		// This node has acknowledged more entries to the leader than its disk now has.
		c.exit(event.Exit{Code: 1, Rejoin: true, Reason: fmt.Sprintf("the stored log ends at %d, but this node has lost later entries (%d is known to %s)", last, r.GetCommit(), m.From.Node)})
		return true
	}
	if t := r.GetType(); t != raftpb.MsgHeartbeat && t != raftpb.MsgHeartbeatResp {
		c.stepRaft(r)
		return true
	}
	term, leader, leads := c.raft.Term(), c.raft.Leader(), c.raft.Leads()
	c.stepRaft(r)
	news = c.drain()
	return news || term != c.raft.Term() || leader != c.raft.Leader() || leads != c.raft.Leads()
}

// mustHoldVote reports whether a Raft message is a request for a vote that this node cannot answer yet.
func (c *Core) mustHoldVote(r *raftpb.Message) bool {
	if t := r.GetType(); t != raftpb.MsgVote && t != raftpb.MsgPreVote {
		return false
	}
	isHandover := bytes.Equal(r.GetContext(), transferContext)
	wouldDeposeLeader := !isHandover && c.leaderHeard()
	return wouldDeposeLeader || !c.heardBy(r.GetFrom())
}

// heardBy reports whether the node with this Raft ID hears this very incarnation. Only then has it
// compared this node's disk with what it remembers, and may get its vote (SAFETY.md#lost-state).
func (c *Core) heardBy(id uint64) bool {
	v := c.peer(c.nodeOf(id))
	return v.Reachable && v.Packet.RaftID == id
}

func (c *Core) stepRaft(r *raftpb.Message) {
	if c.abstainsFrom(r) {
		return
	}
	if err := c.raft.Step(r); err != nil {
		c.trace("%v", err)
	}
}

// heard takes a heartbeat, and reports whether it differs from the sender's last one.
func (c *Core) heard(e event.HeartbeatReceived) (news bool) {
	p := &e.Packet
	if p.Answer && !c.watch.watches(p.Node) && !c.detector.Follows(p.Node) {
		return false // Its sender has yet to notice that it is no longer watched.
	}
	if c.stale(p) {
		return true
	}
	if m := c.state.Member(p.Node); m != nil && m.Incarnation.Counter > p.Counter {
		return true
	}
	if p.Lineage == c.identity.Lineage.ID && p.RaftID != 0 && c.names[p.RaftID] != p.Node && !c.removed(p.RaftID) {
		c.names[p.RaftID] = p.Node
	}
	if c.hasRejoined(p) {
		c.detector.Forget(p.Node)
	}
	c.meet(p)
	if c.over {
		return true
	}
	newer, changed := c.detector.Received(c.now.Mono, e.Link, p)
	if newer {
		c.trace("%s is heard, incarnation %d", p.Node, p.Counter)
		c.heardNewIncarnation(p)
		if c.raft.Leads() {
			// What was on its way to the former incarnation is lost.
			c.raft.Unreachable(p.RaftID)
			c.raft.SnapshotFailed(p.RaftID)
		}
	}
	return changed || p.Lineage != c.identity.Lineage.ID
}

// hasRejoined reports whether a heartbeat's counter is lower than the last one only because its sender
// has rejoined with an empty disk, under a new Raft ID.
func (c *Core) hasRejoined(p *heartbeat.Packet) bool {
	v, known := c.detector.Peer(c.now.Mono, p.Node)
	if !known || p.Lineage != c.identity.Lineage.ID {
		return false
	}
	if v.Packet.Counter <= p.Counter || v.Packet.RaftID == p.RaftID {
		return false
	}
	m := c.state.Member(p.Node)
	hasRecordedID := m != nil && m.RaftID == p.RaftID
	return hasRecordedID || c.removed(v.Packet.RaftID)
}

// knownTo returns the commit index that an incarnation has shown to be on its disk.
func (c *Core) knownTo(node cluster.Incarnation) uint64 {
	if node == c.self {
		commit, _ := c.raft.Synced() // The next daemon would not know what is only applied.
		return commit
	}
	p := c.peer(node.Node).Packet
	if p.Counter != node.Counter || p.Boot != node.Boot || p.Lineage != c.identity.Lineage.ID {
		return 0
	}
	return p.Commit
}

// peer returns what heartbeats show of a node. It does not count as reachable if it has another
// lineage, or is the other of two voters and its disk is down.
func (c *Core) peer(name string) heartbeat.View {
	v, _ := c.detector.Peer(c.now.Mono, name)
	if v.Reachable && v.Packet.Lineage != c.identity.Lineage.ID {
		v.Reachable, v.Reason = false, "it belongs to another lineage"
	}
	if p := &v.Packet; v.Reachable && c.lostToItsDisk(name, event.Disk{Writing: p.SyncAge, Failed: p.DiskFailed}) {
		v.Reachable, v.Stalled, v.Reason = false, true, cannotWrite
	}
	if !v.Heard && v.Packet.DiskFailed {
		v.Reason = cannotWrite
	}
	return v
}
