package check

import (
	"cmp"
	"context"
	"maps"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/fitness"
)

// Around performs an operation, and adds what the checks say to its result.
func (s *Supervisor) Around(ctx context.Context, op event.Operation, perform func(context.Context) event.Result) event.Result {
	switch op.Action {
	case "monitor":
		return s.monitor(ctx, op, perform)
	case "start", "stop", "promote", "demote", "reload", "reload-agent", "migrate_to", "migrate_from":
		return s.change(ctx, op, perform)
	}
	return perform(ctx)
}

// update changes an instance, and then its watches. It returns the instance.
func (s *Supervisor) update(op event.Operation, startLimit time.Duration, change func(*instance)) *instance {
	checks, reported := s.o.Checks()[op.Resource], findings{}
	for _, c := range checks.Checks {
		reported.add(resultOf(c, s.o.Reported(op.Resource, cluster.CheckKey(c))))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	i := s.instances[op.Resource][op.Name]
	if i == nil {
		i = &instance{name: op.Name, resource: op.Resource, watches: map[cluster.Check]*watch{}, last: reported}
		i.lapses = map[cluster.Check]*Lapse{}
		if s.instances[op.Resource] == nil {
			s.instances[op.Resource] = map[string]*instance{}
		}
		s.instances[op.Resource][op.Name] = i
	}
	before, wasActive := i.findings(), i.active
	change(i)
	s.reconcile(i, checks, startLimit)
	if !maps.Equal(i.findings(), before) || len(before) > 0 && i.active != wasActive {
		s.o.Changed()
	}
	return i
}

// change suspends the checks during an operation that changes the resource.
func (s *Supervisor) change(ctx context.Context, op event.Operation, perform func(context.Context) event.Result) event.Result {
	began, leaves := time.Now(), op.Action == "stop" || op.Action == "migrate_to"
	s.update(op, 0, func(i *instance) { i.busy, i.active, i.exit = true, i.active && !leaves, "" })
	result := perform(ctx)
	ok := result.Status == cluster.StatusDone && result.Code == cluster.CodeOK
	var limit time.Duration
	if ok && (op.Action == "start" || op.Action == "promote") {
		limit = max(op.Timeout-time.Since(began), time.Millisecond)
	}
	i := s.update(op, limit, func(i *instance) {
		reloads := op.Action == "reload" || op.Action == "reload-agent"
		i.busy, i.active, i.ended = false, ok && !leaves || result.Declined || reloads && i.active, time.Now()
		i.promoted = ok && (op.Action == "promote" || reloads && i.promoted)
	})
	if ok && op.Action == "start" {
		if reason := s.awaitPass(ctx, i); reason != "" {
			result.Code, result.Reason = cluster.CodeUnhealthy, reason
		}
	}
	return result
}

// Exited records that an instance's process has ended, so that its start need not time out.
func (s *Supervisor) Exited(name, how string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.instances[cluster.ConfiguredID(name)][name]; i != nil {
		i.exit = "it " + how + " before its checks had passed"
	}
}

// maxBackoff is the longest that a start is drawn out after an exit.
const maxBackoff = 10 * time.Second

// awaitPass waits until each check that restarts a new instance has passed once. If it exits or ctx
// ends first, the instance is unhealthy, and it returns why. The cluster repeats such a start at
// once, so each further exit is reported later.
func (s *Supervisor) awaitPass(ctx context.Context, i *instance) (reason string) {
	began := time.Now()
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		s.mu.Lock()
		w := s.awaited(i)
		var timedOut *fitness.Failure
		if w == nil {
			i.backoff = 0
		} else if ctx.Err() != nil || i.exit != "" && time.Since(began) >= i.backoff {
			reason = cmp.Or(i.exit, w.latest, "a check has not answered")
			i.backoff = min(2*i.backoff+time.Second, maxBackoff)
			w.find(cluster.CheckFailed, reason)
			s.o.Changed()
			if i.exit == "" {
				timedOut = new(i.failure(w))
				timedOut.Starting = true
			}
		}
		s.mu.Unlock()
		if timedOut != nil && s.o.Decide(ctx, *timedOut).Leave != "" { // a failed start would stop it
			return ""
		}
		if w == nil || reason != "" || s.o.Vacated(i.resource) {
			return reason
		}
		cadence.Sleep(ctx, pause)
	}
}

// awaited returns a check that a start still waits for, or nil. Once the instance serves some page,
// a check that fails on the other nodes too has no more time.
func (s *Supervisor) awaited(i *instance) *watch {
	for _, w := range i.watches {
		switch {
		case !w.Restarts() || w.healthy():
		case w.latest != "" && s.o.NeedsLaterMember(i.resource, w.recent.Symptom): // it keeps the time of the start to pass
		case w.latest != "" && !w.insists && i.results().Serves() && s.o.FailsEverywhere(i.resource, w.recent.Key):
			w.grace = time.Now()
		default:
			return w
		}
	}
	return nil
}

// monitor learns the role from the agent. A recurring monitor also fails by a check, and then does
// not wait for an agent that may hang with its service.
func (s *Supervisor) monitor(ctx context.Context, op event.Operation, perform func(context.Context) event.Result) event.Result {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	var failure *event.Result
	consult := func(i *instance) {
		if w := i.find((*watch).failsMonitor); w != nil && op.Interval > 0 {
			failure = &event.Result{Code: cluster.CodeError, Reason: w.latest}
			if i.promoted {
				failure.Code = cluster.CodeFailedPromoted
			}
		}
	}
	s.update(op, 0, func(i *instance) {
		if consult(i); failure == nil && op.Interval > 0 {
			i.interrupt = interrupt
		}
	})
	if failure != nil {
		return *failure
	}
	began := time.Now()
	result := perform(ctx)
	s.update(op, 0, func(i *instance) {
		i.interrupt = nil
		if op.Interval == 0 {
			i.probed = time.Now()
		}
		if consult(i); failure != nil || result.Status == cluster.StatusCancelled {
			return
		}
		done := result.Status == cluster.StatusDone
		i.promoted = done && (result.Code == cluster.CodePromoted || result.Code == cluster.CodeDegradedPromoted)
		was := i.active
		if i.active = i.promoted || done && (result.Code == cluster.CodeOK || result.Code == cluster.CodeDegraded); was && !i.active {
			i.ended = time.Now()
		}
		if op.Interval > 0 {
			i.followHang(op, began, was)
		}
	})
	if failure != nil {
		return *failure
	}
	return result
}
