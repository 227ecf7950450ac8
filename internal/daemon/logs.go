package daemon

import (
	"context"
	"errors"

	"linuxha/client"
	"linuxha/internal/agent/logtail"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// logReaders bounds the reads of logs that run at once. One that hangs on a dead file system
// keeps its place, so they cannot pile up.
var logReaders = make(chan struct{}, 8)

// readLog reads this node's log of a resource. Like a journal, it never enters the replicated state.
func (d *Daemon) readLog(ctx context.Context, q *client.LogQuestion) (*client.LogPart, error) {
	state, _ := d.State()
	l, r := d.coreRun.Load(), state.Config.FindResource(cluster.ConfiguredID(q.Resource))
	switch {
	case r == nil:
		return nil, event.Refuse(cluster.RefusedNotFound, "there is no resource %.60q", q.Resource)
	case l == nil:
		return nil, errors.New("its daemon is starting")
	}
	use := cluster.AgentUse{Resource: q.Resource}
	use.Agent, use.Params = state.Config.ParamsOf(r)
	request := logtail.Request{Lines: min(max(q.Lines, 0), client.MaxLogLines), After: q.After, Within: q.Within, Follow: q.Follow}

	ctx, cancel := context.WithTimeoutCause(ctx, checkTime, errors.New("reading the log takes too long; check the file system that holds it"))
	defer cancel()
	select {
	case logReaders <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	var part logtail.Part
	done := make(chan error, 1)
	go func() {
		defer func() { <-logReaders }()
		var err error
		part, err = l.runner.ReadLog(ctx, use, request)
		done <- err
	}()
	select {
	case err := <-done:
		return (*client.LogPart)(&part), err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
