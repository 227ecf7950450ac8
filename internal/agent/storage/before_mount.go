package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// deviceTime is how long a start waits for its device, whose name udev may be about to create, and for its directory.
const deviceTime = 10 * time.Second

var (
	prepareJob = newJob("prepare", prepareMount)
	// The kernel replaces only an empty directory on which nothing is mounted.
	putBackJob = newJob("put-back", func(m move) (struct{}, error) { return struct{}{}, unix.Rename(m.From, resolve(m.To)) })
)

type move struct{ From, To string }

// startOnClearDirectory gives the start of another agent the guard that ha:mount has itself.
func (i *Inspector) startOnClearDirectory(ctx context.Context, t task, run func() event.Result) event.Result {
	if t.Mount == nil || t.Mount.Builtin || !t.Mount.clearsMountPoint() {
		return run()
	}
	result := event.Result{Code: cluster.CodeError}
	err := i.withClearDirectory(ctx, t, func() error {
		if result = run(); !succeeded(result) {
			return errors.New(cmp.Or(result.Reason, "the mount has failed"))
		}
		return nil
	})
	if err != nil {
		result.Reason = err.Error()
	}
	return result
}

// withClearDirectory runs a mount once its directory is clear. If it fails, the files that were there before
// the cluster had the mount return, because the service may need them after a rollback.
func (i *Inspector) withClearDirectory(ctx context.Context, t task, mount func() error) error {
	cleared, err := i.prepare(ctx, t)
	if err != nil {
		return err
	}
	err = mount()
	isOver := ctx.Err() == nil // Otherwise the mount may yet succeed.
	hasFailed := err != nil && isOver
	movedEarlierFiles := cleared.MovedTo != "" && !cleared.Unexpected
	if hasFailed && movedEarlierFiles {
		if _, stays := putBackJob.run(ctx, &i.workers, t.Resource, move{cleared.MovedTo, t.Mount.Directory}); stays == nil {
			return fmt.Errorf("%w; the earlier files are back in %s", err, t.Mount.Directory)
		}
	}
	return err
}

// prepare waits until the source and the directory are free, and reports the files that were in the way.
func (i *Inspector) prepare(ctx context.Context, t task) (clearance, error) {
	t.Baseline = i.baselineOf(t.Mount)
	for end := time.Now().Add(deviceTime); ; {
		cleared, err := prepareJob.run(ctx, &i.workers, t.Resource, t)
		if err == nil {
			i.reportClearance(ctx, t, cleared)
			return cleared, nil
		}
		if time.Now().After(end) || !cadence.Sleep(ctx, releasePause) {
			return clearance{}, err
		}
	}
}

func (i *Inspector) reportClearance(ctx context.Context, t task, c clearance) {
	if c == (clearance{}) {
		return
	}
	e := &cluster.Event{Kind: "resource", Node: i.host.Node, Resource: t.Resource}
	e.Text = fmt.Sprintf("%s moves the files in the mount point %s to %s", i.host.Node, t.Mount.Directory, c.MovedTo)
	if c.Failure != "" {
		e.Text = fmt.Sprintf("%s mounts over the earlier files in %s, because it cannot move them: %s", i.host.Node, t.Mount.Directory, c.Failure)
	}
	if c.Unexpected || c.Failure != "" {
		e.Severity = "warning"
	}
	i.host.Log.Warn(e.Text, "resource", t.Resource)
	if i.host.Daemon != nil {
		_ = i.host.Daemon.Commit(ctx, cluster.Command{Event: e}) // The journal has it too, and the start must go on.
	}
}

func prepareMount(t task) (clearance, error) {
	table, err := readMounts()
	if err != nil {
		return clearance{}, err
	}
	if !t.Mount.Builtin {
		return prepareForOtherAgent(t, table)
	}
	prepareSource := prepareDisk
	if t.Mount.isBind() {
		prepareSource = checkBindSource
	}
	if err := prepareSource(t, table); err != nil {
		return clearance{}, err
	}
	if other := table.at(t.Mount.Directory); other != nil {
		return clearance{}, fmt.Errorf("another file system (%s) is mounted at %s; unmount it", printable(other.Source), t.Mount.Directory)
	}
	return clearMountPoint(t, table)
}

// prepareForOtherAgent leaves the source to that agent, and also a directory on which something is mounted.
func prepareForOtherAgent(t task, table mountTable) (clearance, error) {
	if table.isMountPoint(resolve(t.Mount.Directory)) {
		return clearance{}, nil
	}
	return clearMountPoint(t, table)
}
