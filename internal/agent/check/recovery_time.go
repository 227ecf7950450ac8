package check

import (
	"context"
	"net/http"
	"time"

	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/traffic"
)

// A server with many sites has long intervals, which would leave the end of an outage as uncertain as its
// beginning. So the node that has the clients also repeats a failed check between its regular probes. Those
// further probes decide nothing: they time the recovery, and bring the next regular probe forward.

const (
	// cheapFailure is how fast a failure has to be, so that repeating it adds no load to a server that lacks capacity.
	cheapFailure = 200 * time.Millisecond
	// timingPause is the least time between two further probes, and mostTimings their number in one interval.
	timingPause = 500 * time.Millisecond
	mostTimings = 8
)

var tooManyRequests = traffic.Status(http.StatusTooManyRequests)

// timeRecovery probes a failed check until it passes, or its next regular probe is near. It returns when that is due.
func (s *Supervisor) timeRecovery(ctx context.Context, i *instance, w *watch, next time.Time) time.Time {
	pause := max(timingPause, w.Interval/mostTimings)
	if w.Interval <= 2*pause {
		return next
	}
	for time.Until(next) > pause && s.awaitsRecovery(i, w) && cadence.Sleep(ctx, pause) {
		if s.passesAgain(ctx, i, w, next) {
			return time.Now()
		}
	}
	return next
}

// passesAgain makes one further probe.
func (s *Supervisor) passesAgain(ctx context.Context, i *instance, w *watch, deadline time.Time) (passes bool) {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	began := time.Now()
	s.probe(ctx, i.resource, w.Check, func(o outcome) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if ctx.Err() == nil {
			w.followLapse(began, time.Now(), o)
			passes = o.verdict <= warned
		}
	})
	return passes
}

func (s *Supervisor) awaitsRecovery(i *instance, w *watch) bool {
	s.mu.Lock()
	isFailing := w.lapse.Confirmed && w.firstPass.IsZero() && w.failsCheaply
	s.mu.Unlock()
	return isFailing && s.o.HasClients(i.resource)
}
