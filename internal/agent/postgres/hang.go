package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/replication"
)

// A call that touches a hung disk may never return. The agent abandons it, so that reports and
// monitors continue and a stop can fail in time.

const (
	abandonAfter     = 2 * time.Second  // for a call that may not need the hung disk at all
	hungStopPatience = 10 * time.Second // for the demotion and the stop together
)

var errAbandoned = errors.New("the server or its disk does not respond")

// abandoned counts the calls of one kind that are no longer waited for, and have not returned.
type abandoned struct{ atomic.Int32 }

// abandonable returns the result of f, or cancels it and returns errAbandoned once giveUp is true.
func abandonable[T any](ctx context.Context, left *abandoned, giveUp func(waited time.Duration) bool, f func(context.Context) (T, error)) (none T, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var result T
	done, began := make(chan error, 1), time.Now()
	go func() {
		var err error
		result, err = f(ctx)
		done <- err
	}()
	for {
		select {
		case err := <-done:
			return result, err
		case <-time.After(100 * time.Millisecond):
		}
		if giveUp(time.Since(began)) {
			left.Add(1)
			go func() {
				<-done
				left.Add(-1)
			}()
			return none, errAbandoned
		}
	}
}

// reportInTime runs an inspection. Without its result, the report is one that causes no order.
func (in *instance) reportInTime(ctx context.Context, inspect func(context.Context) (replication.Report, error)) (report replication.Report, err error) {
	if err = errAbandoned; in.vitals.inspections.Load() == 0 {
		report, err = abandonable(ctx, &in.vitals.inspections, func(waited time.Duration) bool {
			return (in.diskHangs() || in.unresponsive()) && waited > abandonAfter
		}, inspect)
	}
	if err == errAbandoned {
		report, err = replication.Report{Role: replication.Starting, Findings: in.findings.all()}, nil
	}
	in.reportVitals(&report)
	return report, err
}

// changeInTime carries out an order. None begins beside an abandoned one, or if it is sure to hang.
func (in *instance) changeInTime(ctx context.Context, change func(context.Context) error) error {
	if st := in.state(); in.vitals.changes.Load() > 0 || in.diskHangs() && (!st.Running || in.testDisks().Dir == st.Dir.Path) {
		return errAbandoned
	}
	_, err := abandonable(ctx, &in.vitals.changes, func(waited time.Duration) bool { return in.diskHangs() && waited > abandonAfter },
		func(ctx context.Context) (any, error) { return nil, change(ctx) })
	return err
}

// awaitChanges returns when no abandoned order can take effect any more.
func (in *instance) awaitChanges(ctx context.Context) error {
	return await(ctx, func() (bool, error) { return in.vitals.changes.Load() == 0, nil })
}

// endInTime runs a demotion or a stop. That of a primary that has failed for its disk gets
// hungStopPatience, and its failure then has the node fenced.
func (in *instance) endInTime(ctx context.Context, end func(context.Context) error) error {
	thoroughly := func(ctx context.Context) error {
		if in.vitals.changes.Load() > 0 { // it may yet start a server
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
			return nil, await(ctx, func() (bool, error) { return thoroughly(ctx) == nil, nil })
		})
	if _, started := in.agent.states.Get(in.name); err == nil && !started {
		in.mu.Lock()
		defer in.mu.Unlock()
		in.vitals.diskFailed, in.vitals.stopBy = false, time.Time{}
	} else if err == errAbandoned {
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

// releaseDisks ends a stop. It saves the server's last lines, and gives the writes in the background
// a moment to end, because an open file would fail an unmount.
func (in *instance) releaseDisks(ctx context.Context, dir datadir.Dir) {
	if in.endChores(); in.diskHangs() {
		return
	}
	saved := make(chan error, 1)
	go func() { saved <- in.saveLog(dir) }()
	ctx, cancel := context.WithTimeout(ctx, abandonAfter)
	defer cancel()
	await(ctx, func() (bool, error) { return len(saved) > 0 && in.vitals.disks.Status().Waiting == 0, nil })
}
