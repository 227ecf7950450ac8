package check

import (
	"context"
	"time"
)

// This file keeps what the cluster does to a mirrored volume from restarting the services on it.

// excuse turns a failure into a warning while the resource's volume is stalled. The cluster ends that
// by excluding the other copy, and a recovery would only add a restart to the pause.
func (s *Supervisor) excuse(ctx context.Context, resource string, o outcome) outcome {
	if o.verdict < stalled {
		return o
	}
	if volume := s.o.StalledVolume(ctx, resource); volume != "" {
		return outcome{verdict: slow, isExcused: true, reason: "writes to " + volume + " wait for its other copy"}
	}
	return o
}

// reliefTime is how long an instance has to catch up after a resync has yielded.
const reliefTime = 15 * time.Second

// relieve has resyncs yield to an instance whose probe has timed out. A check that was failing already
// has another cause.
func (s *Supervisor) relieve(ctx context.Context, i *instance, w *watch, o outcome) {
	hasTimedOut := o.verdict == stalled || o.symptom.IsTimeout()
	s.mu.Lock()
	wasHealthy := w.healthy()
	s.mu.Unlock()
	if !hasTimedOut || !wasHealthy {
		return
	}
	yielded := s.o.YieldResyncs(ctx, i.resource)
	s.mu.Lock()
	i.relieved = yielded
	s.mu.Unlock()
}
