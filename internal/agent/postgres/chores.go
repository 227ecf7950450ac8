package postgres

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/postgres/archive"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/serverlog"
	"linuxha/internal/cluster/replication"
)

// choreInterval is a little less than the time between two inspections of an idle copy.
const choreInterval = 800 * time.Millisecond

// chores is the work that inspections start and nothing waits for, since a disk or a command may hang.
type chores struct {
	diskUsed    atomic.Int32
	saver       serverlog.Saver
	outlook     outlook     // only lookAhead uses it
	orphanWatch orphanWatch // only endOrphans uses it
	temporary   temporaryFiles

	mu                 sync.Mutex
	ctx                context.Context // it ends when the instance stops
	cancel             context.CancelFunc
	archive, disk, log chore
	wal, lookAhead     chore
	orphans            chore
	epoch              uint64
	epochBegan         time.Time
	keeper             *archive.Keeper
	dir                datadir.Dir // the keeper's
}

type chore struct {
	running bool
	began   time.Time
	outcome string
}

// doChores starts the chores that are due, and adds their last results to a report.
func (db database) doChores(report *replication.Report) {
	c, seen := &db.chores, *report
	if !db.diskHangs() { // a blocked write would keep the daemon from reloading
		db.beginChore(&c.archive, "keep the WAL archive complete", func(ctx context.Context) error { return db.keepArchive(ctx, seen) })
		db.beginChore(&c.disk, "measure the disks", func(context.Context) error { db.measureDisks(); return nil })
		db.beginChore(&c.wal, "limit the retained WAL", func(ctx context.Context) error { return db.limitWAL(ctx, seen) })
		db.beginChore(&c.lookAhead, "check the next start", func(ctx context.Context) error { db.lookAhead(ctx, seen); return nil })
		db.beginChore(&c.orphans, "end the sessions on the read address", func(ctx context.Context) error { return db.endOrphans(ctx, seen) })
		db.beginChore(&c.log, "save the server's log", func(context.Context) error { return db.saveLog(db.Dir) })
	}
	status := db.keeper().Status()
	report.Archive, report.Unarchived, report.DiskUsed = status.Archive, status.Unarchived, int(c.diskUsed.Load())
	report.Findings = append(report.Findings, status.Findings...)
}

func (in *instance) beginChore(one *chore, purpose string, work func(context.Context) error) {
	c := &in.chores
	c.mu.Lock()
	defer c.mu.Unlock()
	st, started := in.agent.states.Get(in.name)
	if st.Epoch != c.epoch && !one.began.IsZero() { // a change of the primary has the CPU to itself
		c.epochBegan = time.Now()
	}
	c.epoch = st.Epoch
	if !started || one.running || min(time.Since(one.began), time.Since(c.epochBegan)) < choreInterval {
		return
	}
	if c.ctx == nil {
		c.ctx, c.cancel = context.WithCancel(context.Background())
	}
	one.running, one.began = true, time.Now()
	go func(ctx context.Context) {
		err := work(ctx)
		c.mu.Lock()
		defer c.mu.Unlock()
		if err != nil && ctx.Err() == nil && err.Error() != one.outcome {
			in.log.Warn("cannot "+purpose, "error", err)
		}
		one.running, one.outcome = false, fmt.Sprint(err)
	}(c.ctx)
}

// endChores does not wait for them.
func (in *instance) endChores() {
	c := &in.chores
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx != nil {
		c.cancel()
		c.ctx = nil
	}
}

func (db database) keeper() *archive.Keeper {
	c := &db.chores
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.keeper == nil || c.dir != db.Dir {
		c.keeper, c.dir = archive.New(db.Dir, db.log), db.Dir
	}
	return c.keeper
}
