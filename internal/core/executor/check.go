package executor

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// checks stand in for the monitors that only a leader can order. A node without quorum would
// otherwise show a resource as running for ever if contact ended during its start, or if the
// daemon has restarted since.
type checks struct {
	monitors map[string]cluster.Monitor // by configured resource
	due      map[string]time.Duration   // by name
}

// CheckUnmonitored runs the checks that are due, until EndChecks. monitors is called once.
func (x *Executor) CheckUnmonitored(now event.Time, monitors func() map[string]cluster.Monitor) {
	if x.monitorsRest() {
		return
	}
	for _, r := range x.resources {
		active := r.role >= started && r.last.Action != "migrate_to"
		if !active || len(r.recurring)+len(r.running)+len(r.queue) > 0 {
			continue
		}
		if x.checks == nil {
			x.checks = &checks{monitors: monitors(), due: map[string]time.Duration{}}
		}
		m, configured := x.checks.monitors[r.last.Resource]
		due, planned := x.checks.due[r.name]
		if !configured || now.Mono < due {
			continue
		}
		x.checks.due[r.name] = now.Mono + m.Interval
		if planned { // not at once: a change of leader is over sooner
			op := r.derive("monitor", m.Interval)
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

// checked turns a check that contradicts the known role into the recurring monitor that it stands in
// for. The next leader then plans with its result, and the monitor's failure policy applies.
func (x *Executor) checked(now event.Time, run *running, result event.Result) {
	r, before := run.resource, run.resource.role
	if run.givenUp || len(r.recurring) > 0 { // a leader has ordered the monitor meanwhile
		return
	}
	if r.seen(x, run, result); r.role != before {
		run.monitor = &recurring{op: run.op, code: -1} // any result is new
		r.recurring = append(r.recurring, run.monitor)
		x.repeated(now, run, result)
	}
}
