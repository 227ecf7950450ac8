package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// requestTime is how long a request may wait for its answer.
const requestTime = 10 * time.Second

// requests are this node's requests that have no answer yet.
type requests struct {
	list []*request
	// asked are the requests of all nodes that this leader has yet to carry out.
	asked []proposal
	// carried are the newest requests that applied entries have carried out. A node repeats its request
	// to each new leader, which must not carry it out again (SAFETY.md#durability).
	carried []carriedOut
	// standbyAt is when the end of this node's standby may be submitted again.
	standbyAt time.Duration
}

// maxCarried is how many of those are remembered at least: far more than arrive while one request waits.
const maxCarried = 1024

type carriedOut struct {
	from  cluster.Incarnation
	reply event.Reply
}

// remember notes what came of a request.
func (r *requests) remember(from cluster.Incarnation, reply event.Reply) {
	if len(r.carried) >= 2*maxCarried {
		r.carried = slices.Delete(r.carried, 0, maxCarried)
	}
	r.carried = append(r.carried, carriedOut{from, reply})
}

// outcome returns what came of a request, nil if it was not carried out as far as is known.
func (r *requests) outcome(from cluster.Incarnation, number uint64) *event.Reply {
	for i := range r.carried {
		if x := &r.carried[i]; x.from == from && x.reply.ID == number {
			return &x.reply
		}
	}
	return nil
}

type request struct {
	id       uint64 // the daemon's; 0: the core has made the request itself
	number   uint64 // the core's, which identifies it in the log and to the leader
	body     event.Request
	deadline time.Duration
	leader   uint64 // the leader that was asked last, and its term; each new leader is asked again
	term     uint64
	done     *event.Reply // the leader's answer, until this node's state is as new
}

type proposal struct {
	from   cluster.Incarnation
	number uint64
	body   event.Request
	since  time.Duration // Mono: when it was first looked at
	sought time.Duration // Mono: since when the other nodes listen for the member that it confirms off
}

// requested takes a request of an administrator, or of the core itself.
func (c *Core) requested(e event.Requested) {
	if e.Request.ForceQuorum {
		c.forceQuorum(e.ID, &e.Request)
		return
	}
	if e.Request.EndStandby {
		c.endStandby(e)
		return
	}
	if e.ID != 0 && slices.ContainsFunc(e.Request.Commands, func(x cluster.Command) bool { return x.Replication != nil && !x.Replication.From.IsZero() }) {
		c.out.Replies = append(c.out.Replies, event.Reply{ID: e.ID, Err: event.Refuse(cluster.RefusedUnsafe, "only the cluster reports on the copies of a database")})
		return
	}
	c.number++
	c.requests.list = append(c.requests.list, &request{id: e.ID, number: c.number, body: e.Request, deadline: c.now.Mono + requestTime})
}

// keepRequests hands requests to the leader.
func (c *Core) keepRequests() {
	r := &c.requests
	leader, term := c.raft.Leader(), c.raft.Term()
	for _, q := range r.list {
		wasAsked := q.leader == leader && q.term == term
		if leader == 0 || wasAsked || !c.leaderHeard() {
			continue
		}
		if leader == c.identity.RaftID {
			if !c.settled() {
				continue
			}
			r.asked = append(r.asked, proposal{from: c.self, number: q.number, body: q.body})
		} else {
			c.send(c.nodeOf(leader), event.Message{Propose: &event.Proposal{
				ID: q.number, Until: c.now.Boot + q.deadline - c.now.Mono, Request: q.body,
			}})
		}
		q.leader, q.term = leader, term
	}
	c.refuseHeard()
}

// refuseHeard refuses a confirmation that a node is off as soon as any node hears it. It does not wait
// for a leader, because the node that heard it may be lost too by then.
func (c *Core) refuseHeard() {
	r := &c.requests
	r.list = slices.DeleteFunc(r.list, func(q *request) bool {
		if q.body.Confirm == "" {
			return false
		}
		if leaderDecides := q.leader != 0 && c.leaderHeard(); leaderDecides {
			return false
		}
		who, isHeard := c.hearer(q.body.Confirm)
		if !isHeard {
			return false
		}
		refusal := stillHeard(who, q.body.Confirm)
		if q.leader != 0 {
			refusal = unanswered()
		}
		c.out.Replies = append(c.out.Replies, event.Reply{ID: q.id, Err: refusal})
		return true
	})
}

// unanswered is what is known of a request that a leader has taken and not answered.
func unanswered() *event.Refusal {
	return &event.Refusal{Kind: cluster.RefusedTimeout, Text: "the leader did not respond in time, so the outcome is unknown: check the status, and try again if needed"}
}

// expireRequests gives up those that took too long.
func (c *Core) expireRequests() {
	r := &c.requests
	r.list = slices.DeleteFunc(r.list, func(q *request) bool {
		if c.now.Mono < q.deadline {
			return false
		}
		refusal := unanswered()
		if q.leader == 0 {
			refusal = &event.Refusal{Kind: cluster.RefusedNoLeader, Text: "there is no leader: is a majority of the voters up and connected? See: ha status"}
			if q.body.Confirm != "" {
				refusal.Text += "; to continue without a majority, as the last node of two: ha quorum force"
			}
		}
		c.out.Replies = append(c.out.Replies, event.Reply{ID: q.id, Err: refusal})
		return true
	})
}

// dropRequests answers all that are left when the core ends.
func (c *Core) dropRequests(reason string) {
	for _, q := range c.requests.list {
		c.out.Replies = append(c.out.Replies, event.Reply{ID: q.id, Err: event.Refuse(cluster.RefusedTimeout, "this node's daemon is exiting (%s), so the outcome is unknown: try again on another node", reason)})
	}
	c.requests.list = nil
}

// answered takes the answer to a request of ours. One that was carried out is
// passed on when this node's state shows it.
func (c *Core) answered(r *event.Reply) {
	c.requests.list = slices.DeleteFunc(c.requests.list, func(q *request) bool {
		if q.number != r.ID {
			return false
		}
		if r.Index > c.state.Index {
			q.done = r
			return false
		}
		reply := *r
		reply.ID = q.id
		c.out.Replies = append(c.out.Replies, reply)
		return true
	})
}

// replies answers a request when its entry has been applied here, and so is on a majority's disks. The
// leader also answers the requesting node, which does not see the entry if it catches up by a snapshot.
func (c *Core) replies(entry *cluster.Entry, rejections []*cluster.Rejection) {
	if c.repliesDone(entry == nil); entry == nil || entry.ID == 0 {
		return
	}
	reply := event.Reply{ID: entry.ID, Index: c.state.Index}
	for _, r := range rejections {
		if r != nil && reply.Err == nil {
			reply.Err = &event.Refusal{Kind: r.Kind, Text: r.Text}
		}
	}
	for i := range entry.Commands {
		if a := entry.Commands[i].Admit; a != nil && reply.Err == nil {
			if m := c.state.Member(a.Member.Name); m != nil {
				admitted := *m
				reply.Admitted = &admitted
			}
		}
	}
	c.requests.remember(entry.Proposer, reply)
	if entry.Proposer == c.self || c.lead.term != 0 {
		c.answer(proposal{from: entry.Proposer, number: entry.ID}, reply)
	}
}

// repliesDone answers what the leader has carried out, now that the state shows
// it. What it has not answered may be in a snapshot or not: Admit tells by its
// Raft id.
func (c *Core) repliesDone(snapshot bool) {
	for _, q := range slices.Clone(c.requests.list) {
		if q.done != nil && q.done.Index <= c.state.Index {
			c.answered(q.done)
			continue
		}
		for i := range q.body.Commands {
			a := q.body.Commands[i].Admit
			if a == nil || !snapshot {
				continue
			}
			if m := c.state.Member(a.Member.Name); m != nil && m.RaftID == a.Member.RaftID {
				admitted := *m
				c.answered(&event.Reply{ID: q.number, Index: c.state.Index, Admitted: &admitted})
			}
		}
	}
}
