package mirror

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/dircopy"
)

// transferPause is the time between two looks at a running transfer.
const transferPause = 500 * time.Millisecond

var errConfigurationChanged = errors.New("the configuration was changed during the copy, so the service may have run meanwhile")

// transferProgress counts bytes.
type transferProgress struct {
	total, copied, compared atomic.Int64
}

// whileWriting counts the room that a file system loses during write, because cp reports no progress.
func (p *transferProgress) whileWriting(place string, write func() error) error {
	before, err := dircopy.Free(place)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	earlier := p.copied.Load()
	go func() {
		for cadence.Sleep(ctx, transferPause) {
			if now, err := dircopy.Free(place); err == nil {
				p.copied.Store(earlier + max(before.Bytes-now.Bytes, 0))
			}
		}
	}()
	return write()
}

// transferJob is a transfer that outlasts the request which has started it.
type transferJob struct {
	name     string
	cancel   context.CancelCauseFunc
	progress transferProgress
	ended    chan struct{}
	err      error // is set before ended is closed
}

// transferJobs are the last transfer of each volume.
type transferJobs struct {
	mu   sync.Mutex
	last map[string]*transferJob
}

// transferData starts the transfer that a request describes, or returns its progress.
func (a *Agent) transferData(ctx context.Context, r client.VolumeRequest) (*client.VolumeProgress, error) {
	t, err := newTransfer(a.host, r)
	if err != nil {
		return nil, err
	}
	a.transfers.mu.Lock()
	defer a.transfers.mu.Unlock()
	job := a.transfers.last[t.id]
	if r.DryRun {
		if job != nil && !job.hasEnded() {
			return nil, fmt.Errorf("another command is copying the data of %s; try again when it has ended", t.id)
		}
		return t.dryRun(ctx, r.Disks)
	}
	if t.Job == "" || t.Size != 0 {
		return nil, event.Refuse(cluster.RefusedInvalid, "a copy needs the name of its job, and no size")
	}
	if job == nil || job.name != t.Job {
		if err := job.replace(ctx); err != nil {
			return nil, err
		}
		job = a.startTransfer(t)
		a.transfers.last[t.id] = job
	}
	return job.report()
}

func (a *Agent) startTransfer(t *transfer) *transferJob {
	ctx, cancel := context.WithCancelCause(a.ctx)
	job := &transferJob{name: t.Job, cancel: cancel, ended: make(chan struct{})}
	a.host.Log.Info("copy the data of a volume", "volume", t.id, "directories", t.Directories, "inward", t.inward)
	go func() {
		for a.host.State().Revision <= t.Revision && cadence.Sleep(ctx, transferPause) {
		}
		cancel(errConfigurationChanged)
	}()
	go func() {
		defer close(job.ended)
		defer cancel(nil)
		if job.err = t.run(ctx, &job.progress); job.err != nil && ctx.Err() != nil {
			job.err = context.Cause(ctx)
		}
	}()
	return job
}

func (j *transferJob) hasEnded() bool {
	select {
	case <-j.ended:
		return true
	default:
		return false
	}
}

// replace ends a job, which may be nil, and waits for that.
func (j *transferJob) replace(ctx context.Context) error {
	if j == nil {
		return nil
	}
	j.cancel(errors.New("another command has begun the copy again"))
	select {
	case <-j.ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (j *transferJob) report() (*client.VolumeProgress, error) {
	p := &client.VolumeProgress{Done: j.hasEnded(), Total: j.progress.total.Load()}
	if p.Done && j.err != nil {
		return nil, j.err
	}
	p.Copied, p.Compared = min(j.progress.copied.Load(), p.Total), min(j.progress.compared.Load(), p.Total)
	return p, nil
}
