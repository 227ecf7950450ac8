package fencing

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Coordinator is the leader's work on the open fencings of the State.
type Coordinator struct {
	jobs  []*job // by id
	late  []*job // the ended fencings whose call is still in progress
	order uint64 // of the newest call
	// failures counts fencings that failed one after the other, by what is fenced how.
	failures map[string]failure
	revision uint64                   // of the configuration under which they failed
	answered map[string]time.Duration // by target: when the newest call that could reset it ended
}

type failure struct {
	count int
	until time.Duration // not tried again before
}

type phase int

const (
	delaying   phase = iota // gives the target its head start, or waits to try again
	confirming              // the majority is asked whether we may
	calling                 // the device works
	ended                   // the result waits for its commit
)

// job is one open fencing.
type job struct {
	id        uint64
	target    cluster.Incarnation
	action    cluster.FencingAction
	routes    []Route
	route     int
	step      int
	callers   []string      // nodes that may call the device of the step, the next one first; "": this one
	chosen    bool          // callers are of this step
	attempt   int           // of the caller, counted from 1
	spent     time.Duration // by the caller's attempts
	order     uint64        // of the call under way
	calls     int
	done      int // steps that succeeded
	called    bool
	cancelled bool   // the call under way
	helper    string // the node that made the last successful call
	phase     phase
	until     time.Duration // of delaying; afterwards, when the call was due
	errors    []string
	failed    []cluster.FailedDevice
	result    *cluster.FenceEnd
}

// New returns an empty Coordinator.
func New() *Coordinator {
	return &Coordinator{failures: map[string]failure{}, answered: map[string]time.Duration{}}
}

// Lead forgets everything: a new leader knows nothing of calls under way.
func (f *Coordinator) Lead() { f.jobs, f.late, f.failures = nil, nil, map[string]failure{} }

// Late reports whether a call is still in progress for a fencing of the node that has ended by other
// means. That call could hit the node's next boot (SAFETY.md#late-calls).
func (f *Coordinator) Late(node string) bool {
	return slices.ContainsFunc(f.late, func(j *job) bool { return j.target.Node == node })
}

// Answered returns when the newest call that could reset a node ended; 0: none has.
func (f *Coordinator) Answered(node string) time.Duration { return f.answered[node] }

func failureKey(node string, action cluster.FencingAction) string {
	if action == cluster.FenceOn {
		return "on " + node
	}
	return node
}

// MayBegin tells whether an action on the node may begin now, after failures.
func (f *Coordinator) MayBegin(now time.Duration, node string, action cluster.FencingAction) bool {
	return now >= f.failures[failureKey(node, action)].until
}

// Review takes up the open fencings of s, and drops those that have ended.
// routes gives the ways to carry one out, headStart the delay before its first call.
func (f *Coordinator) Review(now time.Duration, s *cluster.State, routes func(*cluster.Fencing) []Route, headStart func(*cluster.Fencing) time.Duration) (trace []string) {
	if f.revision != s.Revision { // the change may have repaired the device
		f.revision = s.Revision
		clear(f.failures)
	}
	f.jobs = slices.DeleteFunc(f.jobs, func(j *job) bool {
		over := !slices.ContainsFunc(s.Fencings, func(x cluster.Fencing) bool { return x.ID == j.id && x.Open() })
		if over && j.phase == calling {
			f.late = append(f.late, j)
		}
		return over
	})
	for i := range s.Fencings {
		x := &s.Fencings[i]
		if !x.Open() || f.job(x.ID) != nil {
			continue
		}
		if isLeftToWatchdog := x.Watchdog && len(routes(x)) == 0; isLeftToWatchdog {
			continue
		}
		j := &job{id: x.ID, target: x.Target, action: x.Action, routes: routes(x)}
		j.until = now + headStart(x)
		if len(j.routes) == 0 {
			j.fail("no device can fence it")
		}
		trace = append(trace, fmt.Sprintf("fencing %d of %s: %d ways, begins in %v", j.id, j.target.Node, len(j.routes), j.until-now))
		f.jobs = append(f.jobs, j)
	}
	for _, j := range f.jobs {
		j.skipDistrusted(s)
	}
	return trace
}

// Due returns the fencings whose delay is over: the caller asks its majority, and
// answers with Call. callers gives the nodes that may make a step's call, the
// best one first; "" is this node.
func (f *Coordinator) Due(now time.Duration, callers func(target string, s Step) []string) (ids []uint64) {
	for _, j := range f.jobs {
		for j.phase == delaying && now >= j.until {
			if !j.chosen {
				j.callers, j.chosen, j.attempt, j.spent = callers(j.target.Node, j.current()), true, 1, 0
			}
			if len(j.callers) == 0 {
				j.failStep(j.current(), "no node can call the device")
				continue // to the next way
			}
			if !f.free(j) {
				break
			}
			j.phase, j.until = confirming, now
			ids = append(ids, j.id)
		}
	}
	return ids
}

// free reports whether j's next call may be made beside the calls in progress. A device takes only so
// many at once. And a call that switches the node on or unfences it could undo j's call, unless a
// single device ends the target's boot.
func (f *Coordinator) free(j *job) bool {
	s := j.current()
	switchesTargetOn := func(o *job) bool {
		return o.phase != ended && o.action == cluster.FenceOn && o.target.Node == j.target.Node
	}
	if j.action != cluster.FenceOn && slices.ContainsFunc(f.jobs, switchesTargetOn) && !j.routes[j.route].Alone() {
		return false
	}
	return s.Limit < 0 || f.Calls(s.Call.Device) < max(s.Limit, 1)
}

// Hold puts a fencing that was due off until a later time: its call may not be made now.
func (f *Coordinator) Hold(id uint64, until time.Duration) {
	if j := f.job(id); j != nil && j.phase == confirming {
		j.phase, j.until = delaying, until
	}
}

// Call returns the call to be made now that the majority has confirmed; nil if
// the fencing has ended meanwhile.
func (f *Coordinator) Call(id uint64) *event.FenceCall {
	j := f.job(id)
	if j == nil || j.phase != confirming {
		return nil
	}
	f.order++
	j.phase, j.called, j.cancelled, j.order = calling, true, false, f.order
	j.calls++
	return j.call()
}

// call returns the newest call of j.
func (j *job) call() *event.FenceCall {
	call := j.current().Call
	call.ID, call.Target, call.Attempt, call.Order, call.Caller = j.id, j.target, j.attempt, j.order, j.callers[0]
	call.Timeout -= j.spent
	return &call
}

// Called takes a device's answer. What is not the answer that is waited for is ignored.
func (f *Coordinator) Called(now time.Duration, e event.FenceCalled) {
	if e.Call.Action != string(cluster.FenceOn) {
		f.answered[e.Call.Target.Node] = now
	}
	f.late = slices.DeleteFunc(f.late, func(j *job) bool { return j.id == e.Call.ID && j.order == e.Call.Order })
	j := f.job(e.Call.ID)
	if j == nil || j.phase != calling || e.Call.Target != j.target || e.Call.Order != j.order {
		return
	}
	s := j.current()
	j.phase, j.until = delaying, now
	j.spent += e.Took
	if !e.OK && !j.cancelled {
		j.blame(s.Call)
	}
	again := j.attempt < s.Attempts && s.Call.Timeout-j.spent >= s.Call.Timeout/10
	switch {
	case e.OK:
		j.helper = j.callers[0]
		j.done++
		j.acquit(s.Call.Device)
		j.next()
	case again:
		j.attempt++
		j.note(s, e.Error)
	case len(j.callers) > 1:
		j.callers, j.attempt, j.spent = j.callers[1:], 1, 0
		j.note(s, e.Error)
	default:
		j.failStep(s, e.Error)
	}
}

// blame notes that a call of a device has failed.
func (j *job) blame(call event.FenceCall) {
	if d := (cluster.FailedDevice{Device: call.Device, Digest: cluster.FenceDigest(call.Agent, call.Params)}); !slices.Contains(j.failed, d) {
		j.failed = append(j.failed, d)
	}
}

// acquit takes that back, when another attempt, caller or level has succeeded with the device.
func (j *job) acquit(device string) {
	j.failed = slices.DeleteFunc(j.failed, func(d cluster.FailedDevice) bool { return d.Device == device })
}

// failStep gives the present way up, and goes to the next.
func (j *job) failStep(s Step, text string) {
	j.note(s, text)
	if s.Optional {
		j.next()
		return
	}
	j.route, j.step, j.chosen, j.done = j.route+1, 0, false, 0
	if j.route >= len(j.routes) {
		j.fail("every device failed")
	}
}

func (j *job) note(s Step, text string) {
	if text == "" {
		text = "failed"
	}
	by := ""
	if len(j.callers) > 0 && j.callers[0] != "" {
		by = " called by " + j.callers[0]
	}
	if text = s.String() + by + ": " + text; len(j.errors) < 8 && !slices.Contains(j.errors, text) {
		j.errors = append(j.errors, text)
	}
}

func (j *job) current() Step { return j.routes[j.route].Steps[j.step] }

// next goes to the step after a success, or after one that may fail.
func (j *job) next() {
	r := j.routes[j.route]
	j.step, j.chosen = j.step+1, false
	if j.step < len(r.Steps) {
		return
	}
	if j.done == 0 {
		j.fail("every device failed")
		return
	}
	j.phase = ended
	j.result = &cluster.FenceEnd{
		ID: j.id, Target: j.target, Result: cluster.FencingOK, Device: r.decisive(), Attempts: j.calls, Error: strings.Join(j.errors, "; "), Caller: j.helper,
		Cut: j.action != cluster.FenceOn && !r.EndsBoot(), Failed: j.failed,
	}
}

func (j *job) fail(text string) {
	j.phase = ended
	j.errors = append(j.errors, text)
	j.result = &cluster.FenceEnd{ID: j.id, Target: j.target, Result: cluster.FencingFailed, Attempts: j.calls, Error: strings.Join(j.errors, "; "), Failed: j.failed}
}

// Ended returns the results that are to be committed.
func (f *Coordinator) Ended() (ends []cluster.FenceEnd) {
	for _, j := range f.jobs {
		if j.phase == ended {
			ends = append(ends, *j.result)
		}
	}
	return ends
}

// Failed notes that an action on the node failed: the next one waits longer.
func (f *Coordinator) Failed(now time.Duration, node string, action cluster.FencingAction) {
	key := failureKey(node, action)
	x := f.failures[key]
	x.until = now + min(time.Second<<min(x.count, 6), time.Minute)
	x.count++
	f.failures[key] = x
}

// Succeeded forgets the failures of a node.
func (f *Coordinator) Succeeded(node string, action cluster.FencingAction) {
	delete(f.failures, failureKey(node, action))
}

// Forgive ends the back-off for a node that has returned, which would delay the failover after its next loss.
func (f *Coordinator) Forgive(node string) { f.Succeeded(node, cluster.FenceOff) }

// RetryUnfencing ends the back-off of failed unfencings, because a cleanup may follow a device's repair.
func (f *Coordinator) RetryUnfencing(s *cluster.State) {
	for i := range s.Members {
		f.Succeeded(s.Members[i].Name, cluster.FenceOn)
	}
}

// Busy tells whether a device works on the fencing now, and whether one was ever
// called for it by this leader.
func (f *Coordinator) Busy(id uint64) (now, ever bool) {
	j := f.job(id)
	if j == nil {
		return false, false
	}
	return j.phase == calling, j.called
}

// Calls counts the calls of a device that are under way, or about to be.
func (f *Coordinator) Calls(device string) (n int) {
	for _, j := range f.jobs {
		if (j.phase == calling || j.phase == confirming) && j.current().Call.Device == device {
			n++
		}
	}
	return n
}

// Failing returns the devices that have failed in the open fencings so far.
func (f *Coordinator) Failing() (calls []event.FailedCall) {
	for _, j := range f.jobs {
		for _, d := range j.failed {
			calls = append(calls, event.FailedCall{Node: j.target.Node, Device: d.Device})
		}
	}
	return calls
}

// HasEnded tells whether a fencing has its result.
func (f *Coordinator) HasEnded(id uint64) bool {
	j := f.job(id)
	return j != nil && j.phase == ended
}

// Halfway tells whether some devices of a level have acted, and others have yet to.
func (f *Coordinator) Halfway(id uint64) bool {
	j := f.job(id)
	return j != nil && j.phase != ended && j.done > 0
}

// CallsOneOfSeveral tells whether a call is under way for a level that has more than one device.
func (f *Coordinator) CallsOneOfSeveral(id uint64) bool {
	j := f.job(id)
	return j != nil && j.phase == calling && len(j.routes[j.route].Steps) > 1
}

// Outcome returns the result of a fencing that is given up for a reason, unless it has one already.
func (f *Coordinator) Outcome(id uint64, reason string) cluster.FenceEnd {
	j := f.job(id)
	switch {
	case j == nil || !j.called:
		return cluster.FenceEnd{ID: id, Result: cluster.FencingAbandoned, Error: reason}
	case j.phase == ended && (j.result.Result == cluster.FencingOK || !j.cancelled):
		return *j.result
	}
	return cluster.FenceEnd{ID: id, Target: j.target, Result: cluster.FencingFailed, Error: strings.Join(append([]string{reason}, j.errors...), "; "), Failed: slices.Clone(j.failed)}
}

// Cancel returns this node's own call that is under way for a fencing, once, for the caller to
// end it; else nil. Its answer still comes.
func (f *Coordinator) Cancel(id uint64) *event.FenceCall {
	j := f.job(id)
	if j == nil || j.phase != calling || j.cancelled || j.callers[0] != "" {
		return nil
	}
	j.cancelled = true
	return j.call()
}

// How long a call lasts at least before it counts as hanging.
const (
	overdueProven   = 5 * time.Second
	overdueUnproven = 20 * time.Second
)

// Overdue is Cancel for a call that has lasted much longer than its device takes.
func (f *Coordinator) Overdue(now time.Duration, id uint64, s *cluster.State) *event.FenceCall {
	j := f.job(id)
	if j == nil || j.phase != calling {
		return nil
	}
	limit := overdueUnproven
	if took, proven := Took(s, j.target.Node, j.routes[j.route]); proven {
		limit = max(overdueProven, 3*took)
	}
	if now-j.until < limit {
		return nil
	}
	j.blame(j.current().Call)
	return f.Cancel(id)
}

// Deadline returns when a delay is over; 0: none runs.
func (f *Coordinator) Deadline() time.Duration {
	var next time.Duration
	for _, j := range f.jobs {
		if j.phase != delaying {
			continue
		}
		if awaitsAnotherCall := j.chosen && len(j.callers) > 0 && !f.free(j); awaitsAnotherCall {
			continue
		}
		if next == 0 || j.until < next {
			next = max(j.until, 1)
		}
	}
	return next
}

func (f *Coordinator) job(id uint64) *job {
	for _, j := range f.jobs {
		if j.id == id {
			return j
		}
	}
	return nil
}
