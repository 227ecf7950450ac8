package executor

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/autonomy"
	"linuxha/internal/core/event"
)

// This file has the executor's part of SAFETY.md#stateless-resources. Those are exempt from the
// no-quorum policy, and the node runs operations of its own on them.

// Follow tells the executor which resources are stateless.
func (x *Executor) Follow(now event.Time, agreed *cluster.Agreed) {
	if x.agreed != agreed {
		x.agreed = agreed
		x.setTimers()
		x.stopNext(now) // a resource may have lost its exemption
	}
}

func (x *Executor) stateless(r *resource) bool { return x.agreed != nil && x.agreed.Stateless(r.name) }

func (x *Executor) speaker(r *resource) bool {
	return x.stateless(r) && x.agreed.ServiceOf(r.name).VRRP
}

// exempt reports whether r is kept although the node gives up its resources.
func (x *Executor) exempt(r *resource) bool {
	return x.stopping != nil && x.stopping.policy != Shutdown && x.stateless(r)
}

// IdleExceptStateless is Idle for the resources that need quorum.
func (x *Executor) IdleExceptStateless() bool {
	return x.Knows() && !slices.ContainsFunc(x.resources, func(r *resource) bool { return !r.idle() && !x.stateless(r) })
}

// RunsStateless reports whether a stateless resource is, or may be, active.
func (x *Executor) RunsStateless() bool {
	return slices.ContainsFunc(x.resources, func(r *resource) bool { return !r.idle() && x.stateless(r) })
}

// Instance describes a resource for package autonomy.
func (x *Executor) Instance(name string) (i autonomy.Instance) {
	r := x.resource(name, false)
	if r == nil {
		return i
	}
	i.Busy = len(r.queue) > 0 || slices.ContainsFunc(r.running, func(run *running) bool { return run.kind != repeating })
	i.Known, i.Active, i.Monitored = r.answered && r.role != unknown, r.role != stopped, len(r.recurring) > 0
	if e := r.history.Newest(); e != nil && e.Failed() {
		i.Failed = e.Operation
	}
	for _, e := range r.history.Operations {
		if e.Operation == "start" && !e.Failed() {
			i.Digest = e.OpDigest
		}
	}
	return i
}

// RunOwn runs an operation that no leader has ordered.
func (x *Executor) RunOwn(now event.Time, op event.Operation) {
	r := x.resource(op.Name, true)
	if op.Interval > 0 {
		x.addMonitor(now, r, &recurring{op: op, own: true})
		x.setTimer(r)
		return
	}
	if op.Action != "monitor" {
		x.trace("has no quorum, and runs %s of the stateless %s by itself", op.Action, op.Name)
	}
	r.learn(op)
	r.queue = append(r.queue, &job{kind: autonomous, op: op})
	x.next(now, r)
}

// EndOwn ends the monitors of RunOwn. The leader orders its own, if the history shows none.
func (x *Executor) EndOwn(now event.Time) {
	for _, r := range x.resources {
		for _, m := range r.recurring {
			recorded := func(e cluster.HistoryEntry) bool { return e.IntervalMS == m.op.Interval.Milliseconds() && !e.Failed() }
			if i := slices.IndexFunc(r.history.Operations, recorded); m.own && !m.failed && i >= 0 {
				x.withdraw(now, r, r.history.Operations[i])
			}
		}
		x.cancel(now, r, func(m *recurring) bool { return m.own })
	}
}

// noteOwn follows the result of an autonomous operation, which is the newest one. It drops the
// results that a later one repeats, so that they do not pile up in a crash loop without quorum.
func (x *Executor) noteOwn(r *resource) {
	r.ownCall = x.lastCall
	var kept []event.OrderResult
	for i, old := range x.results {
		repeats := func(later event.OrderResult) bool {
			a, b := &old.Operation, &later.Operation
			if a.Name != b.Name || a.Action != b.Action || a.Interval != b.Interval {
				return false
			}
			// The success of a recurring monitor does not replace its failure, which the log has to count.
			return a.Interval == 0 || old.Entry.Failed() == later.Entry.Failed()
		}
		if old.Operation.Name != r.name || old.Number != 0 || !slices.ContainsFunc(x.results[i+1:], repeats) {
			kept = append(kept, old)
		}
	}
	x.results = kept
}

// unreported reports whether the log lacks something that this node has done to r by itself.
func (x *Executor) unreported(r *resource) bool {
	return len(x.results) > 0 && x.results[0].Entry.CallID <= r.ownCall
}

// Unreported reports whether that is so for any resource, or such an operation has not ended, or
// the start of one of the reclassified resources.
func (x *Executor) Unreported(reclassified []string) bool {
	counts := func(k kind, op *event.Operation) bool {
		return k == autonomous || op.Action == "start" && slices.Contains(reclassified, op.Resource)
	}
	return slices.ContainsFunc(x.resources, func(r *resource) bool {
		return x.unreported(r) || slices.ContainsFunc(r.running, func(run *running) bool { return counts(run.kind, &run.op) }) ||
			slices.ContainsFunc(r.queue, func(j *job) bool { return counts(j.kind, &j.op) })
	})
}

// KeepStateless sets whether the leader's stops of stateless resources are refused, because the log
// still has a standby that this node has ended.
func (x *Executor) KeepStateless(keep bool) { x.keeps = keep }

// outdated reports whether the leader has planned a start or stop without knowing what this node
// did by itself. It would start a running instance again, or stop one that has been recovered.
func (x *Executor) outdated(r *resource, j *job) bool {
	if x.keeps && j.kind == ordered && j.op.Action == "stop" && x.stateless(r) {
		return true
	}
	switch {
	case j.kind != ordered:
		return false
	case j.op.Action == "start":
		return x.unreported(r) || r.runsByOwnStart() // the order may have crossed the commit of the result
	}
	return j.op.Action == "stop" && x.unreported(r)
}

// runsByOwnStart reports whether the resource runs because this node has started it without an order.
// That ends when a cleanup erases the history, because a leader that does not probe then orders a start.
func (r *resource) runsByOwnStart() bool {
	return r.role == started && r.ownStart && r.history.Active()
}
