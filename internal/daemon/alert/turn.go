package alert

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// turnPause is how long each node has to begin a delivery, before the next one may.
const turnPause = 2 * time.Second

// turn decides when this node tries the oldest message that waits for a destination. The leader goes
// first, and the others follow in a circle, so that one whose attempts time out cannot keep the rest
// from trying. Nodes may disagree about the order: the log admits only one sender at a time.
type turn struct {
	notice uint64              // the number of that message
	sender cluster.Incarnation // another node that is sending it, or zero
	since  time.Time           // when sender last changed
	last   string              // the node that was last seen to try it, or ""

	// Of this node's last attempt, for any message.
	standsIn  bool // it was made in place of the leader
	hasFailed bool
	delivered uint64 // the number of the last notice that it has delivered
}

// begin starts the turns for another message.
func (t *turn) begin(notice uint64, now time.Time) {
	t.notice, t.sender, t.since, t.last = notice, cluster.Incarnation{}, now, ""
}

// end notes the committed outcome of this node's attempt.
func (t *turn) end(self string, outcome *cluster.DeliveryEnd, now time.Time) {
	t.sender, t.since, t.last = cluster.Incarnation{}, now, self
	t.hasFailed, t.delivered = outcome.Through == 0, outcome.Through
}

// hasCome follows the attempts of the other nodes, and reports whether this one is to try now.
func (t *turn) hasCome(s *cluster.State, l *event.Local, to cluster.Destination, now time.Time) bool {
	if sender := otherSender(s, l, s.Outbox.Delivery(to.ID)); sender != t.sender {
		t.sender, t.since = sender, now
	}
	var wait time.Duration
	if !t.sender.IsZero() { // it will commit how its attempt went, unless it hangs
		t.last = t.sender.Node
		wait = s.Config.At(now).Alert(to).Timeout + 2*commitTime
	}
	if !maySend(s, l, to) {
		return false
	}
	wait += turnPause * time.Duration(t.place(s, l, to))
	return now.Sub(t.since) >= wait
}

// place returns for how many turns this node waits.
func (t *turn) place(s *cluster.State, l *event.Local, to cluster.Destination) int {
	var circle []string
	for _, m := range s.Members {
		takesTurns := to.Alert.BuiltIn() && m.State == cluster.NodeOnline
		if takesTurns || m.Name == l.Leader {
			circle = append(circle, m.Name)
		}
	}
	after := func(node string) int {
		return (slices.Index(circle, l.Node) - slices.Index(circle, node) + len(circle)) % len(circle)
	}
	wasLastToDeliver := !t.hasFailed && t.delivered == s.Outbox.Delivery(to.ID).Through
	switch {
	case t.last == l.Node:
		return len(circle)
	case slices.Contains(circle, t.last):
		return after(t.last)
	case t.standsIn && wasLastToDeliver: // the leader is likely to fail again
		return 0
	case leads(l) && t.hasFailed:
		return 1
	}
	return after(l.Leader)
}

// otherSender returns the sender of a delivery if that is another node, which still runs.
func otherSender(s *cluster.State, l *event.Local, delivery cluster.Delivery) cluster.Incarnation {
	m := s.Member(delivery.Sender.Node)
	if m == nil || m.Incarnation != delivery.Sender || delivery.Sender == l.Incarnation {
		return cluster.Incarnation{}
	}
	if m.Off() || m.State == cluster.NodeLost {
		return cluster.Incarnation{}
	}
	return delivery.Sender
}

// maySend reports whether this node takes turns. A script may act on its host, so it runs only on the leader.
func maySend(s *cluster.State, l *event.Local, to cluster.Destination) bool {
	return leads(l) || to.Alert.BuiltIn() && followsLeader(s, l)
}

// followsLeader reports whether this node's state is current, and it can commit.
func followsLeader(s *cluster.State, l *event.Local) bool {
	if !l.CanCommit() || l.Behind {
		return false
	}
	m := s.Member(l.Node)
	return m != nil && m.Incarnation == l.Incarnation && m.State == cluster.NodeOnline
}
