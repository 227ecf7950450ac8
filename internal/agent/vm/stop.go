package vm

import (
	"context"
	"errors"
	"time"

	"github.com/digitalocean/go-libvirt"
	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// buttonInterval is how often the power button is pressed: a guest that is still booting misses it.
const buttonInterval = 10 * time.Second

// stop returns when no process of the guest is left.
func (a *Agent) stop(ctx context.Context, g *guest, op event.Operation, params builtin.VMParams) event.Result {
	reserve := min(cluster.VMPowerOffTime, op.Timeout/2)
	deadline := sinceBoot() + min(params.ShutdownTimeout, op.Timeout-reserve)
	for {
		q, err := a.find(g, params.Definition)
		if err != nil {
			return failed(err)
		}
		if q == nil {
			break
		}
		a.expectEnd(g, true)
		a.amend(g, func(rec *record) {
			if rec.Stop == op.ID && rec.PowerOff != 0 { // a restarted daemon repeats the operation
				deadline = rec.PowerOff
			}
			rec.Stop, rec.PowerOff = op.ID, deadline
		})
		limited, cancel := context.WithTimeout(ctx, min(stopPatience, reserve/6))
		a.preserve(limited, g, q)
		cancel()
		if a.shutDown(ctx, g, q, deadline); ctx.Err() != nil {
			return failed(context.Cause(ctx))
		}
		if err := a.powerOff(ctx, g, q, reserve/3); err != nil {
			return failed(err)
		}
	}
	limited, cancel := context.WithTimeout(ctx, reserve/6)
	defer cancel()
	a.releaseTPM(limited, g.name)
	limited, cancel = context.WithTimeout(limited, stopPatience)
	defer cancel()
	g.inTurn(limited, func() { a.recordDisks(limited, g) }) // QEMU may have ended before the stop
	a.reportPending(g)
	if err := a.forget(g); err != nil {
		return failed(err)
	}
	return event.Result{}
}

// shutDown presses the power button, and waits for as long as the guest may react to it. It never
// resumes a paused guest, whose memory may be older than its disks. While libvirt is down it keeps
// trying, because libvirt may only be restarting.
func (a *Agent) shutDown(ctx context.Context, g *guest, q *qemu, deadline time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, deadline-sinceBoot())
	defer cancel()
	var pressed time.Time
	for ctx.Err() == nil {
		s, _ := a.inspect(ctx, q)
		if a.failure(g, s) != "" || !s.running() && s.DomainState != libvirt.DomainShutdown {
			return
		}
		if time.Since(pressed) >= buttonInterval &&
			a.ask(ctx, func(s *session) error { return s.DomainShutdownFlags(domainOf(q.uuid), libvirt.DomainShutdownDefault) }) == nil {
			pressed = time.Now()
		}
		if q.await(ctx, time.Second) {
			return
		}
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		a.host.Log.Warn("a guest has not shut down in time, and is powered off", "resource", g.name)
	}
}

func sinceBoot() time.Duration {
	var t unix.Timespec
	unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // it cannot fail for this clock
	return time.Duration(t.Nano())
}
