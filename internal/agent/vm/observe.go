package vm

import (
	"context"
	"errors"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// longestIdle is more than the CPUs of a running guest ever sleep.
const longestIdle = 15 * time.Second

// observe reports a guest's condition until stop is called, because no monitor runs during a migration.
// If the guest should run, it counts as frozen once it stands still for longer than longestPause allows.
func (a *Agent) observe(g *guest, q *qemu, shouldRun bool, longestPause func(ran time.Time) time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(a.life)
	var observers sync.WaitGroup
	observers.Go(func() {
		for cadence.Sleep(ctx, patience) {
			if err := a.ask(ctx, func(*session) error { return nil }); ctx.Err() == nil {
				a.reportLibvirt(g, err)
			}
		}
	})
	observers.Go(func() {
		lastRun := q.lastRun()
		for shouldRun && cadence.Sleep(ctx, progressInterval) {
			ran := lastRun()
			if !q.Alive() {
				return // it stays frozen until the operation succeeds, or it is stopped
			}
			if time.Since(ran) <= longestPause(ran) {
				ran = time.Time{}
			}
			a.report(g, func(c *cluster.ResourceCondition) { c.FrozenSince = ran })
		}
	})
	return func() { cancel(); observers.Wait() }
}

// reportEnd reports that a migration is over. After a failure, a frozen guest stays so.
func (a *Agent) reportEnd(g *guest, outcome event.Result) {
	a.report(g, func(c *cluster.ResourceCondition) {
		if c.Migrating = nil; outcome.Declined || outcome.Code == cluster.CodeOK {
			c.FrozenSince = time.Time{}
		}
	})
}

// reportLibvirt reports whether the error of an exchange means that libvirt is unavailable.
func (a *Agent) reportLibvirt(g *guest, err error) {
	a.report(g, func(c *cluster.ResourceCondition) {
		if c.Unwatched = ""; errors.Is(err, errNotRunning) || errors.Is(err, errNotResponding) {
			c.Unwatched = err.Error()
		}
	})
}
