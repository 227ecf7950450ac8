// Package executor is a node's obedience: it runs the operations that the leader
// orders, each at most once and one at a time for each resource, repeats recurring
// monitors, and keeps results until a commit shows that they were taken.
package executor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Executor is one incarnation's executor. It is driven by its methods, and what
// it wants done is fetched with Take.
type Executor struct {
	self      cluster.Incarnation
	resources []*resource         // by name
	inflight  map[string]*running // by operation id
	timers    timers

	begun     bool
	opening   int  // operations to end before the first report: orphans and probes
	lost      bool // records of an earlier daemon are gone: more may be active than is known here
	beganLost bool // lost was set when this daemon began

	committed *cluster.ResourceHistory // first of the committed histories that ours were last taken from

	term   uint64          // newest seen: orders of older ones are refused
	before uint64          // orders numbered up to this are refused
	obeyed map[uint64]bool // numbers above before that were taken

	nextID   uint64
	starts   uint64 // counts starts, for the order of stopping
	lastCall int    // number of the newest result
	results  []event.OrderResult
	version  uint64
	stopping *stopping
	checks   *checks         // nil with quorum
	agreed   *cluster.Agreed // nil until Follow
	keeps    bool            // see KeepStateless
	revoked  []string        // see Revoke

	out Output
}

// Output is what an Executor wants done.
type Output struct {
	Operations []event.Operation
	Cancels    []string // ids of operations
	Trace      []string
}

// obeyedLimit bounds the memory of obeyed orders: the oldest half goes, and with
// it the readiness to obey anything as old.
const obeyedLimit = 1 << 14

// New returns the executor of an incarnation. It obeys nothing before Begin.
func New(self cluster.Incarnation) *Executor {
	return &Executor{self: self, inflight: map[string]*running{}, obeyed: map[uint64]bool{}}
}

// Take returns what is to be done, once.
func (x *Executor) Take() Output {
	out := x.out
	x.out = Output{}
	return out
}

func (x *Executor) trace(format string, args ...any) {
	x.out.Trace = append(x.out.Trace, fmt.Sprintf("executor: "+format, args...))
}

// Begin tells what an earlier daemon of this boot left behind: its operations in
// flight are awaited, and what it had active is probed, before the first report.
func (x *Executor) Begin(now event.Time, rec event.Recorded) {
	if x.begun {
		return
	}
	x.begun = true
	x.lost = rec.Lost
	x.beganLost = rec.Lost
	for _, op := range rec.Active {
		r := x.resource(op.Name, true)
		r.adopt(op)
	}
	for _, op := range rec.InFlight {
		r := x.resource(op.Name, true)
		if r.role == stopped {
			r.adopt(op)
		}
		if x.inflight[op.ID] != nil {
			continue
		}
		x.trace("awaits %s of %s, left by an earlier daemon", op.Action, op.Name)
		run := &running{op: op, resource: r, kind: orphaned}
		x.inflight[op.ID] = run
		r.running = append(r.running, run)
		x.opening++
	}
	for _, r := range x.resources {
		x.opening++
		r.queue = append(r.queue, &job{kind: probing, op: r.derive("monitor", 0)})
		x.next(now, r)
	}
}

// Refuse makes the executor refuse orders of terms older than term.
func (x *Executor) Refuse(term uint64) { x.term = max(x.term, term) }

// Dispatch takes orders. The caller has checked that they are addressed to this
// incarnation, in this lineage, by the leader of term.
func (x *Executor) Dispatch(now event.Time, term uint64, d *event.Dispatch) {
	if !x.begun || term < x.term {
		x.trace("refuses %d orders of term %d, has seen %d", len(d.Orders), term, x.term)
		return
	}
	x.term = term
	for _, o := range d.Orders {
		x.order(now, o)
	}
	x.forgetOldest()
}

func (x *Executor) order(now event.Time, o event.Order) {
	if o.Number <= x.before || x.obeyed[o.Number] {
		if !x.obeyed[o.Number] { // the leader repeats what takes long: that is not worth a line
			x.trace("refuses order %d: obeyed or overtaken already", o.Number)
		}
		return
	}
	x.obeyed[o.Number] = true
	op := o.Operation
	if x.stopping != nil {
		x.trace("does not obey order %d (%s of %s): it has lost quorum", o.Number, op.Action, op.Name)
		x.report(now, o.Number, op, event.Result{Status: 1, Reason: "the node has lost quorum"})
		return
	}
	r := x.resource(op.Name, true)
	r.learn(op)
	switch {
	case op.Action == "cancel":
		x.cancel(now, r, func(m *recurring) bool { return m.op.Interval == op.Interval })
		x.report(now, o.Number, op, event.Result{Status: 1})
	case op.Action == "monitor" && op.Interval > 0:
		x.cancel(now, r, func(m *recurring) bool { return m.op.Interval == op.Interval })
		x.addMonitor(now, r, &recurring{op: op, order: o.Number})
	default:
		r.queue = append(r.queue, &job{kind: ordered, order: o.Number, grant: o.Grant, op: op})
	}
	x.next(now, r)
}

// cancel ends recurring monitors. One that was never answered is now.
func (x *Executor) cancel(now event.Time, r *resource, match func(*recurring) bool) {
	kept := r.recurring[:0:0]
	for _, m := range r.recurring {
		if !match(m) {
			kept = append(kept, m)
			continue
		}
		m.ended = true
		if m.order != 0 {
			x.report(now, m.order, m.op, event.Result{Status: 1, Reason: "cancelled"})
		}
	}
	r.recurring = kept
	x.setTimer(r)
}

// leaveRole ends the monitors of a resource that is about to change its role, or has migrated away: they
// would take that for a failure.
func (x *Executor) leaveRole(now event.Time, r *resource) {
	monitors := r.recurring
	x.cancel(now, r, all)
	for _, m := range monitors {
		if m.failed { // a cancellation would erase the failure, and with it the stop that has to follow
			continue
		}
		op := m.op
		op.Action = "cancel"
		x.report(now, 0, op, event.Result{Status: cluster.StatusCancelled})
	}
}

// withdrawMonitors takes the monitors that a failed operation has ended out of the history. Once that
// failure is cleaned up, they would make the resource look running and monitored.
func (x *Executor) withdrawMonitors(now event.Time, r *resource) {
	for _, e := range r.history.Operations {
		if e.IntervalMS > 0 && !e.Failed() {
			x.withdraw(now, r, e)
		}
	}
}

// withdrawRecovered takes a monitor's failure out of the history if a promotion has followed it. The
// demotion replaces that entry, after which the failure would look new.
func (x *Executor) withdrawRecovered(now event.Time, r *resource) {
	for _, e := range r.history.Operations {
		recovers := func(o cluster.HistoryEntry) bool { return o.Operation == "promote" && o.CallID > e.CallID }
		if e.IntervalMS > 0 && e.Failed() && slices.ContainsFunc(r.history.Operations, recovers) {
			x.withdraw(now, r, e)
		}
	}
}

// withdraw reports the monitor of a history entry as cancelled.
func (x *Executor) withdraw(now event.Time, r *resource, e cluster.HistoryEntry) {
	x.report(now, 0, r.derive("cancel", time.Duration(e.IntervalMS)*time.Millisecond), event.Result{Status: cluster.StatusCancelled})
}

func changesRole(op *event.Operation) bool { return op.Action == "promote" || op.Action == "demote" }

func all(*recurring) bool { return true }

// forgetOldest bounds the memory of obeyed orders.
func (x *Executor) forgetOldest() {
	if len(x.obeyed) <= obeyedLimit {
		return
	}
	numbers := make([]uint64, 0, len(x.obeyed))
	for n := range x.obeyed {
		numbers = append(numbers, n)
	}
	slices.Sort(numbers)
	x.overtake(numbers[len(numbers)/2])
}

// overtake refuses from now on what is numbered up to number.
func (x *Executor) overtake(number uint64) {
	x.before = max(x.before, number)
	for n := range x.obeyed {
		if n <= x.before {
			delete(x.obeyed, n)
		}
	}
}

// Done takes an agent's answer.
func (x *Executor) Done(now event.Time, result event.Result) {
	run := x.inflight[result.ID]
	if run == nil {
		x.trace("an unknown operation %s ended", result.ID)
		return
	}
	delete(x.inflight, result.ID)
	r := run.resource
	r.running = slices.DeleteFunc(r.running, func(o *running) bool { return o == run })
	x.noteCheck(now, run, result)
	switch {
	case result.Declined: // the resource is as it was, and so are its monitors and its history
		result.Status = cluster.StatusCancelled
	case run.op.Action == "migrate_to":
		x.leaveRole(now, r)
	}
	if run.kind != checking && !result.Declined {
		r.seen(x, run, result)
		r.noteRole(now, run.op.Action)
	}
	switch run.kind {
	case orphaned, probing:
		x.opening--
		x.reportFound(now, run, result)
	case repeating:
		x.repeated(now, run, result)
	case checking:
	default:
		x.report(now, run.order, run.op, result)
	}
	if run.kind == autonomous {
		x.noteOwn(r)
	}
	if run.op.Action == "start" {
		r.ownStart = run.kind == autonomous
	}
	hasFailedToStop := run.op.Action == "stop" && r.role != stopped
	hasFailedToChangeRole := changesRole(&run.op) && r.history.Newest() != nil && r.history.Newest().Failed()
	if hasFailedToStop || hasFailedToChangeRole {
		x.withdrawMonitors(now, r)
	}
	x.next(now, r)
	x.stopNext(now)
}

// repeated reports a recurring monitor if its result is new, and sets its timer.
func (x *Executor) repeated(now event.Time, run *running, result event.Result) {
	m := run.monitor
	if m.ended || run.givenUp {
		return
	}
	m.due = now.Mono + m.op.Interval
	if m.again {
		m.due = now.Mono
	}
	if m.order == 0 && m.code == result.Code && m.status == result.Status && !run.resource.cleared(m) {
		return
	}
	order := m.order
	m.order, m.code, m.status = 0, result.Code, result.Status
	x.report(now, order, m.op, result)
	m.failed = x.results[len(x.results)-1].Entry.Failed()
}

// cleared tells whether a monitor's failure was cleared before its recovery. It is then news again,
// or the resource would count as working.
func (r *resource) cleared(m *recurring) bool {
	return m.failed && !slices.ContainsFunc(r.history.Operations, func(e cluster.HistoryEntry) bool { return e.Failed() })
}

// Notice looks at a resource at once: something about it changed by itself.
func (x *Executor) Notice(now event.Time, name, reason string) {
	r := x.resource(name, false)
	if r == nil {
		return
	}
	x.trace("looks at %s: %s", name, reason)
	x.checkNow(r)
	for _, m := range r.recurring {
		m.due = now.Mono
		m.again = len(r.running) > 0
	}
	if r.awaits() {
		r.queue = append(r.queue, &job{kind: noticed, op: r.derive("monitor", 0)})
	}
	x.next(now, r)
}

// next begins the next operation of r, if none is in flight: orders first, then
// what is due of the recurring monitors.
func (x *Executor) next(now event.Time, r *resource) {
	defer x.setTimer(r)
	if len(r.running) > 0 {
		return
	}
	if len(r.queue) > 0 {
		j := r.queue[0]
		r.queue = r.queue[1:]
		if x.refuseRevoked(now, j) {
			x.next(now, r)
			return
		}
		if x.outdated(r, j) {
			x.report(now, j.order, j.op, event.Result{Status: cluster.StatusCancelled, Reason: "the node has acted without quorum meanwhile"})
			x.next(now, r)
			return
		}
		if j.op.Action == "stop" {
			x.cancel(now, r, all)
			if r.unable {
				x.report(now, j.order, j.op, event.Result{Reason: "nothing was started here"})
				if j.kind == autonomous {
					x.noteOwn(r)
				}
				x.next(now, r)
				return
			}
		}
		if changesRole(&j.op) {
			x.leaveRole(now, r)
		}
		if j.op.Action == "demote" {
			x.withdrawRecovered(now, r)
		}
		x.run(now, r, &running{op: j.op, kind: j.kind, order: j.order, grant: j.grant})
		return
	}
	if m := x.nextMonitor(r); m != nil && m.due <= now.Mono {
		m.again = false
		x.run(now, r, &running{op: m.op, kind: repeating, monitor: m})
	}
}

func (x *Executor) run(now event.Time, r *resource, run *running) {
	x.nextID++
	run.op.ID = fmt.Sprintf("%d.%d", x.self.Counter, x.nextID)
	run.op.Order = run.order
	run.resource = r
	x.inflight[run.op.ID] = run
	r.running = append(r.running, run)
	run.idle = r.role == stopped && !x.lost
	r.begun(x, run.op.Action)
	r.tell(now, &run.op, nil)
	x.out.Operations = append(x.out.Operations, run.op)
}

// resource returns the resource that agents call name.
func (x *Executor) resource(name string, create bool) *resource {
	i, found := slices.BinarySearchFunc(x.resources, name, func(r *resource, name string) int { return strings.Compare(r.name, name) })
	if found {
		return x.resources[i]
	}
	if !create {
		return nil
	}
	r := &resource{name: name, history: cluster.ResourceHistory{ID: name}}
	x.resources = slices.Insert(x.resources, i, r)
	return r
}
