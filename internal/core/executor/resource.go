package executor

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// role is what this node knows of a resource here.
type role int

const (
	stopped role = iota
	unknown      // it may be active: an operation failed, or has not ended
	started
	promoted
)

// needs is the grant that allows the role.
func (r role) needs() cluster.GrantRole {
	if r == promoted {
		return cluster.GrantPromoted
	}
	return cluster.GrantStarted
}

// resource is what the executor knows of one resource, by the name that agents use.
type resource struct {
	name      string
	last      event.Operation  // the newest that carried the agent's parameters
	params    []cluster.NVPair // that it runs with: a demotion or notification may have edited ones
	role      role
	unable    bool   // nothing runs: its agent has said that it cannot even begin
	answered  bool   // this daemon has had a result for it
	ownCall   int    // number of the newest result of an autonomous operation
	ownStart  bool   // its last start was autonomous
	startedAs uint64 // which start on this node it was, 0: not started here
	queue     []*job
	running   []*running // one; more only if an earlier daemon left more behind
	recurring []*recurring
	due       time.Duration // of the next recurring monitor; 0: it is not among the timers
	timer     int           // its index there
	history   cluster.ResourceHistory
	untold    *event.OrderResult // what others of its clone have to be told of, see Untold
	toldAt    time.Duration      // when it was told of that itself; 0: not yet
	nextStop  time.Duration      // before which Revoke does not try again
	roleSince time.Duration      // see noteRole; 0: this daemon found it in its role
}

// kind is why an operation runs.
type kind int

const (
	ordered    kind = iota
	repeating       // a recurring monitor
	probing         // the look of a restarted daemon
	orphaned        // begun by an earlier daemon
	giving          // stopping because quorum was lost
	noticed         // a look since what kept a start from beginning is over
	checking        // in place of a monitor that no leader has ordered
	autonomous      // on a stateless resource, without quorum
	revoking        // see Revoke
)

// job is an operation that waits.
type job struct {
	kind  kind
	order uint64
	grant uint64
	op    event.Operation
}

// running is an operation in flight.
type running struct {
	op       event.Operation
	kind     kind
	order    uint64
	grant    uint64
	resource *resource
	monitor  *recurring
	givenUp  bool // a monitor was cut short, and its result says nothing
	idle     bool // nothing of the resource was active when it began
}

// recurring is a monitor with its timer.
type recurring struct {
	op     event.Operation
	order  uint64 // to be answered with the first result
	due    time.Duration
	code   int // of the last result reported
	status int
	failed bool // that result was a failure
	again  bool // something changed while it could not look
	ended  bool
	own    bool // see RunOwn
}

// idle tells whether nothing of r is, or may be, active, waiting or in flight.
func (r *resource) idle() bool { return r.role == stopped && len(r.running)+len(r.queue) == 0 }

// learn keeps what an operation says of the agent and its parameters.
func (r *resource) learn(op event.Operation) {
	if op.Action == "cancel" {
		return
	}
	r.last = op
	if op.Action != "demote" && op.Action != "notify" {
		r.params = op.Params
	}
	r.history.Agent = op.Agent
}

// adopt takes over what an earlier daemon had, or may have had, active.
func (r *resource) adopt(op event.Operation) {
	r.learn(op)
	r.role = unknown
}

// derive makes an operation of the executor's own from the newest known.
func (r *resource) derive(action string, interval time.Duration) event.Operation {
	op := r.last
	op.ID, op.Action, op.Interval = "", action, interval
	op.Timeout = max(op.Timeout, 20*time.Second)
	op.TransitionKey, op.SkipDuplicateCheck, op.Abrupt = "", false, false
	return op
}

// begun notes that from now on the resource may be active.
func (r *resource) begun(x *Executor, action string) {
	if action == "start" || action == "migrate_from" {
		r.unable = false
		if r.role == stopped {
			r.role = unknown
		}
		r.count(x)
	}
}

// count gives r its place in the order of starts, unless it has one.
func (r *resource) count(x *Executor) {
	if r.startedAs == 0 {
		x.starts++
		r.startedAs = x.starts
	}
}

// seen draws from a result what role the resource has.
func (r *resource) seen(x *Executor, run *running, result event.Result) {
	if result.Status == cluster.StatusCancelled && run.kind != orphaned {
		if run.op.Action != "monitor" && run.op.Action != "notify" {
			r.role = unknown
		}
		return
	}
	r.answered = true
	ok := result.Status == cluster.StatusDone
	action := run.op.Action
	switch {
	case action == "notify" || action == "reload" || action == "reload-agent":
	case action == "stop" && ok && result.Code == cluster.CodeOK:
		r.role, r.startedAs = stopped, 0
	case action == "monitor" && ok && result.Code == cluster.CodeNotRunning:
		r.role, r.startedAs, r.unable = stopped, 0, false
	case r.couldNot(run, result):
		r.role, r.startedAs, r.unable = stopped, 0, true
	case !ok:
		r.role = unknown
	case action == "monitor" && (result.Code == cluster.CodePromoted || result.Code == cluster.CodeDegradedPromoted), action == "promote" && result.Code == cluster.CodeOK:
		r.role = promoted
	case result.Code == cluster.CodeOK || action == "monitor" && result.Code == cluster.CodeDegraded:
		r.role = started
	default:
		r.role = unknown
	}
	if r.role != stopped {
		r.unable = false
		r.count(x)
	}
}
