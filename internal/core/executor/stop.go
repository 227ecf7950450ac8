package executor

import (
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// stopping is what a node without quorum does to itself.
type stopping struct {
	policy string
	action string   // stop or demote; "": nothing but to obey no more
	yields Yielding // in place of action; may be nil
	failed map[string]bool
}

// Shutdown is the policy of a node that ends without a leader, or was removed: it stops stateless resources too.
const Shutdown = "shutdown"

// StopAll makes a node that has lost quorum give up what the policy says: stop and
// fence stop everything, the last started first; demote demotes; freeze and ignore
// only keep what there is. Until Resume no order is obeyed.
func (x *Executor) StopAll(now event.Time, policy string) {
	if x.stopping != nil && x.stopping.policy == policy {
		return
	}
	s := &stopping{policy: policy, failed: map[string]bool{}}
	if policy == Shutdown && x.stopping != nil && x.stopping.policy == "stop" {
		s.failed = x.stopping.failed // it only adds the stateless resources
	}
	switch policy {
	case "freeze", "ignore":
	case "demote":
		s.action = "demote"
	default:
		s.action = "stop"
	}
	x.trace("has lost quorum: %s", policy)
	x.restrain(now, s)
}

// Yielding says how far an instance is brought down: "stop", "demote", or "" for not at all.
type Yielding func(instance string) string

// Yield is StopAll for a node whose fencing has begun: it gives up some instances only.
func (x *Executor) Yield(now event.Time, yields Yielding) {
	if x.stopping == nil || x.stopping.yields == nil {
		x.trace("is being fenced: stops its exclusive resources")
		x.restrain(now, &stopping{yields: yields, failed: map[string]bool{}})
		return
	}
	x.stopping.yields = yields // a resource may have become managed
	x.stopNext(now)
}

// restrain drops what waits, and begins to give up what s says.
func (x *Executor) restrain(now event.Time, s *stopping) {
	x.stopping = s
	x.setTimers()
	for _, r := range x.resources {
		if x.exempt(r) {
			continue
		}
		for _, j := range r.queue {
			if j.kind == ordered {
				x.report(now, j.order, j.op, event.Result{Status: 1, Reason: "the node has lost quorum"})
			}
			if j.kind == probing {
				x.opening--
			}
		}
		r.queue = nil
		for _, run := range r.running {
			// It may take hours, and the stops would wait. This agent leaves the guest where it was.
			if run.op.Action == "migrate_to" && run.op.Agent == cluster.VMAgent && s.last(r) == "stop" {
				x.out.Cancels = append(x.out.Cancels, run.op.ID)
			}
		}
		if s.action != "stop" {
			continue
		}
		for _, run := range r.running {
			if run.kind == repeating || run.kind == checking {
				run.givenUp = true
				x.out.Cancels = append(x.out.Cancels, run.op.ID) // Its result is no longer needed.
			}
		}
	}
	x.stopNext(now)
}

// monitorsRest tells whether recurring monitors wait, so that they hold up no stop. Those of
// what is not stopped by the time that quorum returns go on.
func (x *Executor) monitorsRest(r *resource) bool {
	return x.stopping != nil && x.stopping.action == "stop" && !x.exempt(r)
}

// Resume ends StopAll: there is quorum again.
func (x *Executor) Resume() {
	if x.stopping != nil {
		x.trace("has quorum again")
		x.stopping = nil
		x.setTimers()
	}
}

// last returns the last action by which r is given up; "": it is kept.
func (s *stopping) last(r *resource) string {
	if s.yields != nil {
		return s.yields(r.last.Instance)
	}
	return s.action
}

// GivesUp tells whether a stop or demotion is under way that this node has begun by itself.
func (x *Executor) GivesUp() bool {
	for _, run := range x.inflight {
		if run.kind == giving {
			return true
		}
	}
	return false
}

// stopNext gives up the resource that was started last, once the previous one is done. A resource that
// fails to stop does not hold up the others.
func (x *Executor) stopNext(now event.Time) {
	s := x.stopping
	if s == nil {
		return
	}
	var next *resource
	for _, r := range x.resources {
		hasNoDefinition := r.last.Agent.Type == "" && r.last.Resource == ""
		if hasNoDefinition || s.failed[r.name] || x.exempt(r) {
			continue
		}
		needsStop := s.last(r) == "stop" && r.role != stopped
		needsDemotion := s.last(r) == "demote" && r.role == promoted
		if !needsStop && !needsDemotion {
			continue
		}
		if next == nil || x.stopsBefore(r, next) {
			next = r
		}
	}
	if next == nil || x.awaitsAStop(next) {
		return
	}
	if len(next.running) > 0 {
		return // Done calls this function again.
	}
	action := s.last(next)
	if next.role == promoted {
		action = "demote" // Agents may refuse to stop a primary. The stop follows, whatever comes of this.
	}
	s.failed[next.name] = action == s.last(next) // once; a success makes it irrelevant
	next.queue = append(next.queue, &job{kind: giving, op: next.derive(action, 0)})
	if x.next(now, next); next.last.Agent == cluster.VMAgent {
		x.stopNext(now)
	}
}

// awaitsAStop tells whether r has to wait for what is being given up. Guests shut down together,
// since each may take minutes.
func (x *Executor) awaitsAStop(r *resource) bool {
	for _, run := range x.inflight {
		if run.kind == giving && (run.op.Agent != cluster.VMAgent || r.last.Agent != cluster.VMAgent) {
			return true
		}
	}
	return false
}

// stopsBefore orders what is given up: first the speakers, so that clients move on, then the last started.
func (x *Executor) stopsBefore(a, b *resource) bool {
	if x.speaker(a) != x.speaker(b) {
		return x.speaker(a)
	}
	return a.startedAs > b.startedAs
}
