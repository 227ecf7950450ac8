// Package transition walks a plan on the leader: it gets grants committed, sends
// orders when what they wait for is done, turns results into commands, and stops
// walking when the world is no longer what the plan was made for.
package transition

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// Engine is the leader's transition engine. One that does not lead only observes.
type Engine struct {
	knows    func(cluster.Incarnation) uint64 // the commit index that an incarnation has shown to be on its disk
	term     uint64
	next     uint64            // number of the next order
	orders   map[uint64]*order // sent, not answered
	busy     map[place]string  // operations in flight of which nothing but their name is known
	notified []*order          // post-notifications that were carried out, since the last complete walk
	deeds    []deed            // that others have to be told of
	untold   []end             // likewise
	shelved  []deed            // that a plan was about to undo
	fresh    map[place]bool    // instances, by resource, that were told of no coming promotion since their start
	proposed map[cluster.Incarnation]proposal
	state    *cluster.State
	walk     *walk
	held     bool                        // nothing goes on for now
	giving   map[part]time.Duration      // parts of grants whose release was proposed, and when
	lowering map[uint64]time.Duration    // grants whose promoted role is being given back, and since when
	settling map[uint64]time.Duration    // two-sided grants whose source was proposed to be done, and when
	told     map[cluster.Incarnation]int // the newest result of each incarnation when it reported to this leader
	asking   map[string][]asked          // grants that were proposed, by instance
	arriving map[uint64]uint64           // two-sided grants, and an index by which the State had them
	vacated  map[vacancy]time.Duration   // and until when that counts
	off      cluster.Incarnation         // whose fencing ends in the entry that is being put together
	now      event.Time
	failures int // transitions in a row that failed
	alarmed  map[string]bool

	primaries map[string]*lastPrimary // by resource

	out Output
}

// Output is what an Engine wants done.
type Output struct {
	Commands []cluster.Command   // to be proposed as one entry, in this order
	Together [][]cluster.Command // each to be proposed as an entry of its own: all of it, or none
	Dispatch []Dispatch
	Fence    []Fence
	Shutdown []string // nodes that may go: everything on them is stopped
	Done     *Outcome // the transition ended
	Trace    []string
}

// Dispatch is orders for one incarnation.
type Dispatch struct {
	To       cluster.Incarnation
	Dispatch event.Dispatch
}

// Fence asks the core for a fencing. Its step is complete when the state shows the result.
type Fence struct {
	Node   string
	Action cluster.FencingAction
	Reason string
}

// Outcome is how a transition ended.
type Outcome struct {
	Number uint64
	// Result is complete, blocked (all is done that can be done before something
	// changes), deferred (the same for a part of a plan), aborted (the world changed) or failed (an action did).
	Result string
	Reason string
	// Backoff is how long to wait before the next plan, if nothing changes. It grows while one
	// transition after another fails.
	Backoff time.Duration
	// Refused is true if a node without a lease has refused an operation. It soon has a lease again, or is lost.
	Refused bool
	// Forgot: failures were erased; the plan was made while they still counted.
	Forgot bool
	// Pinned: the plan left in its place what was under way, which is over and may belong elsewhere;
	// or it was partial, and has got somewhere; or a virtual IP may prefer an instance that it started;
	// or notifications are still due.
	Pinned bool
}

// place is one resource instance on one node.
type place struct{ node, instance string }

// part is one holder's part in a grant.
type part struct {
	grant  uint64
	holder cluster.Incarnation
}

// asked is the proposal of a grant for a node.
type asked struct {
	node string
	at   time.Duration
}

// proposal is the newest result of an incarnation that was proposed.
type proposal struct {
	call     int
	at       time.Duration
	demotion int // the newest among them
}

const (
	abortWait   = 500 * time.Millisecond // for what is under way, before the next plan
	notifyWait  = 50 * time.Millisecond  // for a node that did not obey, before it is notified again
	proposeWait = time.Second            // for a commit, before a command is proposed again
)

// New returns the engine of a node that does not lead. knows returns the commit index that an
// incarnation has shown to be on its disk.
func New(knows func(cluster.Incarnation) uint64) *Engine {
	e := &Engine{knows: knows, primaries: map[string]*lastPrimary{}}
	e.Lead(0)
	return e
}

// Lead begins a term as leader: nothing is known of what nodes do before they
// have reported.
func (e *Engine) Lead(term uint64) {
	*e = Engine{
		knows: e.knows, untold: e.untold, term: term, next: term<<28 + 1, state: &cluster.State{}, orders: map[uint64]*order{}, busy: map[place]string{}, fresh: map[place]bool{},
		proposed: map[cluster.Incarnation]proposal{}, giving: map[part]time.Duration{}, lowering: map[uint64]time.Duration{},
		settling: map[uint64]time.Duration{}, told: map[cluster.Incarnation]int{}, asking: map[string][]asked{}, arriving: map[uint64]uint64{}, alarmed: map[string]bool{},
		vacated: map[vacancy]time.Duration{}, primaries: e.primaries,
	}
}

// LastOrder is the highest number given to an order in this term so far, for
// event.Ask.Before.
func (e *Engine) LastOrder() uint64 { return e.next - 1 }

// Active tells whether a transition is under way.
func (e *Engine) Active() bool { return e.walk != nil }

// largeWalk is from how many steps on a transition counts as large.
const largeWalk = 300

// Large tells whether the transition under way is so large that what it commits had
// better come together than soon.
func (e *Engine) Large() bool { return e.walk != nil && len(e.walk.steps) > largeWalk }

// Brisk tells whether the transition under way needs no commit to go on, and waits only for
// agents and fence devices that do not look at the State.
func (e *Engine) Brisk() bool {
	w := e.walk
	if w == nil || w.aborted != "" || len(e.orders) == 0 || len(w.looked.steps) > 0 {
		return false
	}
	for _, o := range e.orders {
		if agent := o.sent.Operation.Agent; !builtin.CapabilitiesOf(agent).IgnoresState && !agent.IsFence() {
			return false
		}
	}
	for id := range w.grants.asked {
		if w.steps[id-1].before == 0 {
			return false
		}
	}
	return true
}

// Take returns what is to be done, once.
func (e *Engine) Take() Output {
	out := e.out
	e.out = Output{}
	return out
}

func (e *Engine) trace(format string, args ...any) {
	e.out.Trace = append(e.out.Trace, fmt.Sprintf("transition: "+format, args...))
}

func (e *Engine) propose(c cluster.Command) { e.out.Commands = append(e.out.Commands, c) }

// Applied takes every newly applied State.
func (e *Engine) Applied(now event.Time, s *cluster.State) {
	old := e.state
	e.now, e.state = now, s
	e.noteFenced(old)
	e.forgetGiven()
	e.forgetAsked()
	for _, o := range e.under(func(o *order) bool { return e.gone(o.to) }) {
		e.drop(o, o.to.Node+" is gone")
	}
	for p := range e.busy {
		if m := s.Member(p.node); m == nil || m.State == cluster.NodeLost || m.Off() {
			delete(e.busy, p)
		}
	}
	if e.walk != nil {
		e.walk.grants.look = true
		e.walk.partial = e.walk.partial || someoneJoins(s) || maintenanceEnds(old, s)
		// A grant that an aborted transition asked for may come only now, and so may the end of a start
		// that kept its promoted role in use.
		e.releaseUnusedSince(old.NextGrant)
	}
	e.advance(now)
}

// gone tells whether an incarnation answers no more.
func (e *Engine) gone(i cluster.Incarnation) bool {
	m := e.state.Member(i.Node)
	return m == nil || m.Incarnation != i || m.State == cluster.NodeLost || m.Off()
}

// isWalking reports whether a plan is being executed, and was not aborted.
func (e *Engine) isWalking() bool { return e.walk != nil && e.walk.aborted == "" }

// reportedMember returns the member whose incarnation is i, if the log has that incarnation's report
// and it is neither lost nor off. Otherwise the member's history proves nothing, and it returns nil.
func (e *Engine) reportedMember(i cluster.Incarnation) *cluster.Member {
	m := e.state.Member(i.Node)
	if m == nil || !m.IsKnownFrom(i) {
		return nil
	}
	return m
}

// takesOperations reports whether a member has joined, and has reported what runs there.
func takesOperations(m *cluster.Member) bool { return m.HasJoined() && m.Reported }

// Tick repeats the operation requests that have no answer, and gives up those that are overdue.
func (e *Engine) Tick(now event.Time) {
	e.now = now
	for _, o := range e.under(func(o *order) bool { return now.Mono >= min(o.limit, o.again) }) {
		isPlanned := o.action != 0 && e.isWalking()
		if o.unsent && !isPlanned {
			e.drop(o, "its plan was given up")
			continue
		}
		if now.Mono < o.limit {
			e.sendAgain(o)
			continue
		}
		if op := &o.sent.Operation; op.Action == "migrate_to" {
			e.busy[e.at(o.to.Node, op.Instance)] = op.Action // it may still end
		}
		e.drop(o, "no answer in time")
	}
	e.advance(now)
}

// Deadline is when, on the monotonic clock, Tick has something to do; 0: never.
func (e *Engine) Deadline() time.Duration {
	var next time.Duration
	for _, o := range e.orders {
		next = sooner(next, max(min(o.again, o.limit), 1))
	}
	if e.walk != nil {
		next = sooner(next, sooner(e.walk.retry, e.walk.grants.retry))
	}
	return next
}

// sooner returns the earlier of two times, of which 0 is never.
func sooner(a, b time.Duration) time.Duration {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// Abort stops walking: the world is not what the plan was made for. Orders under
// way go on, and their results are taken.
func (e *Engine) Abort(now event.Time, reason string) {
	e.now = now
	if e.walk != nil {
		e.abort(reason)
		e.advance(now)
	}
}

// Hold keeps the transition from going on, or lets it.
func (e *Engine) Hold(held bool) { e.held = held }

func (e *Engine) abort(reason string) {
	if e.walk.aborted == "" {
		e.walk.aborted, e.walk.abortedAt = reason, e.now.Mono
		e.trace("%d aborted: %s", e.walk.number, reason)
	}
}
