package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"linuxha/internal/cluster/replication"
)

// pg_rewind outlasts the daemon. The next one finds partial data and orders a rebuild, which then finishes
// the rewind instead. The task's name ends with the first WAL segment that the copy may have to stream.

func rewindTask(order replication.Order, segment string) string {
	return fmt.Sprintf("rewind %s %d %d %s", order.System, order.Timeline, order.Copy, segment)
}

// runRewind runs pg_rewind on marked data, and makes the copy consistent.
func (db database) runRewind(ctx context.Context, primary origin, order replication.Order) error {
	segment, err := primary.Row(ctx, "select pg_walfile_name(pg_current_wal_flush_lsn())")
	if err != nil {
		return err
	}
	task := rewindTask(order, segment[0])
	if err := db.runTask(ctx, task, "pg_rewind", "-D", db.Dir.Path, "--source-server="+primary.role.Source, "--progress", "--no-ensure-shutdown"); err != nil {
		return errors.Join(err, db.Dir.Mark())
	}
	return db.finishRewind(ctx, primary, task)
}

// resumeRewind finishes an interrupted rewind of the same copy onto the same timeline, if there is one.
func (db database) resumeRewind(ctx context.Context, primary origin, order replication.Order) (found bool, err error) {
	copied, _ := db.Dir.Copied()
	task := cmp.Or(db.state().Task, copied)
	if primary.unreserved, found = strings.CutPrefix(task, rewindTask(order, "")); !found {
		return false, nil
	}
	if err := primary.Exec(ctx, "select pg_create_physical_replication_slot('ha_rewind_' || pg_backend_pid(), true, true)"); err != nil {
		return true, err
	}
	if task != copied {
		// Only its parent is sure to get its exit status. It prints that line after its last sync.
		if err := db.resume(ctx, "pg_rewind"); err != nil && (db.state().Task != "" || !strings.HasSuffix(db.toolSaid(), "pg_rewind: Done!\n")) {
			return true, errors.Join(err, db.Dir.Mark())
		}
	}
	return true, db.finishRewind(ctx, primary, task)
}

func (db database) finishRewind(ctx context.Context, primary origin, task string) error {
	if db.Dir.Examine().Data != replication.Partial {
		return errors.Join(errors.New("pg_rewind has removed the mark of incomplete data"), db.Dir.Mark())
	}
	if err := db.Dir.NoteCopied(task); err != nil {
		return err
	}
	err := db.recover(ctx, primary)
	if err != nil && ctx.Err() != nil {
		return err
	}
	return errors.Join(err, db.Dir.NoteCopied(""))
}
