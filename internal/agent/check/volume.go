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

const (
	// reliefTime is how long an instance has to catch up after a resync has yielded to it.
	reliefTime = 15 * time.Second
	// reliefPause keeps an instance that hangs for another reason from getting that time again and again.
	reliefPause = 5 * time.Minute
)

// relieve has a resync yield to an instance whose probe has timed out.
func (s *Supervisor) relieve(ctx context.Context, i *instance, o outcome) {
	if o.verdict != stalled && !o.symptom.IsTimeout() {
		return
	}
	s.mu.Lock()
	isDue := time.Since(i.relieved) > reliefPause
	s.mu.Unlock()
	if !isDue || !s.o.YieldResync(ctx, i.resource) {
		return
	}
	s.o.Log.Info("a resync now yields to a service, because a health check has timed out", "resource", i.name)
	s.mu.Lock()
	i.relieved = time.Now()
	s.mu.Unlock()
}
