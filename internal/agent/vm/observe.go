package vm

import (
	"context"
	"errors"
	"sync"
	"time"

	"linuxha/internal/cluster"
)

// longestIdle is more than the CPUs of a running guest ever sleep.
const longestIdle = 15 * time.Second

// observe reports the guest's condition until stop is called, because no monitor runs during a migration.
func (m *migration) observe(began time.Time) (stop func()) {
	ctx, cancel := context.WithCancel(m.life)
	var observers sync.WaitGroup
	observers.Go(func() {
		for sleep(ctx, patience) {
			if err := m.ask(ctx, func(*session) error { return nil }); ctx.Err() == nil {
				m.reportLibvirt(m.g, err)
			}
		}
	})
	if m.resume {
		observers.Go(func() { m.reportFreeze(ctx, began) })
	}
	return func() { cancel(); observers.Wait() }
}

// reportFreeze reports a guest that stands still for longer than its handover should take.
func (m *migration) reportFreeze(ctx context.Context, began time.Time) {
	lastRun := m.q.lastRun()
	for sleep(ctx, progressInterval) {
		ran, limit := lastRun(), longestIdle
		if at := m.pausedAt.Load(); at != nil && ran.Sub(*at) < time.Second { // and not resumed since
			limit = m.params.MigrationPause + time.Second
		}
		m.report(m.g, func(c *cluster.ResourceCondition) {
			if c.FrozenAfter = 0; time.Since(ran) > limit && m.q.Alive() {
				c.FrozenAfter = ran.Sub(began)
			}
		})
	}
}

// reportLibvirt reports whether the error of an exchange means that libvirt is unavailable.
func (a *Agent) reportLibvirt(g *guest, err error) {
	a.report(g, func(c *cluster.ResourceCondition) {
		if c.Unwatched = ""; errors.Is(err, errNotRunning) || errors.Is(err, errNotResponding) {
			c.Unwatched = err.Error()
		}
	})
}
