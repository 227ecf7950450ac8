package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// A call that touches a hung disk may never return. The agent abandons it, so that reports and
// monitors continue and a stop can fail in time.

const (
	abandonAfter     = 2 * time.Second        // for a call that may not need the hung disk at all
	hungStopPatience = 10 * time.Second       // for the demotion and the stop together
	savePatience     = 200 * time.Millisecond // for the log, while a failover may be waiting
)

var errAbandoned = errors.New("the server or its disk does not respond")

// abandoned has the calls of one kind that are no longer waited for, and have not returned.
type abandoned struct {
	mu    sync.Mutex
	calls map[context.Context]context.CancelFunc
}

func (a *abandoned) add(ctx context.Context, cancel context.CancelFunc, done <-chan error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.calls == nil {
		a.calls = map[context.Context]context.CancelFunc{}
	}
	a.calls[ctx] = cancel
	go func() {
		<-done
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.calls, ctx)
	}()
}

func (a *abandoned) pending() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.calls) > 0
}

func (a *abandoned) cancel() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, cancel := range a.calls {
		cancel()
	}
}

// abandonable returns the result of f, or errAbandoned once giveUp is true. f then continues until
// the deadline of ctx, or until left is cancelled.
func abandonable[T any](ctx context.Context, left *abandoned, giveUp func(waited time.Duration) bool, f func(context.Context) (T, error)) (none T, _ error) {
	deadline, _ := ctx.Deadline()
	own, cancel := context.WithDeadline(context.WithoutCancel(ctx), cmp.Or(deadline, never))
	detach := context.AfterFunc(ctx, func() {
		if ctx.Err() == context.Canceled { // a timeout keeps its own error
			cancel()
		}
	})
	defer detach()
	var result T
	done, began := make(chan error, 1), time.Now()
	go func() {
		defer cancel()
		var err error
		result, err = f(own)
		done <- err
	}()
	for {
		select {
		case err := <-done:
			if own.Err() == context.DeadlineExceeded {
				<-ctx.Done() // so that the caller sees a timeout
			}
			return result, err
		case <-time.After(100 * time.Millisecond):
		}
		if giveUp(time.Since(began)) {
			left.add(own, cancel, done)
			return none, errAbandoned
		}
	}
}

func (in *instance) waitsForDisk(waited time.Duration) bool {
	return in.diskHangs() && waited > abandonAfter
}

// reportInTime runs an inspection, unless an abandoned order could outdate it. Without its result,
// the report is one that causes no order.
func (in *instance) reportInTime(ctx context.Context, op event.Operation, inspect func(context.Context) (replication.Report, error)) (report replication.Report, err error) {
	if err = errAbandoned; !in.vitals.inspections.pending() && !in.vitals.changes.pending() {
		report, err = abandonable(ctx, &in.vitals.inspections, in.waitsForDisk, inspect)
		in.vitals.inspections.cancel()
	}
	if err == errAbandoned {
		report, err = replication.Report{Role: replication.Starting, Findings: in.findings.all()}, nil
	}
	in.reportVitals(op, &report)
	return report, err
}

// changeInTime carries out an order. None begins beside an abandoned one, or if it is sure to hang.
// An abandoned order is not cancelled, or on a slow disk none would ever end.
func (in *instance) changeInTime(ctx context.Context, op event.Operation, change func(context.Context) error) error {
	st, disks := in.state(), in.testDisks()
	if in.vitals.changes.pending() || disks.Waiting > diskTimeout(op) && (!st.Running || disks.Dir == st.Dir.Path) {
		return errAbandoned
	}
	_, err := abandonable(ctx, &in.vitals.changes, in.waitsForDisk, func(ctx context.Context) (any, error) { return nil, change(ctx) })
	return err
}

// awaitChanges returns when no abandoned order can take effect any more.
func (in *instance) awaitChanges(ctx context.Context) error {
	in.vitals.changes.cancel()
	return cadence.Poll(ctx, func() (bool, error) { return !in.vitals.changes.pending(), nil })
}

// endInTime runs a demotion or a stop. That of a primary that has failed for its disk gets
// hungStopPatience, and its failure then has the node fenced.
func (in *instance) endInTime(ctx context.Context, end func(context.Context) error) error {
	thoroughly := func(ctx context.Context) error {
		if in.vitals.changes.cancel(); in.vitals.changes.pending() { // it may yet start a server
			if err := cmp.Or(end(ctx), in.awaitChanges(ctx)); err != nil {
				return err
			}
		}
		return end(ctx)
	}
	deadline := in.stopDeadline()
	if deadline.IsZero() {
		return thoroughly(ctx)
	}
	_, err := abandonable(ctx, &in.vitals.changes, func(waited time.Duration) bool { return time.Now().After(deadline) && waited > time.Second },
		func(ctx context.Context) (any, error) {
			return nil, cadence.Poll(ctx, func() (bool, error) { return thoroughly(ctx) == nil, nil })
		})
	if _, started := in.agent.states.Get(in.name); err == nil && !started {
		in.mu.Lock()
		defer in.mu.Unlock()
		in.vitals.diskFailed, in.vitals.stopBy = false, time.Time{}
	} else if err == errAbandoned {
		in.vitals.changes.cancel()
		return fmt.Errorf("the server has not ended within %s, because its disk hangs", hungStopPatience)
	}
	return err
}

// stopDeadline is zero unless the primary has failed for its disk. The time runs from the first call.
func (in *instance) stopDeadline() time.Time {
	in.mu.Lock()
	defer in.mu.Unlock()
	v := &in.vitals
	if v.diskFailed && v.stopBy.IsZero() {
		v.stopBy = time.Now().Add(hungStopPatience)
	}
	return v.stopBy
}

// releaseDisks ends a stop. It saves the server's last lines, and waits for no sync.
func (in *instance) releaseDisks(ctx context.Context, dir datadir.Dir) {
	in.endChores()
	saved := make(chan error, 1)
	go func() { saved <- in.saveLog(dir) }()
	select {
	case <-saved: // an open file would fail an unmount
	case <-time.After(savePatience):
	case <-ctx.Done():
	}
}
