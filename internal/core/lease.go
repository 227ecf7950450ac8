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
// (SAFETY.md#lease). It runs on the boot-time clock, which includes suspend, from when this node asked.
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

// leaseDuration returns how long a lease lasts. It is never longer than the other nodes wait for this one.
func (c *Core) leaseDuration() time.Duration {
	return cmp.Or(c.lease.usable, c.configuredLease())
}

// configuredLease is at least the stall time, so that the election after a leader's crash stops no service.
func (c *Core) configuredLease() time.Duration { return max(c.detector.Times().Stall, c.state.Lease()) }

// announceLease returns the duration for a message to the leader. It never gets shorter, so an
// announcement that is committed later covers the duration that this node took from an earlier one.
func (c *Core) announceLease() time.Duration {
	k := &c.lease
	k.announced = max(k.announced, c.configuredLease())
	k.usable = cmp.Or(k.usable, k.announced)
	return k.announced
}

// holdsLease reports whether the lease has not run out. It counts with the present duration, not with
// that of the last renewal. A new daemon holds a lease for one duration without any answer.
func (c *Core) holdsLease() bool { return c.now.Boot < c.lease.askedAt+c.leaseDuration() }

// holdsConfirmedLease is holdsLease without that advance: a leader has given this lease.
func (c *Core) holdsConfirmedLease() bool { return c.lease.everHeld && c.holdsLease() }

// renewalInterval is short enough that most of the lease is left when a leader becomes unreachable.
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
	if k.askedAt == 0 {
		k.askedAt = c.now.Boot // The first answer is due within one duration.
	}
	if k.nextAsk > c.now.Mono+promptBulletin && c.awaitsCommits() {
		k.nextAsk = c.now.Mono + promptBulletin
	}
	if c.renewsLeases() {
		c.answerLeaseRequests()
	} else {
		c.requestLease()
	}
	c.judgeLease()
}

// requestLease asks another node that leads for a renewal, if one is due or the leader is new.
func (c *Core) requestLease() {
	k, leader := &c.lease, c.raft.Leader()
	if leader == 0 || leader == c.identity.RaftID {
		return
	}
	if leader == k.askedTo && c.now.Mono < k.nextAsk {
		return
	}
	k.nextAsk, k.askedTo = c.now.Mono+c.renewalInterval(), leader
	request := event.LeaseMessage{SentAt: c.now.Boot, Bulletin: event.Bulletin{Endings: c.executor.Endings(), Replicas: c.replicas.Reports()}}
	if c.online() {
		request.Watchdog, request.Lease = c.announceWatchdog(), c.announceLease()
	}
	c.send(c.nodeOf(leader), event.Message{Lease: &request})
}

// followLease adapts the lease to a new applied state.
func (c *Core) followLease(old *cluster.State) {
	// The leader does not answer a node that is lost or off, so a change of that is a reason to ask at once.
	was, is := old.Member(c.self.Node), c.state.Member(c.self.Node)
	if is != nil && !sameIncarnationAndState(was, is) {
		c.lease.askedTo = 0
	}
	// Other detection times may need a longer lease, which this node has to announce.
	if old.Config.Detection != c.state.Config.Detection || old.Lease() != c.state.Lease() {
		c.lease.askedTo, c.lease.nextAsk = 0, 0
	}
	if m := c.memberOfThisDaemon(); m != nil {
		c.lease.usable = max(c.lease.usable, m.Lease)
	}
}

// sameIncarnationAndState reports whether a member has kept its incarnation and its state. was is nil for a new member.
func sameIncarnationAndState(was, is *cluster.Member) bool {
	return was != nil && was.State == is.State && was.Incarnation == is.Incarnation
}

// takeLeaseAnswer takes a leader's answer, and reports whether that is more than routine.
func (c *Core) takeLeaseAnswer(m *event.Message) (news bool) {
	k := &c.lease
	news = k.expired || !c.holdsConfirmedLease()
	if !c.isFromPresentLeader(m) {
		return news
	}
	if overtaken := m.Lease.SentAt < k.askedAt; !overtaken {
		news = c.board.Take(m.Lease.Bulletin) || news
	}
	k.askedAt, k.everHeld = max(k.askedAt, m.Lease.SentAt), true
	k.gates.Leased(m.Lease.SentAt, m.Lease.Barred)
	k.compareClocks(m.Lease, c.now)
	return news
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

// countsAsLeased reports whether this node may keep its services.
func (c *Core) countsAsLeased() bool { return c.holdsLease() || c.keepsAsPair() }

// keepsAsPair reports whether this node needs no lease, because its whole log makes it one of two
// voters. The other voter can recover its services only by a deciding vote, and elapsed time is none
// (SAFETY.md#deciding-vote). With a tie-breaker, that holds only for the node that has taken it (T2).
func (c *Core) keepsAsPair() bool {
	m := c.other()
	if m == nil || c.votersChange(m) {
		return false
	}
	return c.state.Tiebreaker == nil || c.holdsTiebreaker()
}

// votersChange reports whether the log of one of two voters has a change of voters that is not
// applied. The departure of the other voter does not count: with or without it, no majority lacks
// this node.
func (c *Core) votersChange(other *cluster.Member) bool {
	return c.raft.ConfPendingBesides(other.RaftID)
}

// judgeLease applies the no-quorum policy when the lease runs out, and lifts it when the lease is back.
func (c *Core) judgeLease() {
	k := &c.lease
	switch leased := c.countsAsLeased(); {
	case leased && k.expired:
		k.expired, k.policy = false, ""
		hasLedThroughout := c.lead.active && c.lead.told && k.lost > 0
		if hasLedThroughout {
			c.tellQuorum(c.self.Node+" leads again", c.quorumLostFor("after", c.now.Boot-k.lost))
		}
	case !leased && !k.expired:
		k.expired, k.lost, k.policy = true, k.askedAt, c.noQuorumPolicy()
		if c.detached() {
			k.policy = "freeze"
		}
		c.trace("no contact with a quorate leader for %v: %s", c.leaseDuration(), k.policy)
		if c.mustFenceItself() {
			c.exit(event.Exit{Code: 1, Reset: true, Reason: "quorum is lost, and the policy is to fence"})
			return
		}
	}
	c.restrain()
}

// mustFenceItself reports whether the policy "fence" resets this host now. A node that has never had
// quorum, or is already stopping its services for a shutdown, only stops them.
func (c *Core) mustFenceItself() bool {
	if c.lease.policy != "fence" {
		return false
	}
	return c.lease.everHeld && !c.leave.alone && !c.nothingRuns()
}

// nothingRuns reports whether this node is sure that no resource which needs quorum is active or starting here.
func (c *Core) nothingRuns() bool {
	// A migrating resource is active on its target before the target's executor knows of it.
	if m := c.memberOfThisBoot(); m != nil && len(m.Arriving) > 0 {
		return false
	}
	return c.executor.IdleExceptStateless() && !c.executor.Lost()
}

// noQuorumPolicy returns what a node without quorum does: stop, fence, demote, freeze or ignore.
func (c *Core) noQuorumPolicy() string {
	return string(c.state.Agreed().NoQuorum)
}

// endsAllServices reports whether a no-quorum policy leaves nothing running that needs quorum.
func endsAllServices(policy string) bool { return policy == "stop" || policy == "fence" }

// quorumLoss is a time without quorum that has just ended.
type quorumLoss struct {
	began time.Time
	text  string
}

func (c *Core) quorumLostFor(lead string, length time.Duration) *quorumLoss {
	text := fmt.Sprintf("%s %v without quorum", lead, length.Round(time.Second))
	return &quorumLoss{began: c.now.Wall.Add(-length), text: text}
}

// withoutQuorum returns for how long this node has had no quorum, or nil if it has not lost it.
func (c *Core) withoutQuorum() *quorumLoss {
	k := &c.lease
	if c.holdsConfirmedLease() || len(c.state.Members) < 2 || c.state.Facts.LastEvent.IsZero() {
		return nil
	}
	if k.everHeld {
		return c.quorumLostFor("after", c.now.Boot-k.askedAt)
	}
	// A new daemon knows only the time of the newest event on its disk.
	since := c.now.Wall.Sub(c.state.Facts.LastEvent)
	if since < c.leaseDuration() {
		return nil
	}
	return c.quorumLostFor("after at most", since)
}

// tellQuorum logs which node leads, and for how long there was no quorum before.
func (c *Core) tellQuorum(text string, without *quorumLoss) {
	e := cluster.Event{Kind: "quorum", Node: c.self.Node, Text: text}
	if without != nil {
		c.lease.lost = 0
		e.Severity, e.Text = "warning", text+", "+without.text
		e.Details = map[string]string{cluster.QuorumLost: without.began.UTC().Format(time.RFC3339Nano)}
	}
	c.lead.batch = append(c.lead.batch, cluster.Command{Event: &e})
}
