package core

import (
	"cmp"
	"fmt"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/revocation"
)

// lease is the period for which this node may assume that a leader with a majority knows of it
// (SAFETY.md 8). It runs on the boot-time clock, which includes suspend, from when this node asked.
//
// Its duration passes through three values. The configuration gives configuredLease. The node
// announces that to the leader, and may use it once the other nodes are sure to wait as long.
type lease struct {
	askedAt   time.Duration // Boot: when this node sent the newest request that was answered
	announced time.Duration // the longest duration that this incarnation has announced; 0: none yet
	usable    time.Duration // the first announced duration, or a longer one that is committed
	everHeld  bool          // a leader has answered this incarnation

	nextAsk time.Duration // Mono
	askedTo uint64        // the leader that was asked last

	expired bool          // the lease has run out, and the no-quorum policy applies
	policy  string        // that policy; "" while the lease has not expired
	lost    time.Duration // Boot: askedAt when the lease expired; 0 once an event has reported that

	clockOffset time.Duration    // by how much the leader's wall clock is ahead
	gates       revocation.Gates // they close when the lease ends

	// The leader's side.
	waiting []leaseRequest
	served  map[string]uint64 // by node, the counter of the incarnation that was answered in this term
	round   bool              // a majority is being asked to confirm the leader
}

type leaseRequest struct {
	from   cluster.Incarnation
	sentAt time.Duration
}

// lease is how long contact lasts: the stall time, so that the election after a
// leader's crash does not make anyone stop; but no longer than others count (SAFETY.md 8).
func (c *Core) leaseDuration() time.Duration {
	return cmp.Or(c.lease.usable, c.configuredLease())
}

func (c *Core) configuredLease() time.Duration { return max(c.detector.Times().Stall, c.state.Lease()) }

// announceLease returns the lease for a message to others. It never gets shorter, so whichever
// word is committed later covers what this node has taken from an earlier one.
func (c *Core) announceLease() time.Duration {
	k := &c.lease
	k.announced = max(k.announced, c.configuredLease())
	k.usable = cmp.Or(k.usable, k.announced)
	return k.announced
}

// leased tells whether the lease has not run out. It is counted with the length that
// it has now, not with that of the moment at which it was given.
func (c *Core) holdsLease() bool { return c.now.Boot < c.lease.askedAt+c.leaseDuration() }

// renewalInterval is how often the lease is renewed: often enough that most of it
// is left when a leader falls silent.
func (c *Core) renewalInterval() time.Duration {
	t := c.detector.Times()
	if c.state.Tiebreaker != nil { // The ranking of the two nodes must fit into the first half.
		return c.leaseDuration() / 16
	}
	return min(max(t.Interval, t.Stall/8), c.leaseDuration()/4)
}

// keepLease renews the lease, and acts when it has run out.
func (c *Core) keepLease() {
	k := &c.lease
	now := c.now
	if k.askedAt == 0 {
		k.askedAt = now.Boot // the first lease has to be earned within its own time
	}
	if k.nextAsk > now.Mono+promptBulletin && c.awaitsCommits() {
		k.nextAsk = now.Mono + promptBulletin
	}
	leader := c.raft.Leader()
	switch {
	case c.renewsLeases():
		c.answerLeaseRequests()
	case leader != 0 && leader != c.identity.RaftID && (now.Mono >= k.nextAsk || leader != k.askedTo):
		k.nextAsk, k.askedTo = now.Mono+c.renewalInterval(), leader
		ask := event.LeaseMessage{SentAt: now.Boot, Bulletin: event.Bulletin{Endings: c.executor.Endings(), Replicas: c.replicas.Reports()}}
		if c.online() {
			ask.Watchdog, ask.Lease = c.tellWatchdog(), c.announceLease()
		}
		c.send(c.nodeOf(leader), event.Message{Lease: &ask})
	}
	c.judgeLease()
}

// followLease has contact asked for at once when the applied state says something
// new of this node: what it asked for before was not answered to who was lost or off.
// Other detection times may need a longer lease, which counts once it is committed.
func (c *Core) followLease(old *cluster.State) {
	was, is := old.Member(c.self.Node), c.state.Member(c.self.Node)
	if is != nil && (was == nil || was.State != is.State || was.Incarnation != is.Incarnation) {
		c.lease.askedTo = 0
	}
	if old.Config.Detection != c.state.Config.Detection || old.Lease() != c.state.Lease() {
		c.lease.askedTo, c.lease.nextAsk = 0, 0
	}
	if is != nil && is.Incarnation == c.self {
		c.lease.usable = max(c.lease.usable, is.Lease)
	}
}

// takeLeaseMessage takes a lease request, or the answer to ours. It tells whether somebody
// has to look at that.
func (c *Core) takeLeaseMessage(m *event.Message) (news bool) {
	k := &c.lease
	if m.Lease.Answer {
		news = !k.everHeld || k.expired || !c.holdsLease()
		if m.For == c.self && m.Term >= c.raft.Term() {
			if overtaken := m.Lease.SentAt < k.askedAt; !overtaken {
				news = c.board.Take(m.Lease.Bulletin) || news
			}
			k.askedAt, k.everHeld = max(k.askedAt, m.Lease.SentAt), true
			k.gates.Leased(m.Lease.SentAt, m.Lease.Barred)
			k.compareClocks(m.Lease, c.now)
		}
		return news
	}
	if c.lead.active && m.Term == c.raft.Term() {
		news = c.countOn(m.From, m.Lease.Watchdog, m.Lease.Lease)
	}
	if c.renewsLeases() && len(k.waiting) < max(1000, 4*len(c.state.Members)) {
		k.waiting = append(k.waiting, leaseRequest{m.From, m.Lease.SentAt})
		c.board.NoteRequest(m.From, m.Lease)
		// Nothing starts on a new node before the answer; with a tie-breaker, an old lease looks like a fault.
		if k.served[m.From.Node] != m.From.Counter || c.state.Tiebreaker != nil {
			k.nextAsk = min(k.nextAsk, c.now.Mono)
		}
	}
	return news || !k.round && c.now.Mono >= k.nextAsk
}

// compareClocks takes the leader's time from an answer. It was read at some point of the round trip,
// so a slow answer corrects the offset only as far as its delay cannot explain.
func (k *lease) compareClocks(answer *event.LeaseMessage, now event.Time) {
	if answer.Wall.IsZero() {
		k.clockOffset = 0
		return
	}
	const prompt = time.Second
	least, delay := answer.Wall.Sub(now.Wall), now.Boot-answer.SentAt
	if delay <= prompt {
		k.clockOffset = least
	} else {
		k.clockOffset = min(max(k.clockOffset, least), least+delay)
	}
}

// countsAsLeased tells whether this node may count on a quorate leader.
func (c *Core) countsAsLeased() bool { return c.holdsLease() || c.keepsAsPair() }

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

// judgeLease gives up what the policy says when the lease has run out.
func (c *Core) judgeLease() {
	k := &c.lease
	switch {
	case c.countsAsLeased() && k.expired:
		k.expired, k.policy = false, ""
		if c.lead.active && c.lead.told && k.lost > 0 { // it has led all the time, without a majority
			c.tellQuorum(c.self.Node+" leads again", c.quorumLostFor("after", c.now.Boot-k.lost))
		}
	case !c.countsAsLeased() && !k.expired:
		k.expired, k.lost, k.policy = true, k.askedAt, c.noQuorumPolicy()
		if c.detached() {
			k.policy = "freeze"
		}
		c.trace("no contact with a quorate leader for %v: %s", c.leaseDuration(), k.policy)
		if k.policy == "fence" && k.everHeld && !c.nothingRuns() && !c.leave.alone {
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
	k := &c.lease
	if k.everHeld && c.holdsLease() || len(c.state.Members) < 2 || c.state.Facts.LastEvent.IsZero() {
		return nil
	}
	if k.everHeld {
		return c.quorumLostFor("after", c.now.Boot-k.askedAt)
	}
	// This daemon knows only when the newest thing happened that is on its disk.
	since := c.now.Wall.Sub(c.state.Facts.LastEvent)
	if since < c.leaseDuration() {
		return nil
	}
	return c.quorumLostFor("after at most", since)
}

// tellQuorum logs who leads, and that there was no quorum before.
func (c *Core) tellQuorum(text string, without *quorumLoss) {
	e := cluster.Event{Kind: "quorum", Node: c.self.Node, Text: text}
	if without != nil {
		c.lease.lost = 0 // told
		e.Severity, e.Text = "warning", text+", "+without.text
		e.Details = map[string]string{cluster.QuorumLost: without.began.UTC().Format(time.RFC3339Nano)}
	}
	c.lead.batch = append(c.lead.batch, cluster.Command{Event: &e})
}
