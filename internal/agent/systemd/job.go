package systemd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// jobPause is how often systemd is asked whether a job is still queued.
const jobPause = 500 * time.Millisecond

// queueFunc is a method of the connection that queues a job.
type queueFunc func(conn *dbus.Conn, ctx context.Context, unit, mode string, done chan<- string) (int, error)

// job queues a job and waits for its end. A request that got no answer may have been queued:
// systemd merges it with its repetition.
func (a *Agent) job(ctx context.Context, verb, unit string, queue queueFunc) event.Result {
	var done chan string
	id, err := call(ctx, a, func(conn *dbus.Conn) (int, error) {
		done = make(chan string, 1)
		return queue(conn, ctx, unit, "replace", done)
	})
	var result string
	if err == nil {
		result, err = a.awaitJob(ctx, verb, unit, id, done)
	}
	switch {
	case err != nil:
		return failed(fmt.Errorf("%s %s: %w", verb, unit, err))
	case result == "canceled" && verb == "stop" && cadence.Sleep(ctx, pollPause): // another job has replaced it, such as logrotate's reload
		return a.job(ctx, verb, unit, queue)
	case result == "done" || result == "skipped":
		return event.Result{}
	}
	return event.Result{Code: cluster.CodeError, Reason: fmt.Sprintf("systemd could not %s %s: %s", verb, unit, result)}
}

// awaitJob returns the result of a job. The signal that carries it is lost if the job ends while
// the connection is down; then the state of the unit shows the result.
func (a *Agent) awaitJob(ctx context.Context, verb, unit string, id int, done <-chan string) (string, error) {
	for queued := true; ; {
		select {
		case result := <-done:
			return result, nil
		case <-ctx.Done():
			return "", context.Cause(ctx)
		case <-time.After(jobPause):
		}
		if !queued { // for a whole pause, so the signal is not merely late
			break
		}
		jobs, err := a.jobs(ctx)
		if err != nil {
			return "", err
		}
		queued = slices.ContainsFunc(jobs, func(j dbus.JobStatus) bool { return int(j.Id) == id })
	}
	state, err := a.settledState(ctx, unit)
	if err != nil || down(state) != (verb == "stop") {
		return "the unit is " + state, err
	}
	return "done", nil
}
