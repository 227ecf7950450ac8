package core

import (
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// renewsLeases tells whether this node renews leases. A leader that has run late does so too,
// though it decides nothing: each answer waits for a majority's word anyway, and a busy leader
// would otherwise have every node stop its services.
func (c *Core) renewsLeases() bool { return c.lead.term != 0 && c.mayLead() }

// answerLeaseRequests asks the majority now and then whether this node still leads, and
// answers who asked before.
func (c *Core) answerLeaseRequests() {
	k := &c.lease
	if k.round || c.raft.Applied() < c.lead.start || c.now.Mono < k.nextAsk {
		return
	}
	k.round, k.nextAsk = true, c.now.Mono+c.renewalInterval()
	list, term, asked := k.waiting, c.lead.term, c.now.Boot
	k.waiting = nil
	c.confirmThen(func() {
		k.round = false
		if c.lead.term != term {
			return
		}
		// A lost node is never given contact, also by itself.
		if self := c.state.Member(c.self.Node); self == nil || self.State != cluster.NodeLost || self.Incarnation.Boot != c.self.Boot {
			k.askedAt, k.everHeld = max(k.askedAt, asked), true
			k.gates.Leased(asked, nil) // its own state is the newest
		}
		bulletin := c.issueBulletin()
		for _, w := range list {
			if m := c.state.Member(w.from.Node); m != nil && m.Incarnation == w.from && m.State != cluster.NodeLost && !m.Off() {
				k.served[w.from.Node] = w.from.Counter
				c.send(w.from.Node, event.Message{For: w.from, Lease: &event.LeaseMessage{SentAt: w.sentAt, Answer: true, Wall: c.now.Wall, Bulletin: bulletin, Barred: m.BarredGates()}})
			}
		}
	})
}
