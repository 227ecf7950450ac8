package core

import (
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// renewsLeases reports whether this node answers lease requests. A leader that has run late does so,
// although it decides nothing. Each answer waits for a majority's confirmation anyway, and a busy
// leader would otherwise make every node stop its services.
func (c *Core) renewsLeases() bool { return c.lead.term != 0 && c.mayLead() }

// takeLeaseRequest queues a request for the next round, and reports whether that is more than routine.
func (c *Core) takeLeaseRequest(m *event.Message) (news bool) {
	k := &c.lease
	if c.lead.active && m.Term == c.raft.Term() {
		news = c.commitAnnouncement(m.From, m.Lease.Watchdog, m.Lease.Lease)
	}
	if c.renewsLeases() && len(k.waiting) < max(1000, 4*len(c.state.Members)) {
		k.waiting = append(k.waiting, leaseRequest{m.From, m.Lease.SentAt})
		c.board.NoteRequest(m.From, m.Lease)
		// Nothing starts on a new node before the answer. With a tie-breaker, an old lease looks like a fault.
		isFirstRequest := k.served[m.From.Node] != m.From.Counter
		if isFirstRequest || c.state.Tiebreaker != nil {
			k.nextAsk = min(k.nextAsk, c.now.Mono)
		}
	}
	roundIsDue := !k.round && c.now.Mono >= k.nextAsk
	return news || roundIsDue
}

// answerLeaseRequests periodically asks a majority whether this node still leads, and then answers the
// requests that arrived before that question (SAFETY.md#lease).
func (c *Core) answerLeaseRequests() {
	k := &c.lease
	if k.round || c.raft.Applied() < c.lead.start || c.now.Mono < k.nextAsk {
		return
	}
	k.round, k.nextAsk = true, c.now.Mono+c.renewalInterval()
	requests, term, asked := k.waiting, c.lead.term, c.now.Boot
	k.waiting = nil
	c.confirmThen(func() {
		k.round = false
		if c.lead.term != term {
			return
		}
		// A lost node gets no lease, not even from itself.
		if self := c.memberOfThisBoot(); self == nil || self.State != cluster.NodeLost {
			k.askedAt, k.everHeld = max(k.askedAt, asked), true
			k.gates.Leased(asked, nil) // The leader's own state is the newest.
		}
		bulletin := c.issueBulletin()
		for _, r := range requests {
			m := c.memberOf(r.from)
			if m == nil || isLostOrOff(m) {
				continue
			}
			k.served[m.Name] = r.from.Counter
			answer := &event.LeaseMessage{SentAt: r.sentAt, Answer: true, Wall: c.now.Wall, Bulletin: bulletin, Barred: m.BarredGates()}
			c.send(m.Name, event.Message{For: r.from, Lease: answer})
		}
	})
}

func isLostOrOff(m *cluster.Member) bool { return m.State == cluster.NodeLost || m.Off() }
