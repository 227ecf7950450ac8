// Package interim runs the stateless resources of a host that has no usable state, by a state that
// it has borrowed from a member (SAFETY.md#stateless-resources). It is driven like a core, but stores nothing and
// sends nothing, so it can neither vote nor get a grant. It is pure.
package interim

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/autonomy"
	"linuxha/internal/core/event"
	"linuxha/internal/core/executor"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/core/standby"
)

// MayLend reports whether a member may lend its state to a host that asks to rejoin. The state must
// include every completed reclassification, which waits for no witness, and which a node that still
// replays the log from before its own admission may lack.
func MayLend(s *cluster.State, lender *event.Local, asks event.Looked) bool {
	self := s.Member(lender.Node)
	hasAppliedOwnAdmission := self != nil && self.RaftID == lender.RaftID
	if !hasAppliedOwnAdmission || s.IsWitness(self) || lender.Removed != "" {
		return false
	}
	return s.Member(asks.Node) != nil && !asks.Clone
}

// idle is the longest time between two turns. Rules and deadlines follow the wall clock.
const idle = time.Second

// Node stands in for the core.
type Node struct {
	self     cluster.Incarnation
	state    *cluster.State
	executor *executor.Executor
	keeper   autonomy.Keeper
	end      standby.End
	holds    []heartbeat.Address
	plans    uint64
	started  time.Duration
	now      event.Time
	out      event.Ready
}

// New returns a node that acts once it has had event.Recorded.
func New(now event.Time, node, boot string, borrowed *cluster.State, end standby.End) *Node {
	// The counter only keeps the IDs of operations apart from those of other daemons in this boot.
	self := cluster.Incarnation{Node: node, Boot: boot, Counter: uint64(now.Boot)}
	n := &Node{self: self, state: borrowed, end: end, executor: executor.New(self), started: now.Mono, now: now, out: event.Ready{State: borrowed}}
	n.executor.Follow(now, borrowed.Agreed())
	return n
}

// StandbyEnd returns what the driver has to pass on to the next Node, or to the core.
func (n *Node) StandbyEnd() standby.End { return n.end }

// Step takes one event.
func (n *Node) Step(now event.Time, ev event.Event) {
	n.now = now
	switch e := ev.(type) {
	case event.Recorded:
		n.executor.Begin(now, e)
	case event.OperationDone:
		n.executor.Done(now, e.Result)
	case event.ResourceNotice:
		n.executor.Notice(now, e.Name, e.Reason)
	case event.Scheduled:
		n.keeper.Answered(now, e, n.self)
	case event.AddressHeld:
		n.holds = e.Update(n.holds)
	case event.Requested:
		reply := event.Reply{ID: e.ID}
		if e.Request.EndStandby {
			n.end = standby.End{Revision: n.state.Revision, By: e.Request.By}
		} else {
			reply.Err = &event.Refusal{Kind: cluster.RefusedNoLeader, Text: n.self.Node + " has no usable state and is asking to rejoin: run this on another node, or see 'ha status'"}
		}
		n.out.Replies = append(n.out.Replies, reply)
	}
}

// RestsUntil implements event.Machine.
func (*Node) RestsUntil() time.Duration { return 0 }

// Ready returns what is to be done since the last call.
func (n *Node) Ready() event.Ready {
	out, now := n.out, n.now
	n.out, n.end = event.Ready{}, n.end.OrExpiry(n.state, n.self.Node, now.Wall)
	ended := n.end.Applies(n.state, n.self.Node)
	if n.executor.Knows() {
		n.plans++
		n.keeper.IgnoreStandby(ended)
		out.Schedule = n.keeper.Ask(now, n.state, n.self, n.plans)
		for _, op := range n.keeper.Next(now.Mono, n.executor.Instance) {
			n.executor.RunOwn(now, op)
		}
	}
	n.executor.Tick(now)
	work := n.executor.Take()
	out.Operations, out.Cancels, out.Trace = work.Operations, work.Cancels, work.Trace
	out.Local = &event.Local{
		Node: n.self.Node, Incarnation: n.self, Contact: -1, Age: now.Mono - n.started, Borrowed: true, StandbyEnded: ended,
		InFlight: n.executor.InFlight(), Own: append([]cluster.ResourceHistory{}, n.executor.Observed()...), Holds: n.holds,
	}
	out.Deadline = now.Mono + idle
	for _, due := range []time.Duration{n.executor.Deadline(), n.keeper.Deadline()} {
		if due > 0 {
			out.Deadline = min(out.Deadline, max(due, now.Mono+time.Millisecond))
		}
	}
	return out
}
