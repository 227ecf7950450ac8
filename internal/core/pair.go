package core

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/core/suspicion"
)

// pairing is what one of two voters has to know of the other before a fencing may count as the
// deciding vote (SAFETY.md 6).
type pairing struct {
	// seen is the newest change of voters that the other one has reported applied
	// and synced since this host booted, or that this node made as sole voter.
	seen uint64
	conf uint64 // index of the configuration last looked at
	// held is how long the other one's log was when it first reported conf, while one
	// of the two led: so much may have been committed by the voters of before, without
	// this node. An abstention stands in for that report. Zero: neither has come yet.
	held  position
	unmet bool // an earlier daemon has stored what it knew of the other, and this one has not reached that yet
	sole  bool // it had this node as the only voter

	askAt           time.Duration // when the former third voter may next be asked to abstain
	abstentionBatch uint64        // the batch that stores this node's own abstention

	why     string // what keeps this node from voting, as last traced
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

// followVoters notes who is known to have the applied configuration.
func (c *Core) followVoters() {
	p := &c.two
	if at := c.raft.ConfIndex(); at != p.conf {
		made := p.sole && c.raft.Leads()
		p.conf, p.sole, p.held, p.unmet = at, c.soleVoter(), position{}, false
		if kept := c.identity.Pair; kept.Boot == c.self.Boot && kept.Lineage == c.identity.Lineage.ID && kept.Voters <= at && at <= kept.Through {
			p.held, p.unmet = position{kept.Term, kept.Index}, true
		}
		if _, stored := c.formerThird(); stored {
			p.unmet = true
		}
		if made {
			p.held = position{c.raft.Term(), at}
		}
	}
	c.noteFormerThird()
	if m := c.other(); p.unmet && m != nil && c.peer(m.Name).Reachable {
		p.unmet = false
	}
	if m := c.other(); m != nil && p.held == (position{}) {
		v := c.peer(m.Name)
		if v.Heard && c.wasPartner(m, &v.Packet) && v.Packet.Voters >= p.conf {
			p.held = position{v.Packet.LastTerm, v.Packet.LastIndex}
		}
	}
	// A log that is as new by Raft's order has all that was committed in the other
	// (Raft paper, 5.4); what is committed after the report needs this node.
	index, term := c.raft.Last()
	newer := term > p.held.term || term == p.held.term && index >= p.held.index
	if p.held == (position{}) || !newer || p.seen == p.conf {
		return
	}
	p.seen = p.conf
	c.keepConfirmation()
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

// namesUs tells whether a packet says that its sender hears this very incarnation:
// one that was under way since before, or is replayed, does not.
func (c *Core) namesUs(p *heartbeat.Packet) bool {
	return slices.ContainsFunc(p.Heard, func(h heartbeat.Heard) bool { return h.Node == c.self.Node && h.Counter == c.self.Counter })
}

// voteTarget returns the other voter, if this node may fence it for the deciding vote.
func (c *Core) voteTarget() []cluster.Incarnation {
	m := c.other()
	if m == nil {
		return nil
	}
	why := c.mayNotVote(m)
	if why != c.two.why && why != "" && !c.peer(m.Name).Reachable {
		c.trace("cannot go for the vote: %s", why)
	}
	if c.two.why = why; why != "" {
		return nil
	}
	return []cluster.Incarnation{c.newestOf(m)}
}

// mayNotVote returns what forbids to fence the other voter and go on alone, ""
// if nothing does (SAFETY.md 6).
func (c *Core) mayNotVote(m *cluster.Member) string {
	switch why := c.mayNotContinue(m); {
	case why != "":
		return why
	case !c.state.Agreed().Fencing:
		return "fencing is switched off"
	case len(c.endingRoutes(m.Name, c.fenceAction())) == 0:
		return fmt.Sprintf("no fence device can cut the power of %s", m.Name)
	}
	return ""
}

// mayNotContinue returns what forbids to continue without the other voter even with a deciding vote.
func (c *Core) mayNotContinue(m *cluster.Member) string {
	v := c.peer(m.Name)
	self := c.state.Member(c.self.Node)
	_, synced := c.raft.Synced()
	switch {
	case c.state.HasStopped():
		return "the whole cluster has stopped"
	case c.state.Tiebreaker != nil:
		return "the tie-breaker decides"
	case v.Reachable, v.New:
		return fmt.Sprintf("%s is heard", m.Name)
	case v.Heard && v.Packet.Lineage != c.identity.Lineage.ID:
		return fmt.Sprintf("%s is heard, with another history", m.Name)
	case c.restarts(m.Name):
		return fmt.Sprintf("the daemon of %s restarts", m.Name)
	case c.votersPending():
		return "a change of voters is under way"
	case synced != c.raft.ConfIndex():
		return "this node has not synced the voters"
	case c.two.seen != c.raft.ConfIndex():
		return fmt.Sprintf("%s has not confirmed, since this host booted, who votes", m.Name)
	case self == nil || c.state.LossIsFinal(self):
		return "this node is to be fenced itself"
	}
	return ""
}

// votersPending tells whether a change of voters in the log keeps this node from deciding alone.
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
