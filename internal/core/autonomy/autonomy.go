// Package autonomy decides what a node without quorum does with its stateless resources
// (SAFETY.md#stateless-resources). The scheduler says what the node would run if it were alone. This package
// starts, monitors, restarts and stops accordingly, one resource at a time. It is pure.
package autonomy

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/standby"
	"linuxha/internal/policy/placement"
)

// Instance is what the executor knows of a resource on this node.
type Instance struct {
	Busy      bool   // an operation other than a recurring monitor runs or waits
	Known     bool   // a result has shown whether it is active
	Active    bool   // or it may be
	Failed    string // the action of its newest result, if that is a failure
	Monitored bool
	Digest    string // of the parameters that it was started with; "": not known
}

func (i Instance) works() bool { return i.Known && i.Active && i.Failed == "" && !i.Busy }

// The attempts to start a resource, or to repeat a failed stop, are further and further apart.
// That keeps them within systemd's default start limit.
const (
	firstBackoff = time.Second
	maxBackoff   = 15 * time.Second
	stableAfter  = time.Minute // an attempt after that long is a first one again
)

// backoff is the pause after the last attempt, and its end.
type backoff struct{ wait, until time.Duration }

// Keeper keeps the stateless resources of one node. The zero value is ready for use.
type Keeper struct {
	state   *cluster.State // that the recipes are, or will be, made from
	request uint64         // whose plan is awaited; 0: none
	recheck time.Duration  // when time alone may change the plan; 0: never
	recipes []*recipe
	tried   map[string]backoff
	due     time.Duration
	online  bool // despite a standby
}

// IgnoreStandby sets whether the node's standby has ended without a commit.
func (k *Keeper) IgnoreStandby(ended bool) {
	if k.online != ended {
		k.online, k.state, k.request = ended, nil, 0
	}
}

// Ask returns the question for the scheduler, with the given id, if the last answer is out of date.
func (k *Keeper) Ask(now event.Time, s *cluster.State, self cluster.Incarnation, id uint64) *event.ScheduleRequest {
	if k.state == s && (k.recheck == 0 || now.Mono < k.recheck) {
		return nil
	}
	k.state, k.request, k.recheck, k.recipes = s, id, 0, nil
	if k.online {
		s = standby.Lifted(s, self.Node)
	}
	return event.NewScheduleRequest(id, now.Wall, func() (*cluster.Config, *cluster.Status) { return placement.Alone(s, self, now.Wall) })
}

// Answered takes the scheduler's answer, and reports whether it was to the question of Ask.
func (k *Keeper) Answered(now event.Time, e event.Scheduled, self cluster.Incarnation) bool {
	if k.request == 0 || e.ID != k.request {
		return false
	}
	k.request = 0
	if e.Plan == nil {
		k.recheck = now.Mono + time.Second
		return true
	}
	if !e.Plan.Recheck.IsZero() {
		k.recheck = now.Mono + max(e.Plan.Recheck.Sub(now.Wall), time.Millisecond)
	}
	k.recipes = recipesOf(e.Plan, k.state, self, now.Wall)
	return true
}

// Next returns the operations to begin now. A monitor with an interval is to recur.
func (k *Keeper) Next(now time.Duration, look func(name string) Instance) (ops []event.Operation) {
	k.due = 0
	stopping := false // an unwanted resource that stops earlier
	for _, r := range k.recipes {
		switch i := look(r.name); {
		case i.Busy:
			stopping = stopping || !r.wanted
		case !i.Known && i.Failed == "" && r.probe.Name != "":
			ops, stopping = append(ops, r.probe), stopping || !r.wanted
		case i.Failed == "stop" && !k.attempt(now, r):
		case i.Failed == "monitor" && r.wanted && !r.restarts():
		case i.Failed != "":
			ops = append(ops, r.stop)
		case !r.wanted:
			if i.Active && !stopping {
				ops, stopping = append(ops, r.stop), true
			}
		case !i.Active:
			if !slices.ContainsFunc(r.after, func(name string) bool { return !look(name).works() }) && k.attempt(now, r) {
				ops = append(ops, r.start)
			}
		case i.Digest != "" && i.Digest != r.start.OpDigest: // quorum ended between a change and its restart
			ops = append(ops, r.stop)
		case !i.Monitored:
			ops = append(ops, r.monitors...)
		}
	}
	return ops
}

// attempt counts an attempt if one is allowed now. Otherwise it sets the deadline.
func (k *Keeper) attempt(now time.Duration, r *recipe) bool {
	b := k.tried[r.name]
	if now < b.until {
		k.due = min(cmp.Or(k.due, b.until), b.until)
		return false
	}
	if now-b.until > stableAfter {
		b.wait = 0
	}
	if k.tried == nil {
		k.tried = map[string]backoff{}
	}
	wait := min(max(2*b.wait, firstBackoff), maxBackoff)
	k.tried[r.name] = backoff{wait, now + wait}
	return true
}

// Deadline is when the next backoff ends, on the monotonic clock; 0: none does.
func (k *Keeper) Deadline() time.Duration { return k.due }
