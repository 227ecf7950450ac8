package executor

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// checks stand in for the monitors that only a leader can order. A node without quorum would otherwise
// show a resource as running indefinitely if its lease ended during the start, or if the daemon has
// restarted since. Their results are for the status alone: the next leader's monitor finds the same,
// and its failure policy applies. Only a resource that has ended, and that this policy would simply
// restart, is reported, so that no plan starts anything on top of it.
type checks struct {
	monitors map[string]cluster.Monitor      // by configured resource
	due      map[string]time.Duration        // by name
	found    map[string]cluster.HistoryEntry // by name, where it contradicts the history
}

// CheckUnmonitored runs the checks that are due, until EndChecks. monitors is called once.
func (x *Executor) CheckUnmonitored(now event.Time, monitors func() map[string]cluster.Monitor) {
	for _, r := range x.resources {
		active := r.role >= started && r.last.Action != "migrate_to"
		if !active || x.monitorsRest(r) || len(r.recurring)+len(r.running)+len(r.queue) > 0 {
			continue
		}
		if x.checks == nil {
			x.checks = &checks{monitors: monitors(), due: map[string]time.Duration{}, found: map[string]cluster.HistoryEntry{}}
		}
		m, configured := x.checks.monitors[r.last.Resource]
		due, planned := x.checks.due[r.name]
		if !configured || now.Mono < due {
			continue
		}
		x.checks.due[r.name] = now.Mono + m.Interval
		if planned { // not at once: a change of leader is over sooner
			op := r.derive("monitor", 0)
			op.Timeout, op.Params = m.Timeout, r.params
			x.run(now, r, &running{op: op, kind: checking})
		}
	}
}

// EndChecks forgets them: there is a leader again.
func (x *Executor) EndChecks() { x.checks = nil }

// checkNow brings the check of a resource forward.
func (x *Executor) checkNow(r *resource) {
	if x.checks != nil {
		x.checks.due[r.name] = 0
	}
}

// noteCheck keeps the result of a check. That of any other operation is newer than the last check.
func (x *Executor) noteCheck(now event.Time, run *running, result event.Result) {
	if x.checks == nil || run.givenUp {
		return
	}
	r := run.resource
	delete(x.checks.found, r.name)
	if run.kind != checking {
		return
	}
	after := *r
	switch after.seen(x, run, result); {
	case after.role == stopped && x.checks.monitors[r.last.Resource].Restarts:
		// It is reported as a failure. A clean probe would release the grant without a stop, although an
		// administrator may start the resource by hand meanwhile.
		if result.Code, result.Reason = cluster.CodeError, "not running"; r.role == promoted {
			result.Code = cluster.CodeFailedPromoted // so that it is demoted first, as after a failed monitor
		}
		r.seen(x, run, result)
		x.report(now, 0, run.op, result)
	case after.role != r.role:
		x.checks.found[r.name] = x.entry(now, run.op, result)
	}
}

// Observed returns History with what the checks have found.
func (x *Executor) Observed() []cluster.ResourceHistory {
	all := x.History()
	if x.checks == nil {
		return all
	}
	for i := range all {
		if e, ok := x.checks.found[all[i].ID]; ok {
			e.CallID = x.lastCall + 1
			all[i].Record(e)
		}
	}
	return all
}
