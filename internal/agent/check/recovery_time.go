package check

import (
	"context"
	"net/http"
	"time"

	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/traffic"
)

// A server with many sites has long intervals, which would leave the end of an outage as uncertain as its
// beginning. So the node that has the clients also probes a failed page between its regular probes. Those
// further probes only time the recovery, and decide nothing.

const (
	// cheapFailure is how fast a failure has to be, so that repeating it adds no load to a server that lacks capacity.
	cheapFailure = 200 * time.Millisecond
	// timingPause is the least time between two further probes, and mostTimings their number in one interval.
	timingPause = 500 * time.Millisecond
	mostTimings = 8
)

var tooManyRequests = traffic.Status(http.StatusTooManyRequests)

// timeRecovery probes a failed page until it passes, or its next regular probe is near.
func (s *Supervisor) timeRecovery(ctx context.Context, i *instance, w *watch, next time.Time) {
	pause := max(timingPause, w.Interval/mostTimings)
	for w.Interval > 2*pause && time.Until(next) > pause && s.awaitsRecovery(i, w) && cadence.Sleep(ctx, pause) {
		probe, cancel := context.WithDeadline(ctx, next)
		began := time.Now()
		s.o.probe(probe, w.Check, func(o outcome) {
			s.mu.Lock()
			defer s.mu.Unlock()
			if probe.Err() == nil {
				w.followLapse(began, time.Now(), o)
			}
		})
		cancel()
	}
}

func (s *Supervisor) awaitsRecovery(i *instance, w *watch) bool {
	s.mu.Lock()
	isFailing := w.lapse.Confirmed && w.firstPass.IsZero() && w.failsCheaply
	s.mu.Unlock()
	return isFailing && s.o.HasClients(i.resource)
}
