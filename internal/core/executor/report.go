package executor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// report numbers a result, keeps it in this node's own history and among the
// results to be taken.
func (x *Executor) report(now event.Time, order uint64, op event.Operation, result event.Result) {
	x.lastCall++
	entry := x.entry(now, op, result)
	x.resource(op.Name, true).carryOver(&entry)
	h := &x.resource(op.Name, true).history
	h.Operations = slices.Clone(h.Operations) // may be shared with a State
	if op.Action == "cancel" {
		h.Operations = slices.DeleteFunc(h.Operations, func(e cluster.HistoryEntry) bool { return e.IntervalMS > 0 && e.IntervalMS == entry.IntervalMS })
	} else {
		h.Record(entry)
	}
	r := event.OrderResult{Number: order, Operation: op, Result: result, Entry: entry, Ended: now.Boot}
	x.resource(op.Name, true).tell(now, &op, &r)
	x.results = append(x.results, r)
	x.version++
}

// entry returns a result as a history keeps it.
func (x *Executor) entry(now event.Time, op event.Operation, result event.Result) cluster.HistoryEntry {
	entry := cluster.HistoryEntry{
		Operation: op.Action, IntervalMS: op.Interval.Milliseconds(), CallID: x.lastCall, RC: result.Code, Status: result.Status,
		TransitionKey: op.TransitionKey, ExitReason: result.Reason, OnNode: x.self.Node,
		OpDigest: op.OpDigest, RestartDigest: cmp.Or(result.RestartDigest, op.RestartDigest), ForceRestart: cmp.Or(result.ForceRestart, op.ForceRestart),
		ExecTime: fmt.Sprint(result.Duration.Milliseconds()),
	}
	began := result.Started
	if began.IsZero() {
		began = now.Wall
	}
	entry.LastRun, entry.LastRCChange = began.Unix(), began.Unix()
	switch {
	case op.Action == "cancel":
		entry.Operation, entry.RC = "monitor", 0
	case op.Action == "migrate_to":
		entry.MigrateSource, entry.MigrateTarget = x.self.Node, meta(op, "migrate_target")
	case op.Action == "migrate_from":
		entry.MigrateSource, entry.MigrateTarget = meta(op, "migrate_source"), x.self.Node
	}
	return entry
}

func meta(op event.Operation, name string) string {
	for _, p := range op.Meta {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// reportFound records what a restarted daemon found. A resource that its
// predecessor started, and that still runs, looks as if nothing had happened: the
// start is in the history with what it was started with.
func (x *Executor) reportFound(now event.Time, run *running, result event.Result) {
	r := run.resource
	op := run.op
	switch {
	case run.kind == orphaned && op.Interval > 0:
		return // a recurring monitor: the leader orders it again
	case run.kind == orphaned:
	case r.role == stopped && r.history.Newest() != nil && !r.history.Active():
		return // the stop that was in flight explains it
	case r.role == started || r.role == promoted:
		if r.history.Active() {
			return
		}
		op = r.derive("monitor", 0)
		switch action := r.last.Action; {
		case r.role == promoted && action == "promote", r.role == started && (action == "start" || action == "migrate_from"):
			op, result.Code = r.last, 0
		}
	}
	result.Started = now.Wall
	x.report(now, 0, op, result)
	if done := x.results[len(x.results)-1]; run.kind == orphaned && isNews(&done) {
		r.untold, r.toldAt = &done, 0 // its order was lost with the former daemon
	}
}

// Results are those not yet known to be taken, oldest first. All of them go into
// each message to the leader, so that none can be overtaken.
func (x *Executor) Results() []event.OrderResult { return x.results }

// ResultsVersion grows when Results has something new.
func (x *Executor) ResultsVersion() uint64 { return x.version }

// Applied drops the results that s shows to be taken.
func (x *Executor) Applied(s *cluster.State) {
	m := s.Member(x.self.Node)
	if m == nil || m.Incarnation != x.self {
		return
	}
	taken := 0
	for taken < len(x.results) && x.results[taken].Entry.CallID <= m.LastCall {
		taken++
	}
	if taken > 0 {
		x.results = slices.Clone(x.results[taken:])
	}
	x.forgetToo(m)
	if m.Reported && len(m.Unsure) == 0 {
		x.lost = false // whatever this node may have run by the log was looked at
	}
}

// Lost tells whether more may be active here than this node knows.
func (x *Executor) Lost() bool { return x.lost }

// BeganLost tells whether this daemon has lacked the records of an earlier one. It may then run a
// stateless resource of which the log knows nothing either.
func (x *Executor) BeganLost() bool { return x.beganLost }

// forgetToo takes this node's histories from the State once that has all of them:
// what was forgotten there must not come back with the next report.
func (x *Executor) forgetToo(m *cluster.Member) {
	if len(x.results) > 0 || m.LastCall != x.lastCall || !m.Reported {
		return
	}
	var first *cluster.ResourceHistory
	if len(m.History) > 0 {
		first = &m.History[0]
	}
	if first == x.committed && first != nil {
		return
	}
	x.committed = first
	for _, r := range x.resources {
		r.history.Operations, r.history.Stale = nil, false
		if h := m.HistoryOf(r.name); h != nil {
			r.history.Operations, r.history.Stale = h.Operations, h.Stale
			for _, monitor := range r.recurring {
				if r.cleared(monitor) {
					monitor.due = 0
					x.setTimer(r)
				}
			}
		}
	}
}

// Report answers an Ask of the leader of term: what is active, in flight or waits
// here. Orders numbered up to ask.Before that have not begun never will. It is
// not ready (false) before what an earlier daemon left is known.
func (x *Executor) Report(ask event.Ask, term uint64) (*cluster.Report, bool) {
	if !x.Knows() || term < x.term {
		return nil, false
	}
	x.term = term
	x.overtake(ask.Before)
	for _, r := range x.resources {
		r.queue = slices.DeleteFunc(r.queue, func(j *job) bool {
			if j.kind == ordered && j.order <= ask.Before && !j.tells() {
				x.trace("drops order %d (%s of %s): the leader asks what runs", j.order, j.op.Action, j.op.Name)
				return true
			}
			return false
		})
	}
	return &cluster.Report{Incarnation: x.self, Running: x.Active(), LastCall: x.lastCall, History: x.History(), Lost: x.lost}, true
}

// History returns what this node knows of its resources.
func (x *Executor) History() []cluster.ResourceHistory {
	var out []cluster.ResourceHistory
	for _, r := range x.resources {
		if len(r.history.Operations) > 0 {
			h := r.history
			h.Operations = slices.Clone(h.Operations)
			out = append(out, h)
		}
	}
	return out
}

// Knows tells whether it is known what an earlier daemon of this boot left behind.
func (x *Executor) Knows() bool { return x.begun && x.opening == 0 }

// Endings returns what no longer runs here although the log says so: the stops and demotions that are in
// progress or not committed yet, and the resources that a recurring monitor has found stopped or failed.
func (x *Executor) Endings() (endings []event.Ending) {
	add := func(op *event.Operation, after int) {
		endings = append(endings, event.Ending{
			Node: x.self.Node, Counter: x.self.Counter, After: after, Name: op.Name, Action: op.Action, Ordered: op.Order != 0 && ends(op),
			Over: ends(op) && x.hasStopped(op.Name),
		})
	}
	for i := range x.results {
		r := &x.results[i]
		refutes := func(later event.OrderResult) bool {
			op := &later.Operation
			isSameMonitor := op.Name == r.Operation.Name && op.Action == "monitor" && op.Interval == r.Operation.Interval
			return isSameMonitor && later.Result.Status == cluster.StatusDone && !later.Entry.FoundDown()
		}
		hasDied := r.Number == 0 && r.Entry.FoundDown() && !slices.ContainsFunc(x.results[i+1:], refutes)
		wasEnded := ends(&r.Operation) && r.Result.Status != cluster.StatusCancelled
		if hasDied || wasEnded {
			add(&r.Operation, r.Entry.CallID-1)
		}
	}
	for _, r := range x.resources {
		for _, run := range r.running {
			if ends(&run.op) {
				add(&run.op, x.lastCall)
			}
		}
	}
	return endings
}

// hasStopped tells whether a resource is stopped, with nothing but monitors under way or queued.
func (x *Executor) hasStopped(name string) bool {
	r := x.resource(name, false)
	if r == nil || !r.answered || r.role != stopped {
		return false
	}
	hasQueuedChange := slices.ContainsFunc(r.queue, func(j *job) bool { return j.op.Action != "monitor" })
	hasRunningChange := slices.ContainsFunc(r.running, func(run *running) bool { return run.op.Action != "monitor" })
	return !hasQueuedChange && !hasRunningChange
}

func ends(op *event.Operation) bool { return op.Action == "stop" || op.Action == "demote" }

// Active lists what is, or may be, active on this node.
func (x *Executor) Active() []cluster.Running {
	var active []cluster.Running
	for _, r := range x.resources {
		if r.role == stopped && len(r.running) == 0 {
			continue
		}
		running := cluster.Running{Resource: r.last.Resource, Instance: r.last.Instance, Role: r.role.needs()}
		for _, run := range r.running {
			if run.op.Action != "monitor" && run.op.Action != "notify" {
				running.InFlight = run.op.Action
			}
			if run.op.Action == "promote" {
				running.Role = cluster.GrantPromoted
			}
		}
		if r.role == stopped && running.InFlight == "" {
			continue
		}
		active = append(active, running)
	}
	return active
}

// InFlight lists the operations in progress, for display.
func (x *Executor) InFlight() []string {
	var texts []string
	for _, r := range x.resources {
		for _, run := range r.running {
			texts = append(texts, fmt.Sprintf("%s_%s_%d", r.name, run.op.Action, run.op.Interval/time.Millisecond))
		}
	}
	slices.SortFunc(texts, strings.Compare)
	return texts
}

// Turnover returns how many operations have been begun, and how many run: one of
// the two changes when InFlight does.
func (x *Executor) Turnover() (begun, running int) { return int(x.nextID), len(x.inflight) }

// Idle tells whether nothing that this node knows of is, or may be, active, waiting or in
// flight.
func (x *Executor) Idle() bool {
	return x.Knows() && !slices.ContainsFunc(x.resources, func(r *resource) bool { return !r.idle() })
}
