package core

import (
	"cmp"
	"fmt"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/revocation"
)

// contact is this node's lease of quorum (SAFETY.md 8): granted by the leader, after a
// majority has confirmed it, counted on the boot-time clock from when this node
// asked.
type contact struct {
	since   time.Duration    // Boot: when this node sent the newest request that was answered
	told    time.Duration    // the longest lease that others were told of; 0: none yet
	counted time.Duration    // what they count at least: the first that was told, or a longer one that is committed
	had     bool             // a leader has ever answered
	nextAsk time.Duration    // Mono
	askedTo uint64           // leader that was last asked
	gaveUp  bool             // the lease has run out, and the policy is carried out
	policy  string           // that; "": none is
	lost    time.Duration    // Boot: the last contact before that; 0: it is told already
	apart   time.Duration    // by how much the leader's clock is ahead
	gates   revocation.Gates // which close with the lease

	// The leader's side.
	waiting []waitingContact
	served  map[string]uint64 // counters of the incarnations that were answered in this term, by node
	round   bool              // a confirmation is under way
}

type waitingContact struct {
	from   cluster.Incarnation
	sentAt time.Duration
}

// lease is how long contact lasts: the stall time, so that the election after a
// leader's crash does not make anyone stop; but no longer than others count (SAFETY.md 8).
func (c *Core) lease() time.Duration {
	return cmp.Or(c.contact.counted, c.wantedLease())
}

func (c *Core) wantedLease() time.Duration { return max(c.detector.Times().Stall, c.state.Lease()) }

// tellLease returns the lease for a message to others. It never gets shorter, so whichever
// word is committed later covers what this node has taken from an earlier one.
func (c *Core) tellLease() time.Duration {
	k := &c.contact
	k.told = max(k.told, c.wantedLease())
	k.counted = cmp.Or(k.counted, k.told)
	return k.told
}

// leased tells whether the lease has not run out. It is counted with the length that
// it has now, not with that of the moment at which it was given.
func (c *Core) leased() bool { return c.now.Boot < c.contact.since+c.lease() }

// contactInterval is how often the lease is renewed: often enough that most of it
// is left when a leader falls silent.
func (c *Core) contactInterval() time.Duration {
	t := c.detector.Times()
	if c.state.Tiebreaker != nil { // The ranking of the two nodes must fit into the first half.
		return c.lease() / 16
	}
	return min(max(t.Interval, t.Stall/8), c.lease()/4)
}

// keepContact renews the lease, and acts when it has run out.
func (c *Core) keepContact() {
	k := &c.contact
	now := c.now
	if k.since == 0 {
		k.since = now.Boot // the first lease has to be earned within its own time
	}
	if k.nextAsk > now.Mono+promptBulletin && c.awaitsCommits() {
		k.nextAsk = now.Mono + promptBulletin
	}
	leader := c.raft.Leader()
	switch {
	case c.givesContact():
		c.answerContacts()
	case leader != 0 && leader != c.identity.RaftID && (now.Mono >= k.nextAsk || leader != k.askedTo):
		k.nextAsk, k.askedTo = now.Mono+c.contactInterval(), leader
		ask := event.Contact{SentAt: now.Boot, Bulletin: event.Bulletin{Endings: c.executor.Endings(), Replicas: c.replicas.Reports()}}
		if c.online() {
			ask.Watchdog, ask.Lease = c.tellWatchdog(), c.tellLease()
		}
		c.send(c.nodeOf(leader), event.Message{Contact: &ask})
	}
	c.judgeContact()
}

// followContact has contact asked for at once when the applied state says something
// new of this node: what it asked for before was not answered to who was lost or off.
// Other detection times may need a longer lease, which counts once it is committed.
func (c *Core) followContact(old *cluster.State) {
	was, is := old.Member(c.self.Node), c.state.Member(c.self.Node)
	if is != nil && (was == nil || was.State != is.State || was.Incarnation != is.Incarnation) {
		c.contact.askedTo = 0
	}
	if old.Config.Detection != c.state.Config.Detection || old.Lease() != c.state.Lease() {
		c.contact.askedTo, c.contact.nextAsk = 0, 0
	}
	if is != nil && is.Incarnation == c.self {
		c.contact.counted = max(c.contact.counted, is.Lease)
	}
}

// contacted takes a lease request, or the answer to ours. It tells whether somebody
// has to look at that.
func (c *Core) contacted(m *event.Message) (news bool) {
	k := &c.contact
	if m.Contact.Answer {
		news = !k.had || k.gaveUp || !c.leased()
		if m.For == c.self && m.Term >= c.raft.Term() {
			if overtaken := m.Contact.SentAt < k.since; !overtaken {
				news = c.board.Take(m.Contact.Bulletin) || news
			}
			k.since, k.had = max(k.since, m.Contact.SentAt), true
			k.gates.Leased(m.Contact.SentAt, m.Contact.Barred)
			k.compareClocks(m.Contact, c.now)
		}
		return news
	}
	if c.lead.active && m.Term == c.raft.Term() {
		news = c.countOn(m.From, m.Contact.Watchdog, m.Contact.Lease)
	}
	if c.givesContact() && len(k.waiting) < max(1000, 4*len(c.state.Members)) {
		k.waiting = append(k.waiting, waitingContact{m.From, m.Contact.SentAt})
		c.board.NoteRequest(m.From, m.Contact)
		// Nothing starts on a new node before the answer; with a tie-breaker, an old lease looks like a fault.
		if k.served[m.From.Node] != m.From.Counter || c.state.Tiebreaker != nil {
			k.nextAsk = min(k.nextAsk, c.now.Mono)
		}
	}
	return news || !k.round && c.now.Mono >= k.nextAsk
}

// compareClocks takes the leader's time from an answer. It was read at some point of the round trip,
// so a slow answer corrects the offset only as far as its delay cannot explain.
func (k *contact) compareClocks(answer *event.Contact, now event.Time) {
	if answer.Wall.IsZero() {
		k.apart = 0
		return
	}
	const prompt = time.Second
	least, delay := answer.Wall.Sub(now.Wall), now.Boot-answer.SentAt
	if delay <= prompt {
		k.apart = least
	} else {
		k.apart = min(max(k.apart, least), least+delay)
	}
}

// inContact tells whether this node may count on a quorate leader.
func (c *Core) inContact() bool { return c.leased() || c.keepsAsPair() }

// keepsAsPair tells whether this node is one of two voters, as far as its whole
// log says: those keep what they were granted. Nothing can be recovered against
// them without safety rule 6, and time is no vote. With a tie-breaker that holds
// only for the one that has taken it (T2).
func (c *Core) keepsAsPair() bool {
	m := c.other()
	return m != nil && !c.votersChange(m) && (c.state.Tiebreaker == nil || c.holdsTiebreaker())
}

// votersChange tells whether the log of one of two voters holds a change of voters that is not
// applied. The departure of the other one does not count: with or without it, no majority lacks
// this node.
func (c *Core) votersChange(other *cluster.Member) bool {
	return c.raft.ConfPendingBesides(other.RaftID)
}

// judgeContact gives up what the policy says when the lease has run out.
func (c *Core) judgeContact() {
	k := &c.contact
	switch {
	case c.inContact() && k.gaveUp:
		k.gaveUp, k.policy = false, ""
		if c.lead.active && c.lead.told && k.lost > 0 { // it has led all the time, without a majority
			c.tellQuorum(c.self.Node+" leads again", c.quorumLostFor("after", c.now.Boot-k.lost))
		}
	case !c.inContact() && !k.gaveUp:
		k.gaveUp, k.lost, k.policy = true, k.since, c.noQuorumPolicy()
		if c.detached() {
			k.policy = "freeze"
		}
		c.trace("no contact with a quorate leader for %v: %s", c.lease(), k.policy)
		if k.policy == "fence" && k.had && !c.nothingRuns() && !c.leave.alone {
			c.exit(event.Exit{Code: 1, Reset: true, Reason: "quorum is lost, and the policy is to fence"})
			return
		}
	}
	c.restrain()
}

// nothingRuns tells whether nothing that needs quorum is, or may be, active here or in flight.
// What a migration brings is active before the executor has heard of it.
func (c *Core) nothingRuns() bool {
	m := c.state.Member(c.self.Node)
	return c.executor.IdleExceptStateless() && !c.executor.Lost() && (m == nil || m.Incarnation.Boot != c.self.Boot || len(m.Arriving) == 0)
}

// noQuorumPolicy returns what a node without quorum does: stop, fence, demote,
// freeze or ignore.
func (c *Core) noQuorumPolicy() string {
	return string(c.state.Agreed().NoQuorum)
}

// quorumLoss is a time without quorum that has just ended.
type quorumLoss struct {
	began time.Time
	text  string
}

func (c *Core) quorumLostFor(lead string, length time.Duration) *quorumLoss {
	text := fmt.Sprintf("%s %v without quorum", lead, length.Round(time.Second))
	return &quorumLoss{began: c.now.Wall.Add(-length), text: text}
}

// withoutQuorum says for how long there was no quorum as far as this node knows; nil: it was
// not lost.
func (c *Core) withoutQuorum() *quorumLoss {
	k := &c.contact
	if k.had && c.leased() || len(c.state.Members) < 2 || c.state.Facts.LastEvent.IsZero() {
		return nil
	}
	if k.had {
		return c.quorumLostFor("after", c.now.Boot-k.since)
	}
	// This daemon knows only when the newest thing happened that is on its disk.
	since := c.now.Wall.Sub(c.state.Facts.LastEvent)
	if since < c.lease() {
		return nil
	}
	return c.quorumLostFor("after at most", since)
}

// tellQuorum logs who leads, and that there was no quorum before.
func (c *Core) tellQuorum(text string, without *quorumLoss) {
	e := cluster.Event{Kind: "quorum", Node: c.self.Node, Text: text}
	if without != nil {
		c.contact.lost = 0 // told
		e.Severity, e.Text = "warning", text+", "+without.text
		e.Details = map[string]string{cluster.QuorumLost: without.began.UTC().Format(time.RFC3339Nano)}
	}
	c.lead.batch = append(c.lead.batch, cluster.Command{Event: &e})
}
