package postgres

import (
	"context"
	"errors"
	"fmt"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
)

// openAllFiles fails if the server may not read a file that both pg_rewind and pg_basebackup copy. Pipes
// and sockets have no size.
const openAllFiles = `set jit = off; with recursive files (path, isdir, size) as (
		select '.', true, 0::bigint
		union all select path || '/' || name, s.isdir, s.size
		from (select path from files where isdir and path <> './pg_wal' offset 0) directories,
			pg_ls_dir(path, true, false) name, pg_stat_file(path || '/' || name, true) s
		where path !~ '^./pg_tblspc/[0-9]+$' or name ^@ 'PG_')
	select count(pg_read_binary_file(path, 0, 0, true)) from files where not isdir and size > 0`

// rewind is the job Rewind.
func (db database) rewind(ctx context.Context, order replication.Order) error {
	primary, err := db.openOrigin(ctx, order)
	if err != nil {
		return err
	}
	defer primary.Close()
	// pg_rewind spoils the copy if it fails halfway. That is acceptable only if a rebuild would work.
	if err := primary.Exec(ctx, openAllFiles); session.Refused(err) {
		if err := db.rehearse(ctx, primary); err != nil {
			return fmt.Errorf("the copy stays as it is, because %s cannot read all its files: %w", primary.node, err)
		}
	} else if err != nil {
		return err
	}
	// The slot keeps the WAL that makes the copy consistent. Without a checkpoint on the new timeline,
	// pg_rewind 15 finds nothing to do (R7).
	row, err := primary.Row(ctx, fmt.Sprintf(`select timeline_id = %d, convert_from(pg_read_binary_file('pg_wal/%s'), 'SQL_ASCII'),
		pg_create_physical_replication_slot('ha_rewind_' || pg_backend_pid(), true, true) from pg_control_checkpoint()`,
		order.Timeline, datadir.HistoryFile(order.Timeline)))
	if err == nil && !row.Bool(0) {
		err = primary.Exec(ctx, "checkpoint")
	}
	if err != nil {
		return err
	}
	lagging, err := db.setAside(ctx, datadir.ParseHistory(order.Timeline, row[1]))
	if err != nil {
		return err
	}
	if err := errors.Join(db.checkNoServer(), db.Dir.Mark()); err != nil {
		return err
	}
	if path := db.Dir.Foreign(db.Version); path != "" {
		return fmt.Errorf("pg_rewind would delete %s, which is not this database's; the replica is rebuilt instead", path)
	}
	if lagging {
		// pg_rewind 15 takes the last checkpoint's timeline for the copy's. A crash recovery writes one.
		params, _ := db.startable()
		if err := errors.Join(db.writeSettings(ctx, params), db.Dir.EndStandby()); err != nil {
			return err
		}
		if err := db.run(ctx, "postgres", "--single", "-D", db.Dir.Path, conf.FileArgument(db.Dir.Aside()), "--archive_mode=off", "template1"); err != nil {
			return err
		}
	}
	return db.runRewind(ctx, primary, order)
}

// setAside shuts the replica down cleanly, and saves the WAL that is not part of a history. It
// reports whether the last checkpoint is on an earlier timeline than the end of the WAL.
func (db database) setAside(ctx context.Context, history replication.History) (lagging bool, err error) {
	if err := db.seal(ctx, 0, never); err != nil {
		return false, err
	}
	end, own, err := db.end(ctx)
	if err != nil {
		return false, err
	}
	// pg_rewind takes the end of a replica's WAL from pg_control. A shutdown stores it there only if it
	// has no restartpoint to make.
	if err := db.ask(ctx, func(s *session.Session) error { return s.Exec(ctx, "checkpoint") }); err != nil && err != errNotReady {
		return false, err
	}
	if err := db.shutDown(ctx); err != nil {
		return false, err
	}
	c, err := db.control(ctx)
	if err != nil {
		return false, err
	}
	fork := forkOf(own, history, end.Offset)
	if err := db.rescue(ctx, c, fork, end.Offset); err != nil {
		return false, err
	}
	saved, err := db.Dir.SaveWAL(fork, end.Offset, c.number("Bytes per WAL segment"))
	if err != nil {
		return false, fmt.Errorf("save the WAL that has diverged: %w", err)
	}
	db.log.Info("saved the WAL that the rewind cuts off", "from", datadir.LSN(fork), "to", datadir.LSN(end.Offset), "directory", saved)
	return c.number("Latest checkpoint's TimeLineID") != uint64(end.Timeline), nil
}

// rescue sets aside the WAL before the fork that is not archived. pg_rewind reads back to the last
// checkpoint before the fork, so all WAL stays in place unless room is short. If it then lacks some,
// the replica is rebuilt.
func (db database) rescue(ctx context.Context, c control, fork, end uint64) error {
	var needed uint64
	copied := fork // from here on, the WAL is copied aside
	if a := db.keeper().Status().Archive; a != nil && len(a.Done) > 0 {
		copied = min(fork, a.Done[0].To)
	} else if db.Dir.Archiving() {
		copied = 0
	}
	if db.Dir.Room() < 2*leastRoom+min(end-copied, db.Dir.WALBytes()) {
		needed = min(fork, datadir.ParseLSN(c["Latest checkpoint's REDO location"]))
		needed -= min(needed, leastRoom)
	}
	if err := db.keeper().Rescue(ctx, fork, needed); err != nil {
		return err
	}
	_, err := db.Dir.DropWAL(needed, c.number("Bytes per WAL segment"))
	return err
}

// forkOf returns the offset at which two histories part, or end if that is earlier.
func forkOf(a, b replication.History, end uint64) uint64 {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for _, rest := range []replication.History{a, b} {
		if len(rest) > 0 {
			end = min(end, rest[0].Start)
		}
	}
	return end
}
