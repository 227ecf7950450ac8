package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/core/suspicion"
)

// pairing is what one of two voters has to know of the other before a fencing may count as the
// deciding vote (SAFETY.md#deciding-vote).
type pairing struct {
	conf uint64 // the index of the voter configuration that followVoters saw last
	sole bool   // that configuration has this node as the only voter
	// held is the end of the peer's log when it first reported conf, while one of the two led. The
	// former voters may have committed that much without this node. An abstention stands in for the
	// report. It is zero until either has arrived.
	held position
	// seen is the newest conf that the peer has confirmed since this host booted, and for which this
	// node's log has reached held. A sole voter that adds its peer needs no confirmation.
	seen uint64
	// unmet is true while this daemon relies on what an earlier one has stored, and has not reached the peer.
	unmet bool

	askAt           time.Duration // when the former third voter may next be asked to abstain
	abstentionBatch uint64        // the batch that stores this node's own abstention

	why     string // the last refusal of checkFencePeer, so that each is traced once
	surveys suspicion.Surveys
	work    suspicion.PendingWork
}

// position is the end of a log.
type position struct{ term, index uint64 }

// isBefore compares two logs by Raft's order.
func (p position) isBefore(other position) bool {
	if p.term != other.term {
		return p.term < other.term
	}
	return p.index < other.index
}

func (c *Core) endOfLog() position {
	index, term := c.raft.Last()
	return position{term, index}
}

// other returns the other one of two voters, nil if there are not two.
func (c *Core) other() *cluster.Member {
	if !c.raft.Pair() {
		return nil
	}
	for _, id := range c.raft.Conf().GetVoters() {
		if id == c.identity.RaftID {
			continue
		}
		return c.state.Member(c.nodeOf(id))
	}
	return nil
}

// followVoters notes whether the other voter has confirmed the applied configuration.
func (c *Core) followVoters() {
	p := &c.two
	if at := c.raft.ConfIndex(); at != p.conf {
		c.beginPairing(at)
	}
	c.noteFormerThird()
	if m := c.other(); m != nil {
		v := c.peer(m.Name)
		if v.Reachable {
			p.unmet = false
		}
		awaitsReport := p.held == position{}
		if awaitsReport && v.Heard && c.wasPartner(m, &v.Packet) && v.Packet.Voters >= p.conf {
			p.held = position{v.Packet.LastTerm, v.Packet.LastIndex}
		}
	}
	if p.held == (position{}) || p.seen == p.conf {
		return
	}
	// A log that is as new by Raft's order has all that was committed in the other (Raft paper, 5.4).
	// Whatever is committed after the report needs this node.
	if c.endOfLog().isBefore(p.held) {
		return
	}
	p.seen = p.conf
	c.keepConfirmation()
}

// beginPairing forgets the confirmation of the former voters, and takes over what an earlier daemon of
// this boot has stored of the voters at the given index.
func (c *Core) beginPairing(at uint64) {
	p := &c.two
	hasAddedPeer := p.sole && c.raft.Leads()
	p.conf, p.sole, p.held, p.unmet = at, c.soleVoter(), position{}, false
	kept := c.identity.Pair
	sameHistory := kept.Boot == c.self.Boot && kept.Lineage == c.identity.Lineage.ID
	if sameHistory && kept.Voters <= at && at <= kept.Through {
		p.held, p.unmet = position{kept.Term, kept.Index}, true
	}
	if _, stored := c.formerThird(); stored {
		p.unmet = true
	}
	if hasAddedPeer {
		p.held = position{c.raft.Term(), at}
	}
}

// keepConfirmation stores what the other voter has confirmed, for the next daemon of this boot. It
// is repeated with each snapshot, whose index that daemon takes for the index of the voters.
func (c *Core) keepConfirmation() {
	p := &c.two
	if !c.raft.Pair() || p.seen != c.raft.ConfIndex() {
		return
	}
	c.identity.Pair = event.PairConfirmed{
		Boot: c.self.Boot, Lineage: c.identity.Lineage.ID, Voters: p.conf, Through: max(p.conf, c.raft.Applied()), Term: p.held.term, Index: p.held.index,
	}
	c.disk.identity = true
}

// wasPartner reports whether m sent a packet in this lineage, while it heard this incarnation and
// one of the two led.
func (c *Core) wasPartner(m *cluster.Member, p *heartbeat.Packet) bool {
	same := p.Lineage == c.identity.Lineage.ID && p.RaftID == m.RaftID
	led := p.Leader != 0 && (p.Leader == m.RaftID || p.Leader == c.identity.RaftID)
	return same && led && c.namesUs(p)
}

// namesUs reports whether the sender of a packet hears this very incarnation. A packet that was
// delayed since before this daemon started, or is replayed, does not show that.
func (c *Core) namesUs(p *heartbeat.Packet) bool {
	return slices.ContainsFunc(p.Heard, func(h heartbeat.Heard) bool { return h.Node == c.self.Node && h.Counter == c.self.Counter })
}

// voteTarget returns the other voter, if this node may fence it for the deciding vote.
func (c *Core) voteTarget() []cluster.Incarnation {
	m := c.other()
	if m == nil {
		return nil
	}
	refusal := c.checkFencePeer(m)
	if refusal == nil {
		c.two.why = ""
		return []cluster.Incarnation{c.newestOf(m)}
	}
	if refusal.reason != c.two.why && !c.peer(m.Name).Reachable {
		c.trace("cannot go for the vote: %s", refusal.reason)
	}
	c.two.why = refusal.reason
	return nil
}

// pairRefusal is why one of two voters may not decide alone.
type pairRefusal struct{ reason string }

// checkFencePeer returns nil if this node may fence the other voter, and take that as the deciding vote.
func (c *Core) checkFencePeer(m *cluster.Member) *pairRefusal {
	if refusal := c.checkContinueAlone(m); refusal != nil {
		return refusal
	}
	if !c.state.Agreed().Fencing {
		return &pairRefusal{"fencing is switched off"}
	}
	if len(c.endingRoutes(m.Name, c.fenceAction())) == 0 {
		return &pairRefusal{"no fence device can cut the power of " + m.Name}
	}
	return nil
}

// checkContinueAlone returns nil if a deciding vote would let this node continue without the other
// voter (SAFETY.md#deciding-vote). With a tie-breaker, hasWon decides instead.
func (c *Core) checkContinueAlone(m *cluster.Member) *pairRefusal {
	// A stopped cluster decides nothing, and only one kind of vote may count at a time (T3).
	switch {
	case c.state.HasStopped():
		return &pairRefusal{"the whole cluster has stopped"}
	case c.state.Tiebreaker != nil:
		return &pairRefusal{"the tie-breaker decides"}
	}

	// The peer must be lost.
	switch v := c.peer(m.Name); {
	case v.Reachable, v.New:
		return &pairRefusal{m.Name + " is heard"}
	case v.Heard && v.Packet.Lineage != c.identity.Lineage.ID:
		return &pairRefusal{m.Name + " is heard, with another history"}
	case c.restarts(m.Name):
		return &pairRefusal{"the daemon of " + m.Name + " restarts"}
	}

	// Both nodes must have these two voters on disk, or the peer could form a majority with a third node.
	switch _, synced := c.raft.Synced(); {
	case c.votersPending():
		return &pairRefusal{"a change of voters is under way"}
	case synced != c.raft.ConfIndex():
		return &pairRefusal{"this node has not synced the voters"}
	case c.two.seen != c.raft.ConfIndex():
		return &pairRefusal{m.Name + " has not confirmed, since this host booted, who votes"}
	}

	if self := c.state.Member(c.self.Node); self == nil || c.state.LossIsFinal(self) {
		return &pairRefusal{"this node is to be fenced itself"}
	}
	return nil
}

// votersPending reports whether a change of voters in the log keeps this node from deciding alone.
// Only the leader of two knows that the other one has not applied its own departure either.
func (c *Core) votersPending() bool {
	if m := c.other(); m != nil && c.raft.Leads() {
		return c.votersChange(m)
	}
	return c.raft.ConfPending()
}

// voted continues alone after the other voter was fenced.
func (c *Core) voted(end cluster.FenceEnd) {
	c.beginFork(event.Forced{
		Off: []string{end.Target.Node}, Result: cluster.FencingOK, Device: end.Device, Took: c.now.Mono - c.solo.began, Reason: c.solo.reason,
		Error: end.Error, Failed: end.Failed,
	})
}
